/** Tells the faults that wait for a protocol message when one is delivered. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import type { MessageTrigger } from '../../nemesis/timing.ts';
import { getMessageType } from './network.ts';
import type { Envelope } from './watcher.ts';

interface Waiter {
  readonly trigger: MessageTrigger;
  readonly fn: (target: NodeName) => void;
}

export class MessageTriggers {
  readonly #nodes: readonly NodeName[];
  readonly #waiters = new Set<Waiter>();

  /** Only the initial `nodes` can be targets, because a node that joined later may be gone when the fault is healed. */
  constructor(nodes: readonly NodeName[]) {
    this.#nodes = nodes;
  }

  /** Calls `fn` for the next matching delivery, and returns a function that cancels the call. */
  add(trigger: MessageTrigger, fn: Waiter['fn']): () => void {
    const waiter = { trigger, fn };
    this.#waiters.add(waiter);
    return () => void this.#waiters.delete(waiter);
  }

  onDelivered({ from, to, message }: Pick<Envelope, 'from' | 'to' | 'message'>): void {
    if (this.#waiters.size === 0) return;
    for (const waiter of this.#waiters) {
      const { type, target } = waiter.trigger;
      if (type !== getMessageType(message)) continue;
      const node = nodeName(target === 'sender' ? from.id : to);
      if (!this.#nodes.includes(node)) continue;
      this.#waiters.delete(waiter);
      waiter.fn(node);
    }
  }
}
