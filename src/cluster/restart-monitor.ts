/** Polls the target's `ready` after every restart of a node, whatever caused it, and keeps its last error. */
import { raceAbort } from '../base/aborted.ts';
import { describeError } from '../base/client-error.ts';
import type { NodeName } from '../base/operation.ts';
import { waitUntil } from '../base/timers.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';

/** The supervisor reports that a node has started again, or has gone down. */
export interface ProcessEvent {
  readonly type: 'process';
  readonly node: NodeName;
  readonly isUp: boolean;
}

/** No fault waits for these polls, so they should take little processor time from the starting node. */
const POLLING = { intervalMs: 100, maxIntervalMs: 500 };
/** A shorter wait is part of the usual course of a restart. */
const NOTICED_MS = 2_000;

export class RestartMonitor {
  readonly #target: Target;
  readonly #stopping: AbortSignal;
  readonly #waits = new Map<NodeName, { down: AbortController; problem?: string }>();

  constructor(target: Target, stopping: AbortSignal) {
    this.#target = target;
    this.#stopping = stopping;
  }

  /** Describes one of the restarted nodes that have not become ready in the usual time. */
  describeUnready(): string | undefined {
    return this.#waits.values().find(({ problem }) => problem !== undefined)?.problem;
  }

  async observe(node: NodeInfo, isUp: boolean): Promise<void> {
    this.#waits.get(node.name)?.down.abort();
    this.#waits.delete(node.name);
    if (!isUp) return;
    const wait = this.#waits.getOrInsert(node.name, { down: new AbortController() });
    const signal = AbortSignal.any([wait.down.signal, this.#stopping]);
    const startMs = performance.now();
    const isReady = async (): Promise<boolean> => {
      try {
        await raceAbort(this.#target.ready(node, signal), signal);
        return true;
      } catch (error) {
        if (performance.now() - startMs > NOTICED_MS)
          wait.problem = `${node.name} is not ready: ${describeError(error)}`;
        return false;
      }
    };
    await waitUntil(isReady, { ...POLLING, signal });
    delete wait.problem;
  }
}
