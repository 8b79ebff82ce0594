/** Retries the rollback of failed injections on a node until it succeeds, because nothing else would heal them. */
import type { NodeName } from '../../base/operation.ts';

const RETRY_DELAY_MS = 1_000;

export class Rollbacks {
  readonly #rollBack: (node: NodeName) => Promise<void>;
  readonly #timers = new Map<NodeName, NodeJS.Timeout>();

  constructor(rollBack: (node: NodeName) => Promise<void>) {
    this.#rollBack = rollBack;
  }

  schedule(node: NodeName): void {
    this.cancel(node);
    const retry = (): void => {
      if (this.#timers.get(node) === timer) this.schedule(node);
    };
    const timer = setTimeout(() => void this.#rollBack(node).catch(retry), RETRY_DELAY_MS).unref();
    this.#timers.set(node, timer);
  }

  cancel(node: NodeName): void {
    clearTimeout(this.#timers.get(node));
    this.#timers.delete(node);
  }
}
