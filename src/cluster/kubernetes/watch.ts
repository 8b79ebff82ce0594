/** Mirrors a collection of Kubernetes objects. */
import { addAbortListener } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Kubectl } from './kubectl.ts';
import type { Metadata } from './objects.ts';

const RELIST_DELAY_MS = 500;

export class Watch<T extends { readonly metadata: Metadata }> {
  /** The current objects, with the most recently changed one last. */
  items: readonly T[] = [];
  /** Receives the object that changed, or nothing after a deletion or a new listing. */
  onChange: (object?: T) => void = () => {};

  get(name: string | undefined): T | undefined {
    return this.items.find(({ metadata }) => metadata.name === name);
  }

  /** Follows an API path until the signal aborts. The server ends every watch eventually, so it lists again then. */
  async follow(kubectl: Kubectl, path: string, signal: AbortSignal): Promise<never> {
    for (; ; await sleep(RELIST_DELAY_MS, undefined, { signal })) {
      const list = JSON.parse(await kubectl.run('watch the namespace', `get --raw ${path}`));
      signal.throwIfAborted();
      this.items = list.items as T[];
      this.onChange();
      const url = `${path}?watch=1&resourceVersion=${list.metadata.resourceVersion}`;
      const { child, ended } = kubectl.stream('watch the namespace', `get --raw ${url}`);
      using _ = addAbortListener(signal, () => child.kill('SIGKILL'));
      // Unlike readline, this discards a line that the end of the connection has truncated.
      let partial = '';
      for await (const text of child.stdout.setEncoding('utf8')) {
        const lines = `${partial}${text}`.split('\n');
        partial = lines.pop() ?? '';
        for (const line of lines) if (!signal.aborted) this.#apply(JSON.parse(line));
      }
      if ((await ended).message.includes('forbidden')) throw await ended;
    }
  }

  #apply({ type, object }: { readonly type: string; readonly object: T }): void {
    const current = type === 'ADDED' || type === 'MODIFIED' ? object : undefined;
    const others = this.items.filter(({ metadata }) => metadata.name !== object.metadata.name);
    this.items = current === undefined ? others : [...others, current];
    this.onChange(current);
  }
}
