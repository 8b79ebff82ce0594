/** Searches the interleavings of a few transactions on the real database for the shortest one that violates an invariant. */
import type { Call } from '../../checkers/calls.ts';
import type { Violation } from '../../checkers/properties/invariants.ts';
import type { Invocation } from './interpreter.ts';
import { runSchedule, type ScheduleStep } from './run-schedule.ts';
import type { Connect } from './sandbox/sandbox.ts';
import { ScriptSession } from './script-session.ts';
import { bindKey, withLiterals } from './statement.ts';
import { combineSuspects, interleave, type Suspects } from './suspects.ts';
import type { Workspace } from './workspace.ts';

export interface Schedule {
  /** The transactions of the history that the sessions repeat. */
  readonly calls: readonly Call[];
  /** The set-up statements of the key that the schedule uses. */
  readonly setup: readonly string[];
  readonly steps: readonly ScheduleStep[];
  readonly violation: Violation;
}

export interface SearchOptions {
  readonly workspace: Workspace;
  readonly connect: Connect;
  /** The name of the violated invariant. */
  readonly invariant: string;
  readonly toInvocation: (call: Call) => Invocation;
  readonly signal: AbortSignal;
}

const MAX_SESSIONS = 3;
const MAX_SWITCHES = 5;
/** The time for the schedules of each number of transactions. */
const BUDGET_MS = 15_000;
/** How long a step may take before it counts as waiting for a lock. A confirmation is more patient than the search. */
const WAIT_MS = { search: 100, confirmation: 400 };
const CONFIRMATIONS = 2;

export class ScheduleSearch {
  /** The number of schedules that were run. */
  tried = 0;
  readonly #options: SearchOptions;
  readonly #sessions: ScriptSession[] = [];
  /** The next unused key, or undefined if the set-up must be repeated. */
  #freshKey: number | undefined;

  constructor(options: SearchOptions) {
    this.#options = options;
  }

  /** Tries fewer transactions before more, and fewer changes of session before more. */
  async find(suspects: Suspects): Promise<Schedule | undefined> {
    const { signal } = this.#options;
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
    const { isKeyed, transactions } = this.#options.workspace.context.script;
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
    const { workspace, invariant, toInvocation, signal } = this.#options;
    const { script } = workspace.context;
    const { keySetup, isKeyed } = script;
    if (this.#freshKey === undefined) await workspace.setUp(signal);
    const key = this.#freshKey ?? 1;
    await (await this.#getSession(0)).prepareKey(key);
    const sessions = await Promise.all(calls.map((_, i) => this.#getSession(i)));
    const invocations = calls.map((call) => ({ ...toInvocation(call), key }));
    const steps = await runSchedule(sessions, invocations, order, waitMs);
    const violations = await (await this.#getSession(0)).findViolations(key);
    this.tried++;
    this.#freshKey = isKeyed && violations.length === 0 ? key + 1 : undefined;
    const violation = violations.find(([name]) => name === invariant);
    const setup = keySetup.map((statement) => withLiterals(bindKey(script, statement, key)));
    return violation && { calls, setup, steps, violation };
  }

  /** An unexpected error closes a session, which would make every later schedule fail. */
  async #getSession(index: number): Promise<ScriptSession> {
    const { workspace, connect } = this.#options;
    const session = this.#sessions[index];
    if (session?.isClosed === false) return session;
    return (this.#sessions[index] = new ScriptSession(
      workspace,
      await connect(workspace.sandbox.login),
    ));
  }
}
