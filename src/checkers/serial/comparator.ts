/** Collects executions, and decides which of their differences are confirmed. A run and the check of its history both use it. */
import { type Deviation, listOrders, type Match, matchOrders, type Order } from './match-orders.ts';
import {
  type Execution,
  getSubject,
  nameSubject,
  type ScheduledExecution,
} from './serial-events.ts';
import { describeInstability, SerialModel } from './serial-model.ts';

export interface Result<Kind extends Match = Match> {
  readonly execution: ScheduledExecution;
  readonly match: Kind;
}

export interface Suspect extends Result<Deviation> {
  readonly replays: { readonly runs: number; readonly failures: number };
  readonly isConfirmed: boolean;
}

/** The number of replays that must show a difference again. */
export const MIN_RECURRENCES = 2;

export class Comparator {
  readonly model: SerialModel;
  /** The latest observation of each key that had an experiment, because the application may repair a state. */
  readonly #executions = new Map<number, ScheduledExecution>();

  constructor(ignore?: readonly string[]) {
    this.model = new SerialModel(ignore);
  }

  add(execution: Execution): void {
    const { key, schedule, state } = execution;
    if (schedule === undefined) this.model.add(execution);
    else if (state !== undefined || !this.#executions.has(key))
      this.#executions.set(key, { ...execution, schedule });
  }

  /** Returns the results of the experiments, without their replays. */
  listResults(keys: Iterable<number> = this.#executions.keys()): Result[] {
    let unstable: ReadonlySet<string> | undefined;
    const isUnstable = (path: string): boolean =>
      (unstable ??= this.model.listUnstablePaths()).has(path);
    return [...keys].flatMap((key): Result | [] => {
      const execution = this.#executions.get(key);
      if (execution === undefined || execution.replayOf !== undefined) return [];
      const match = matchOrders(execution, this.model);
      if (match.kind !== 'state' || !match.paths.every(isUnstable)) return { execution, match };
      // The serial runs of this pair may have agreed by chance, since those of another pair do not.
      const problem = describeInstability(match.paths[0] as string);
      return { execution, match: { kind: 'inconclusive', ...problem } };
    });
  }

  /**
   * Compares a suspect again, without exact times, unless serial runs both precede and follow it. Otherwise, those runs may all
   * have read the clock in the same second.
   */
  excuseClock({ execution, match }: Result): Result {
    const isEnclosed = ({ calls }: Order): boolean => {
      const keys = this.model.listRuns(calls).map(({ key }) => key);
      return keys.some((key) => key < execution.key) && keys.some((key) => key > execution.key);
    };
    if (match.kind !== 'state' || listOrders(execution).every(isEnclosed))
      return { execution, match };
    return { execution, match: matchOrders(execution, this.model, true) };
  }

  /** Returns the results that match a serial order only if their masked numbers may have any value. */
  listOutliers(results: readonly Result[]): Result<Deviation>[] {
    const ranges = this.model.createWeakRanges(this.#executions.values());
    return results.flatMap(({ execution, match: { kind } }) => {
      if (kind === 'inconclusive') return [];
      const match = matchOrders(execution, this.model, true, ranges);
      return isOutlier(match) ? { execution, match } : [];
    });
  }

  /** Groups the results that match no serial order by their signatures. Each group is one difference. */
  groupSuspects(results: readonly Result[]): Map<string, Suspect[]> {
    const replays = Map.groupBy(this.#executions.values(), ({ replayOf }) => replayOf);
    const suspects = results.flatMap(({ execution, match }) =>
      'paths' in match ? this.#assess(execution, match, replays.get(execution.key)) : [],
    );
    return Map.groupBy(suspects, nameDifference);
  }

  #assess(
    execution: ScheduledExecution,
    match: Deviation,
    replays: readonly ScheduledExecution[] = [],
  ): Suspect {
    const recurrences = replays.filter((replay) => isAlike(match, matchOrders(replay, this.model)));
    // Keys are numbered in the order of their use. A serial run after the replays shows that the application has not drifted.
    const lastKey = recurrences[MIN_RECURRENCES - 1]?.key ?? Infinity;
    const isControlled = listOrders(execution).every(({ calls }) =>
      this.model.listRuns(calls).some(({ key }) => key > lastKey),
    );
    const isConfirmed =
      isControlled && (!isOutlier(match) || recurrences.length === replays.length);
    return {
      execution,
      match,
      replays: { runs: replays.length, failures: recurrences.length },
      isConfirmed,
    };
  }
}

export function isOutlier(match: Match): match is Deviation & { readonly isOutlier: true } {
  return 'isOutlier' in match;
}

function nameDifference({ execution, match }: Result): string {
  return `${nameSubject(getSubject(execution.schedule))} (${match.kind})`;
}

function isAlike(original: Deviation, replay: Match): boolean {
  if (replay.kind !== original.kind) return false;
  return replay.kind === 'outcome' || replay.paths.some((path) => original.paths.includes(path));
}
