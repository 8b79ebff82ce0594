/** Appends the output of every container that a member has had to the member's log. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { getOrCreate } from '../../../base/get-or-create.ts';
import { redact } from '../../../base/secrets.ts';
import { lastLines } from '../local/node-process.ts';
import { waitAtMost } from '../with-timeout.ts';
import type { Namespace } from './namespace.ts';
import { findMainContainer, type Pod } from './objects.ts';
import { rememberPodSecrets } from './secrets.ts';
import { summarizeErrors } from './kubectl.ts';
import { observeChild } from '../observe-child.ts';

const DRAIN_TIMEOUT_MS = 2_000;

export class PodLogs {
  readonly #namespace: Namespace;
  readonly #file: string;
  readonly #note: (text: string) => void;
  /** The ends of the streams, by container id. */
  readonly #streams = new Map<string | undefined, Promise<void>>();

  constructor(namespace: Namespace, file: string, note: (text: string) => void) {
    this.#namespace = namespace;
    this.#file = file;
    this.#note = note;
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, '');
  }

  /** Follows the containers that are new. `skipPast` leaves out what they have written before the run. */
  follow(pod: Pod, skipPast: boolean): void {
    const { initContainerStatuses = [], containerStatuses = [] } = pod.status;
    for (const { name, containerID } of [...initContainerStatuses, ...containerStatuses])
      if (containerID !== undefined)
        void getOrCreate(this.#streams, containerID, () => this.#copy(pod, name, skipPast));
  }

  /** Returns the last lines, once those of an exited container have arrived. */
  async tail(containerId: string | undefined): Promise<string[]> {
    await waitAtMost(DRAIN_TIMEOUT_MS, Promise.resolve(this.#streams.get(containerId)));
    return lastLines(this.#file);
  }

  async #copy(pod: Pod, container: string, skipPast: boolean): Promise<void> {
    const { kubectl } = this.#namespace;
    if (!(await rememberPodSecrets(kubectl, pod)))
      return this.#note(
        'the logs of pods that use Secrets are omitted, because masking them needs permission to get secrets',
      );
    const child = kubectl.spawn([
      'logs',
      pod.metadata.name,
      `--container=${container}`,
      '--follow',
      `--tail=${skipPast ? 0 : -1}`,
    ]);
    const { ended, output } = observeChild(child);
    const prefix = container === findMainContainer(pod).name ? '' : `[${container}] `;
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (this.#namespace.isOpen) appendFileSync(this.#file, `${prefix}${redact(line)}\n`);
    });
    await ended;
    if (output().includes('Forbidden'))
      this.#note(`a log is missing: ${summarizeErrors(output())}`);
  }
}
