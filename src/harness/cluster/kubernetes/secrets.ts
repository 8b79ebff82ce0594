/** Finds the secrets of a deployment, so that they are masked in logs and errors. */
import { redactArguments, rememberSecrets } from '../../../base/secrets.ts';
import type { Kubectl } from './kubectl.ts';
import { type ApiObject, listNested, type Pod } from './objects.ts';

/** Secrets often hold these settings beside a password. Masking a value such as `postgres` would garble the logs. */
const PUBLIC_KEY = /(?:^|[-_.])(?:user(?:name)?|database|db(?:name)?|host|port)$/i;

/** Remembers the values of a Secret, and the passwords in any object's variables and arguments. */
export function rememberObjectSecrets(object: ApiObject | Pod): void {
  for (const { name, value, command, args } of listNested(object)) {
    if (typeof name === 'string' && typeof value === 'string') rememberSecrets({ [name]: value });
    for (const words of [command, args])
      if (Array.isArray(words)) redactArguments(words.map(String));
  }
  const { kind, data, stringData } = object as ApiObject;
  if (kind === 'ConfigMap') rememberSecrets(Object.fromEntries(listEntries(data)));
  if (kind !== 'Secret') return;
  const decoded = listEntries(data).map(
    ([key, value]) => [key, Buffer.from(value, 'base64').toString()] as const,
  );
  for (const [key, value] of [...listEntries(data), ...decoded, ...listEntries(stringData)]) {
    if (PUBLIC_KEY.test(key)) continue;
    // Logs are masked line by line, and a value may be a configuration file.
    const lines = value.split('\n').map((line) => line.trim());
    for (const line of lines) rememberSecrets({ SECRET: line });
    redactArguments(lines);
  }
}

/** Remembers the Secrets that a pod refers to. Returns false if they cannot be read. */
export async function rememberPodSecrets(kubectl: Kubectl, pod: Pod): Promise<boolean> {
  rememberObjectSecrets(pod);
  const names = listNested(pod.spec)
    .map(
      ({ secretName, secretKeyRef, secretRef, secret }) =>
        secretName ??
        ((secretKeyRef ?? secretRef ?? secret) as { name?: string } | undefined)?.name,
    )
    .filter((name) => typeof name === 'string');
  if (names.length === 0) return true;
  const secrets = await kubectl.get<ApiObject>('secrets', ...new Set(names)).catch(() => undefined);
  secrets?.forEach(rememberObjectSecrets);
  return secrets !== undefined;
}

function listEntries(values: ApiObject['data']): (readonly [string, string])[] {
  return Object.entries(values ?? {}).map(([key, value]) => [key, String(value ?? '')]);
}
