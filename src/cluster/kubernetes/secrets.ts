/** Finds the secrets of a deployment, so that they are masked in logs and errors. */
import { redactArguments, rememberSecrets } from '../../base/secrets.ts';
import type { Kubectl } from './kubectl.ts';
import { type ApiObject, listNested, type Metadata, type Pod } from './objects.ts';

/** Secrets often hold these settings beside a password. Masking a value such as `postgres` would garble the logs. */
const PUBLIC_KEY = /(?:^|[-_.])(?:user(?:name)?|database|db(?:name)?|host|port)$/i;

/** Remembers the values of a Secret, and the passwords in any object's variables and arguments. */
export function rememberObjectSecrets(object: ApiObject | Pod): void {
  for (const { name, value, command, args } of listNested(object)) {
    if (typeof name === 'string' && typeof value === 'string') rememberSecrets({ [name]: value });
    redactArguments([command ?? [], args ?? []].flat().map(String));
  }
  const { kind, data, stringData } = object as ApiObject;
  for (const [key, raw] of Object.entries({ ...data, ...stringData })) {
    const value = String(raw ?? '');
    rememberSecrets({ [key]: value });
    if (kind !== 'Secret' || PUBLIC_KEY.test(key)) continue;
    // Logs are masked line by line, and a value may be a configuration file.
    const lines = `${value}\n${stringData?.[key] ? '' : Buffer.from(value, 'base64')}`.split('\n');
    for (const line of lines) rememberSecrets({ SECRET: line.trim() });
    redactArguments(lines);
  }
}

/** Remembers the Secrets that a pod refers to. Throws if they cannot be read. */
export async function rememberPodSecrets(kubectl: Kubectl, pod: Pod): Promise<void> {
  const names = listNested(pod.spec).flatMap(({ secretName, secretKeyRef, secretRef, secret }) => {
    const reference = (secretKeyRef ?? secretRef ?? secret) as Metadata | undefined;
    return (secretName as string | undefined) ?? reference?.name ?? [];
  });
  const secrets = names.length > 0 ? await kubectl.get<ApiObject>('secrets', ...names) : [];
  [pod, ...secrets].forEach(rememberObjectSecrets);
}
