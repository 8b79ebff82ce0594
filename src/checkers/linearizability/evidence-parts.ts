/** The evidence type and the helpers shared by all strategies for finding evidence. */
import { firstWhere } from '../../base/first-where.ts';
import { type Call, isDefinite } from '../calls.ts';
import type { Model } from '../checker.ts';
import {
  type SearchResult,
  type Conflict,
  blamedRows,
  findCulprit,
  notApplicable,
  conflictRows,
} from './conflict.ts';
import type { KeyTask } from './check-key.ts';
import { explainConflict, findEarlierAdd } from './explain-conflict.ts';
import { rowsWhere } from './mutation.ts';
import type { ShrunkHistory } from './shrink.ts';
import { makeOptional, weakest } from './weaken.ts';

export interface Evidence {
  /**
   * The indices of the operations that the counterexample requires, in invocation order, except that the operation that
   * cannot be linearized is last.
   */
  readonly strong: readonly number[];
  readonly optional: readonly number[];
  readonly why: string;
  /** The operations that `why` blames. If there are none, the explanation is derived from the last of `strong`. */
  readonly blamed: readonly number[];
  readonly confirmed: boolean;
  /**
   * The evidence as a history that is non-linearizable on its own. It is undefined if the violation also depends on
   * other operations.
   */
  readonly alone?: StandaloneEvidence | undefined;
}

/** A set of operations that is not linearizable on its own. */
export interface StandaloneEvidence extends ShrunkHistory {
  /** One model for each possible initial state. */
  readonly models: readonly Model<unknown>[];
  /** The operations before weakening, if they were rewritten for `models` and so differ from the recorded ones. */
  readonly unweakened?: readonly Call[];
}

/** Returns evidence that consists only of the operations in the conflict. */
export function plainEvidence({ calls }: KeyTask, conflict: Conflict): Evidence {
  return {
    strong: culpritLast(sortByInvocation(conflictRows(conflict)), findCulprit(calls, conflict)),
    optional: [findEarlierAdd(calls, conflict)].filter((row) => row !== -1),
    why: explainConflict(calls, conflict),
    blamed: blamedRows(calls, conflict),
    confirmed: false,
  };
}

/**
 * Builds evidence from operations that are not linearizable on their own. The explanation uses their recorded outcomes.
 */
export function standaloneEvidence(
  { calls }: KeyTask,
  alone: StandaloneEvidence,
  confirmed: boolean,
): Evidence {
  const { calls: shrunkCalls, rows, conflict, models } = alone;
  const recordedCalls = rows.map((row) => calls[row] as Call);
  const requiredRows = rows.filter((_, i) => isDefinite(shrunkCalls[i] as Call));
  return {
    strong: culpritLast(requiredRows, rows[findCulprit(shrunkCalls, conflict)]),
    optional: rows.filter((_, i) => !isDefinite(shrunkCalls[i] as Call)),
    why: explainConflict(recordedCalls, conflict, calls),
    // With several initial states, the conflict holds for only one of them, which the key may never have had.
    blamed:
      models.length > 1 ? [] : blamedRows(shrunkCalls, conflict).map((i) => rows[i] as number),
    confirmed,
    alone,
  };
}

/** Sorts operation indices, which puts them in invocation order, and removes duplicates. */
export function sortByInvocation(rows: readonly number[]): number[] {
  return [...new Set(rows)].toSorted((x, y) => x - y);
}

/** Moves `culprit`, the operation that cannot be linearized, to the end of a list of operation indices. */
export function culpritLast(
  rows: readonly number[],
  culprit: number | undefined,
): readonly number[] {
  if (culprit === undefined || !rows.includes(culprit)) return rows;
  return [...rows.filter((row) => row !== culprit), culprit];
}

/**
 * A contiguous window of operations with their indices in the full history. `whole` means that it starts at the
 * beginning of the history.
 */
interface HistoryWindow {
  readonly rows: readonly number[];
  readonly window: readonly Call[];
  readonly whole: boolean;
}

/** The minimum and maximum number of returns in a window of the history that ends at the offending operation. */
const MIN_WINDOW = 4;
const MAX_WINDOW = 512;

/**
 * Yields windows of the history that end at the offending operation's return, doubling in length. Among operations that
 * cross a window's boundary, writers become optional and reads are omitted.
 */
export function* windowsBefore(calls: readonly Call[], culprit: number): Iterable<HistoryWindow> {
  const end = (calls[culprit] as Call).ret;
  const nearby = rowsNear(calls, end);
  const returnTimes = nearby
    .map((row) => (calls[row] as Call).ret)
    .filter((ret) => ret <= end)
    .toSorted((x, y) => y - x);
  for (let returns = MIN_WINDOW; returns <= MAX_WINDOW; returns *= 2) {
    const whole = returnTimes.length <= returns;
    const windowStart = whole ? -1 : (returnTimes[returns] as number);
    const rows: number[] = [];
    const window: Call[] = [];
    for (const row of nearby) {
      const call = calls[row] as Call;
      if (call.ret <= windowStart) continue;
      const crossesBoundary = call.call < windowStart || call.ret > end;
      if (crossesBoundary && weakest(call) === 'out') continue;
      rows.push(row);
      window.push(crossesBoundary ? makeOptional(call) : call);
    }
    yield { rows, window, whole };
    if (whole) return;
  }
}

/** Returns the operations invoked before `end`, without most of those that return before the longest window starts. */
function rowsNear(calls: readonly Call[], end: number): number[] {
  const invoked = firstWhere(calls.length, (row) => (calls[row] as Call).call > end);
  let first = invoked;
  for (let returns = 0; first > 0 && returns <= MAX_WINDOW;)
    if ((calls[--first] as Call).ret <= end) returns++;
  const start = first === 0 ? -1 : (calls[first] as Call).call;
  return rowsWhere(invoked, (row) => (calls[row] as Call).ret > start);
}

/** Reports invalid only if the history is invalid from every possible initial state. */
export function checkFromAllStates<T>(
  starts: readonly T[],
  check: (start: T) => SearchResult,
): SearchResult {
  let result = notApplicable('there is no possible initial state');
  for (const start of starts) {
    result = check(start);
    if (result.type !== 'invalid') break;
  }
  return result;
}
