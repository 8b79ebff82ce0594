/** Recognizes a field beside the additions to a counter that holds the total before or after each of them. */
import type { Value } from '../../../base/operation.ts';
import { INCREMENTS, bareName, isRead } from '../../../history/conventions/vocabulary.ts';
import { RETURNS_PREVIOUS } from './known-names.ts';
import type { Operation } from './recorded-operations.ts';

interface Addition {
  readonly op: Operation;
  readonly delta: number;
  /** The total after the addition. */
  readonly total: number;
}

/** Matches the names that suggest a total even if few of its values fit. */
const TOTAL_NAME = /(?:^|\.)(?:observed|(?:new.?|running.?)?(?:total|sum|count|counter|balance))$/i;

/**
 * Returns the additions with the totals that a field implies, or none if it holds something else. The field is taken to
 * precede the addition only if more of its values fit that way.
 */
export function findTotals(
  all: readonly Operation[],
  name: string,
  cellOf: (op: Operation) => Value | undefined,
): Addition[] {
  const after = all.flatMap((op): Addition[] => {
    const delta = incrementOf(op);
    const total = cellOf(op);
    const isOpen = op.end.type === 'ok' && op.end.result === undefined;
    return isOpen && delta !== undefined && typeof total === 'number' ? [{ op, delta, total }] : [];
  });
  // A field that repeats the argument is no total, and an addition to a set has none.
  if (after.every(({ op, total }) => total === op.invoke.value) && !TOTAL_NAME.test(name))
    return [];
  if (after.length === 0 || all.some(({ f, end }) => isRead(f) && Array.isArray(end.value)))
    return [];
  const before = after.map((each) => ({ ...each, total: each.total + each.delta }));
  const best = countFitting(before) > countFitting(after) ? before : after;
  const distinct = new Set(best.map(({ op, total }) => `${op.invoke.key} ${total}`)).size;
  const isRunning = distinct > 1 && 2 * Math.min(countFitting(best), distinct) >= best.length;
  return isRunning || TOTAL_NAME.test(name) ? best : [];
}

/** Records each total as the result of its addition, in the form that the operation's name implies. */
export function recordTotals(additions: readonly Addition[]): void {
  for (const { op, delta, total } of additions)
    op.end.result = RETURNS_PREVIOUS.test(bareName(op.invoke.f)) ? total - delta : total;
}

function incrementOf({ f, invoke }: Operation): number | undefined {
  const amount = invoke.value ?? 1;
  if (f !== 'add' || typeof amount !== 'number') return undefined;
  return amount * (INCREMENTS[bareName(invoke.f)] ?? 1);
}

/** Counts the additions that start from zero or from the total of another addition. */
function countFitting(additions: readonly Addition[]): number {
  const totals = new Set(additions.map(({ op, total }) => `${op.invoke.key} ${total}`));
  return additions.filter(
    ({ op, delta, total }) => total === delta || totals.has(`${op.invoke.key} ${total - delta}`),
  ).length;
}
