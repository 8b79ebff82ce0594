/** Mirrors a collection of Kubernetes objects. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../../base/user-error.ts';
import { observeChild } from '../observe-child.ts';
import { GRANT_ROLE, type Kubectl, summarizeErrors } from './kubectl.ts';
import type { Metadata } from './objects.ts';

const RELIST_DELAY_MS = 500;

export class Watch<T extends { readonly metadata: Metadata }> {
  /** The current objects by name, with the most recently changed one last. */
  objects = new Map<string, T>();
  /** Receives the object that changed, or undefined after a deletion or a new listing. */
  onChange: (object: T | undefined) => void = () => {};

  /** Follows an API path until the signal aborts. The server ends every watch eventually, so it lists again then. */
  async follow(kubectl: Kubectl, path: string, signal: AbortSignal): Promise<never> {
    const action = `watch ${path.split('/').at(-1)}`;
    for (;;) {
      const list = JSON.parse(await kubectl.run(action, ['get', '--raw', path])) as {
        items: T[];
        metadata: { resourceVersion: string };
      };
      signal.throwIfAborted();
      this.objects = new Map(list.items.map((item) => [item.metadata.name, item]));
      this.onChange(undefined);
      const child = kubectl.spawn([
        'get',
        '--raw',
        `${path}?watch=1&resourceVersion=${list.metadata.resourceVersion}`,
      ]);
      const { ended, output } = observeChild(child);
      const stop = (): boolean => child.kill('SIGKILL');
      signal.addEventListener('abort', stop);
      for await (const line of createInterface({ input: child.stdout }))
        if (!signal.aborted) this.#apply(line);
      await ended;
      signal.removeEventListener('abort', stop);
      if (output().includes('Forbidden'))
        throw new UserError(`cannot ${action}: ${summarizeErrors(output())}`, GRANT_ROLE);
      await sleep(RELIST_DELAY_MS, undefined, { signal });
    }
  }

  #apply(line: string): void {
    let change: { type: string; object: T };
    try {
      change = JSON.parse(line) as typeof change;
    } catch {
      // The connection ended within a line, and the next listing includes that change.
      return;
    }
    const { type, object } = change;
    if (type === 'ERROR') return;
    this.objects.delete(object.metadata.name);
    if (type !== 'DELETED') this.objects.set(object.metadata.name, object);
    this.onChange(type === 'DELETED' ? undefined : object);
  }
}
