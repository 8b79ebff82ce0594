/** Copies the output of containers to the log of their member. */
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { redactLog } from '../../base/secrets.ts';
import type { Namespace } from './namespace.ts';
import type { Pod } from './objects.ts';
import { rememberPodSecrets } from './secrets.ts';

/** `tail` is the number of past lines to include, or -1 for all. */
type LogSource = Readonly<{ pod: Pod; container: string; isMain: boolean; tail: number }>;

/** Resolves when the container has exited. Rejects if the log, or the Secrets to mask in it, may not be read. */
export async function copyLog(namespace: Namespace, from: LogSource, file: string): Promise<void> {
  const { pod, container, isMain, tail } = from;
  await rememberPodSecrets(namespace.kubectl, pod);
  const command = `logs ${pod.metadata.name} -c ${container} --follow --tail=${tail}`;
  const { child, ended } = namespace.kubectl.stream('read it', command);
  const prefix = isMain ? '' : `[${container}] `;
  for await (const line of createInterface({ input: child.stdout }))
    if (!namespace.lifetime.signal.aborted) appendFileSync(file, `${prefix}${redactLog(line)}\n`);
  if ((await ended).message.includes('forbidden')) throw await ended;
}
