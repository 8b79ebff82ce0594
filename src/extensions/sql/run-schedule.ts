/** Runs transactions on their own sessions, one step at a time in a given order, as a person with several terminals would. */
import { setTimeout as sleep } from 'node:timers/promises';
import { plural } from '../../base/format.ts';
import type { Invocation } from './interpreter.ts';
import type { ScriptSession } from './script-session.ts';
import type { SqlRows } from '../../cluster/target/sql-access.ts';
import { formatVariables } from './value.ts';

export interface ScheduleStep {
  readonly session: number;
  readonly statements: readonly string[];
  /** Whether the step had to wait for a later one, presumably for a lock. */
  waits: boolean;
  result: string;
}

/** Deadlocks are detected well within this time, so a schedule that takes longer is abandoned. */
const TIMEOUT_MS = 5000;

/** Returns the steps as they were issued. A step that has no response after `waitMs` lets the other sessions continue. */
export async function runSchedule(
  sessions: readonly ScriptSession[],
  invocations: readonly Invocation[],
  order: readonly number[],
  waitMs: number,
): Promise<ScheduleStep[]> {
  const steps: ScheduleStep[] = [];
  const players = invocations.map(
    (invocation, i) => new Player(sessions[i] as ScriptSession, invocation, i, steps),
  );
  for (const session of order) await players[session]?.advance(waitMs);
  const deadline = performance.now() + TIMEOUT_MS;
  while (players.some(({ isDone }) => !isDone)) {
    if (performance.now() > deadline) throw new Error('an interleaving did not finish');
    for (const player of players) await player.advance(waitMs);
  }
  return steps;
}

/** Holds a transaction before each of its steps. */
class Player {
  isDone = false;
  #release: (() => void) | undefined;
  /** Resolves when the transaction is held again, or has ended. */
  #idle = Promise.withResolvers<void>();
  #step: ScheduleStep | undefined;

  constructor(
    session: ScriptSession,
    invocation: Invocation,
    index: number,
    steps: ScheduleStep[],
  ) {
    const ended = session.transact(invocation, async (statements, run) => {
      await new Promise<void>((resolve) => {
        this.#release = resolve;
        this.#idle.resolve();
      });
      const step = (this.#step = { session: index, statements, waits: false, result: '' });
      steps.push(step);
      const rows = await run().catch((error: Error) => {
        step.result = `error: ${error.message}`;
        throw error;
      });
      step.result = describeRows(rows);
      return rows;
    });
    // A transaction that fails is part of the schedule like any other.
    void ended
      .catch(() => {})
      .then(() => {
        this.isDone = true;
        this.#idle.resolve();
      });
  }

  async advance(waitMs: number): Promise<void> {
    if (!(await this.#settle(waitMs)) || this.isDone) return;
    this.#idle = Promise.withResolvers();
    this.#release?.();
    if (!(await this.#settle(waitMs)) && this.#step !== undefined) this.#step.waits = true;
  }

  #settle(waitMs: number): Promise<boolean> {
    return Promise.race([
      this.#idle.promise.then(() => true),
      sleep(waitMs, false, { ref: false }),
    ]);
  }
}

function describeRows({ columns = [], rows }: SqlRows): string {
  const [only] = rows;
  if (columns.length === 0) return '';
  return rows.length === 1
    ? formatVariables(columns.map((name, i) => [name, only?.[i] ?? null]))
    : plural(rows.length, 'row');
}
