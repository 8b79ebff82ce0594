/** Runs the target's `afterStart` for each incarnation of a node, until it succeeds or the node is down. */
import { raceAbort } from '../../base/aborted.ts';
import { describeError } from '../../base/client-error.ts';
import { duration } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import { redactLog } from '../../base/secrets.ts';
import { abortAfter, waitUntil } from '../../base/timers.ts';
import { findNode } from '../find-node.ts';
import type { SystemEvent } from '../system.ts';
import type { Target } from '../target.ts';
import type { NodeInfo } from '../target/node-info.ts';

export interface StartHookContext {
  target(): Promise<Target>;
  /** This signal is aborted when the cluster is stopping. */
  readonly signal: AbortSignal;
  readonly timeScale: number;
  /** Returns the nodes on which the hook runs, which are none if the target has no hook. */
  listNodes(): readonly NodeInfo[];
  emit(event: SystemEvent): void;
}

const POLLING = { intervalMs: 10, maxIntervalMs: 200 };
/** An initialization may include an election, and often cannot be repeated once it has been interrupted. */
const ATTEMPT_TIMEOUT_MS = 30_000;
/** A restarted node may need this long before it accepts the hook's requests. */
const NOTE_AFTER_MS = 10_000;

interface Incarnation {
  readonly down: AbortController;
  /** It is cleared when the hook has succeeded. */
  problem: string | undefined;
}

export class StartHooks {
  readonly #context: StartHookContext;
  readonly #incarnations = new Map<NodeName, Incarnation>();

  constructor(context: StartHookContext) {
    this.#context = context;
  }

  /** Throws the hook's last error, unless it has succeeded since the node's latest start. */
  check(node: NodeName): void {
    if (!this.#hasHook(node)) return;
    const { problem } = this.#incarnations.get(node) ?? { problem: 'it is down' };
    if (problem !== undefined) throw new Error(problem);
  }

  onDown(node: NodeName): void {
    this.#incarnations.get(node)?.down.abort();
    this.#incarnations.delete(node);
  }

  async onStart(node: NodeName, isRestart: boolean): Promise<void> {
    if (!this.#hasHook(node)) return;
    const { target, timeScale, listNodes, emit } = this.#context;
    const down = new AbortController();
    const incarnation: Incarnation = { down, problem: 'afterStart() has not returned' };
    this.#incarnations.set(node, incarnation);
    const signal = AbortSignal.any([down.signal, this.#context.signal]);
    const report = (): void => {
      const text = `${duration(NOTE_AFTER_MS * timeScale)} after a restart of ${node}, ${incarnation.problem}`;
      if (isRestart) emit({ type: 'note', text });
    };
    const timer = setTimeout(report, NOTE_AFTER_MS * timeScale);
    const succeeds = async (): Promise<boolean> => {
      const attempt = AbortSignal.any([signal, abortAfter(ATTEMPT_TIMEOUT_MS * timeScale)]);
      try {
        await raceAbort(
          (await target()).afterStart?.(findNode(listNodes(), node), attempt),
          attempt,
        );
        incarnation.problem = undefined;
      } catch (error) {
        incarnation.problem = `afterStart() failed: ${redactLog(describeError(error))}`;
      }
      return incarnation.problem === undefined;
    };
    await waitUntil(succeeds, { ...POLLING, signal });
    clearTimeout(timer);
  }

  #hasHook(node: NodeName): boolean {
    return this.#context.listNodes().some(({ name }) => name === node);
  }
}
