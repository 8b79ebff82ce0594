/** The evidence type and the helpers shared by all strategies for finding evidence. */
import { type Call, isCertain } from '../calls.ts';
import type { Model } from '../checker.ts';
import { type Answer, type Conflict, culpritOf, notApplicable, rowsOf } from './conflict.ts';
import type { KeyQuestion } from './judge-key.ts';
import { sentence } from './sentences.ts';
import type { Small } from './shrink.ts';
import { optionalOf, weakest } from './weaken.ts';

export interface Evidence {
  /** The required rows in invocation order, except that the culprit is last. */
  readonly strong: readonly number[];
  readonly optional: readonly number[];
  readonly why: string;
  readonly confirmed: boolean;
  /**
   * The operations, if they are non-linearizable on their own. It is absent if the violation depends on other
   * operations.
   */
  readonly alone?: Alone | undefined;
}

/** A set of operations that is not linearizable on its own. */
export interface Alone extends Small {
  /** One model for each possible initial state. */
  readonly models: readonly Model<unknown>[];
}

/** Returns evidence that consists only of the operations in the conflict. */
export function plain({ calls }: KeyQuestion, conflict: Conflict): Evidence {
  return {
    strong: culpritLast(byCall(rowsOf(conflict)), culpritOf(calls, conflict)),
    optional: [],
    why: sentence(calls, conflict),
    confirmed: false,
  };
}

/**
 * Builds evidence from operations that are not linearizable on their own. The explanation uses their recorded outcomes.
 */
export function evidenceAlone({ calls }: KeyQuestion, alone: Alone, confirmed: boolean): Evidence {
  const { calls: small, rows, conflict } = alone;
  const recorded = rows.map((row) => calls[row] as Call);
  const strong = rows.filter((_, i) => isCertain(small[i] as Call));
  return {
    strong: culpritLast(strong, rows[culpritOf(small, conflict)]),
    optional: rows.filter((_, i) => !isCertain(small[i] as Call)),
    why: sentence(recorded, conflict, calls),
    confirmed,
    alone,
  };
}

/** Sorts the rows in invocation order and removes duplicates. */
export function byCall(rows: readonly number[]): number[] {
  return [...new Set(rows)].toSorted((x, y) => x - y);
}

/** Moves the culprit to the end of the rows. */
export function culpritLast(
  rows: readonly number[],
  culprit: number | undefined,
): readonly number[] {
  if (culprit === undefined || !rows.includes(culprit)) return rows;
  return [...rows.filter((row) => row !== culprit), culprit];
}

/**
 * A contiguous window of operations with their rows in the full history. `whole` means that it starts at the beginning
 * of the history.
 */
interface Stretch {
  readonly rows: readonly number[];
  readonly stretch: readonly Call[];
  readonly whole: boolean;
}

/** The minimum and maximum number of returns that a window spans before the culprit's. */
const STRETCH_MIN = 4;
const STRETCH_MAX = 512;

/**
 * Yields windows that end at the culprit's return, doubling in length. Among operations that cross a window's boundary,
 * writers become optional and reads are omitted.
 */
export function* stretchesBefore(calls: readonly Call[], culprit: number): Iterable<Stretch> {
  const end = (calls[culprit] as Call).ret;
  const rets = calls.flatMap(({ ret }) => (ret <= end ? [ret] : [])).toSorted((x, y) => y - x);
  for (let returns = STRETCH_MIN; returns <= STRETCH_MAX; returns *= 2) {
    const whole = rets.length <= returns;
    const cut = whole ? -1 : (rets[returns] as number);
    const rows: number[] = [];
    const stretch: Call[] = [];
    for (const [row, call] of calls.entries()) {
      if (call.call > end || call.ret <= cut) continue;
      const began = call.call < cut || call.ret > end;
      if (began && weakest(call) === 'out') continue;
      rows.push(row);
      stretch.push(began ? optionalOf(call) : call);
    }
    yield { rows, stretch, whole };
    if (whole) return;
  }
}

/** Reports invalid only if the history is invalid from every possible initial state. */
export function judgeFromAll<T>(starts: readonly T[], judge: (start: T) => Answer): Answer {
  let answer = notApplicable('there is no possible initial state');
  for (const start of starts) {
    answer = judge(start);
    if (answer.type !== 'invalid') break;
  }
  return answer;
}
