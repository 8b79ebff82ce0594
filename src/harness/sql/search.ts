/** Searches the interleavings of a few transactions on the real database for the shortest one that violates an invariant. */
import type { Call } from '../../checkers/calls.ts';
import type { Violation } from '../../checkers/properties/invariants.ts';
import { bind, type Invocation, withLiterals } from './interpreter.ts';
import { runSchedule, type ScheduleStep } from './run-schedule.ts';
import type { Script } from './script.ts';
import type { ScriptSession } from './script-session.ts';
import { combineSuspects, interleave, type Suspects } from './suspects.ts';

export interface Schedule {
  /** The transactions of the history that the sessions repeat. */
  readonly calls: readonly Call[];
  /** The set-up statements of the key that the schedule uses. */
  readonly setup: readonly string[];
  readonly steps: readonly ScheduleStep[];
  readonly violation: Violation;
}

export const MAX_SESSIONS = 3;
const MAX_SWITCHES = 5;
/** The time for the schedules of each number of transactions. */
const BUDGET_MS = 15_000;
/** How long a step may take before it counts as waiting for a lock. A confirmation is more patient than the search. */
const WAIT_MS = { search: 100, confirmation: 400 };
const CONFIRMATIONS = 2;

export class ScheduleSearch {
  /** The number of schedules that were run. */
  tried = 0;
  readonly #script: Script;
  readonly #sessions: readonly ScriptSession[];
  readonly #invariant: string;
  /** The next unused key, or undefined if the schema must be created again. */
  #freshKey: number | undefined;

  constructor(script: Script, sessions: readonly ScriptSession[], invariant: string) {
    this.#script = script;
    this.#sessions = sessions;
    this.#invariant = invariant;
  }

  /** Tries fewer transactions before more, and fewer changes of session before more. */
  async find(suspects: Suspects, signal: AbortSignal): Promise<Schedule | undefined> {
    for (let size = 1; size <= MAX_SESSIONS; size++) {
      const deadline = performance.now() + BUDGET_MS;
      for (const [calls, order] of this.#candidates(suspects, size)) {
        if (signal.aborted || performance.now() > deadline) break;
        const schedule =
          (await this.#attempt(calls, order, WAIT_MS.search)) &&
          (await this.#confirm(calls, order));
        if (schedule !== undefined) return schedule;
      }
    }
    return undefined;
  }

  *#candidates(suspects: Suspects, size: number): Generator<[Call[], number[]]> {
    const { isKeyed, transactions } = this.#script;
    const sets = combineSuspects(suspects, size, isKeyed);
    // Transactions that set the same variables behave alike.
    const distinct = Map.groupBy(sets, (set) =>
      set
        .map(({ invoke, end }) => `${invoke.f} ${JSON.stringify(end?.result ?? invoke.value)}`)
        .toSorted()
        .join(),
    );
    const countSteps = ({ invoke }: Call): number =>
      1 + (transactions.get(invoke.f) ?? []).filter(({ type }) => type === 'sql').length;
    for (let switches = size - 1; switches <= MAX_SWITCHES; switches++)
      for (const [calls = []] of distinct.values())
        for (const order of interleave(calls.map(countSteps), switches)) yield [calls, order];
  }

  /** A schedule is reported only if it violates the invariant every time, on a schema that was just created. */
  async #confirm(calls: readonly Call[], order: readonly number[]): Promise<Schedule | undefined> {
    let schedule: Schedule | undefined;
    for (let i = 0; i < CONFIRMATIONS && (i === 0 || schedule !== undefined); i++)
      schedule = await this.#attempt(calls, order, WAIT_MS.confirmation);
    return schedule;
  }

  async #attempt(
    calls: readonly Call[],
    order: readonly number[],
    waitMs: number,
  ): Promise<Schedule | undefined> {
    const { file, keySetup, isKeyed } = this.#script;
    const admin = this.#sessions[0] as ScriptSession;
    if (this.#freshKey === undefined) {
      await admin.dropSchema();
      for (const session of this.#sessions) session.forgetSchema();
      await admin.createSchema();
    }
    const key = this.#freshKey ?? 1;
    await admin.prepareKey(key);
    const invocations = calls.map(({ invoke }): Invocation => ({
      name: invoke.f,
      key,
      seed: Number(invoke.value),
    }));
    const steps = await runSchedule(this.#sessions, invocations, order, waitMs);
    const violations = await admin.findViolations(key);
    this.tried++;
    this.#freshKey = isKeyed && violations.length === 0 ? key + 1 : undefined;
    const violation = violations.find(([name]) => name === this.#invariant);
    const setup = keySetup.map((statement) =>
      withLiterals(bind(file, statement, new Map([['key', key]]))),
    );
    return violation && { calls, setup, steps, violation };
  }
}
