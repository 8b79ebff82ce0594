/** Repeats the set-up between two rounds of a run. Operations wait for it before their timeout starts. */
import { WorkloadError } from '../../base/client-error.ts';
import { type Op, type Outcome, Unavailable } from '../../base/operation.ts';
import { endsRound } from '../../checkers/properties/invariants-changes.ts';
import type { ScriptSession } from './script-session.ts';
import type { Workspace } from './workspace.ts';

/** A repetition may take this much longer than the first set-up, before it counts as stalled by a fault. */
const SLOWDOWN = 5;
const GRACE_MS = 5000;

export class SetupGate {
  readonly #workspace: Workspace;
  readonly #signal: AbortSignal;
  readonly #timeoutMs: number;
  readonly #running = new Set<Promise<unknown>>();
  /** The generation of the set-up that each session has found on its node. */
  readonly #verified = new WeakMap<ScriptSession, number>();
  #endedRound: number | undefined;
  /** Set while the data is unusable, because a repetition has failed or a fault has undone it. */
  #failure: Error | undefined;
  #repetition: Promise<void> | undefined;

  constructor(workspace: Workspace, firstSetupMs: number, signal: AbortSignal) {
    this.#workspace = workspace;
    this.#signal = signal;
    this.#timeoutMs = Math.round(SLOWDOWN * firstSetupMs + GRACE_MS);
  }

  /** Returns the repetition that must end before an operation on this key is submitted, if there is one. */
  admit(key?: number): Promise<void> | undefined {
    const isNewRound = this.#endedRound !== undefined && this.#endedRound !== key;
    if (key !== undefined && (isNewRound || this.#failure !== undefined))
      this.#repetition ??= this.#repeat().finally(() => (this.#repetition = undefined));
    return this.#repetition;
  }

  /** Runs an operation that was admitted. */
  async run(session: ScriptSession, op: Op, invoke: () => Promise<Outcome>): Promise<Outcome> {
    if (this.#failure !== undefined) throw this.#failure;
    const running = this.#verify(session).then(invoke);
    this.#running.add(running);
    try {
      const outcome = await running;
      if (endsRound(op) && outcome.type === 'ok') this.#endedRound = op.key;
      return outcome;
    } catch (error) {
      // A table is also missing if an abandoned repetition has dropped it late.
      if (error instanceof WorkloadError && this.#verified.delete(session))
        await this.#verify(session);
      throw error;
    } finally {
      this.#running.delete(running);
    }
  }

  /** An invariant would report a partial set-up as a violation. The first set-up precedes all faults. */
  async #verify(session: ScriptSession): Promise<void> {
    const { generation } = this.#workspace;
    if (generation === 1 || this.#verified.get(session) === generation) return;
    if (await session.hasSetup()) return void this.#verified.set(session, generation);
    const error = new Unavailable('the node has lost the repeated set-up');
    if (generation === this.#workspace.generation) this.#failure = error;
    throw error;
  }

  async #repeat(): Promise<void> {
    await Promise.allSettled(this.#running);
    this.#endedRound = undefined;
    try {
      await this.#workspace.setUp(
        AbortSignal.any([this.#signal, AbortSignal.timeout(this.#timeoutMs)]),
      );
      this.#failure = undefined;
    } catch (error) {
      this.#failure = new Unavailable(`the set-up was not repeated: ${(error as Error).message}`);
    }
  }
}
