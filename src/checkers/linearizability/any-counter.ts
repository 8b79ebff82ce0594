/** Analyzes counters whose increments differ. That is NP-hard, so the result may be `not-applicable`. */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Call, isFailed } from '../calls.ts';
import { computeBounds, deltaOf } from '../counter-bounds.ts';
import { type Decimals, INTEGERS, toUnits } from '../decimals.ts';
import type { Limits } from '../verdict.ts';
import { type Conflict, type SearchResult, notApplicable } from './conflict.ts';
import { observedSum } from './counter.ts';
import { type CounterOperation, searchCounter } from './counter-search.ts';
import { getDefaultStepLimit } from './frontier/limits.ts';

type OutOfBounds = Extract<Conflict, { kind: 'out-of-bounds' }>;

/** Returns whether the key has only reads and adds, and its sums are exact in any order. */
export function isIntegerCounter(calls: readonly Call[], initial: Value): boolean {
  let total = 0;
  for (const call of calls) {
    const { f, value } = call.invoke;
    if (f !== 'read' && !(f === 'add' && Number.isInteger(value))) return false;
    total += Math.abs(deltaOf(call));
  }
  return Number.isInteger(initial ?? 0) && total + Math.abs(Number(initial)) < 2 ** 50;
}

/** Converts a counter's amounts to units of their last decimal place, so that the algorithms for integers apply. */
export function inUnits(calls: readonly Call[], decimals: Decimals): readonly Call[] {
  if (decimals === INTEGERS) return calls;
  const convert = (event: HistoryEvent): HistoryEvent => {
    const amounts = (['value', 'result'] as const).flatMap((field) =>
      typeof event[field] === 'number' ? [[field, toUnits(event[field], decimals)]] : [],
    );
    return { ...event, ...Object.fromEntries(amounts) } as HistoryEvent;
  };
  return calls.map((call) => ({
    ...call,
    invoke: convert(call.invoke),
    end: call.end && convert(call.end),
  }));
}

/** Returns the first observation that violates its bounds, which every linearization would respect. */
export function findOutOfBounds(calls: readonly Call[], initial: number): OutOfBounds | undefined {
  let first: OutOfBounds | undefined;
  for (const sign of [1, -1] as const) {
    const { values, since } = computeBounds(calls, initial, sign, observedNumber);
    calls.forEach((call, op) => {
      const bound = values[op] as number;
      if (observedSum(call) === undefined || sign * (observedNumber(call) ?? NaN) >= sign * bound)
        return;
      if (first === undefined || call.ret < (calls[first.op] as Call).ret)
        first = { kind: 'out-of-bounds', op, since: since[op] as number, bound, sign };
    });
  }
  return first;
}

function observedNumber(call: Call): number | undefined {
  const observed = observedSum(call);
  return observed === null ? 0 : typeof observed === 'number' ? observed : undefined;
}

/** Searches for a linearization of a counter that is within its bounds, unless it both grows and shrinks. */
export function linearizeCounter(
  calls: readonly Call[],
  initial: number,
  { steps = getDefaultStepLimit(calls.length) }: Limits,
): SearchResult {
  const sign = calls.some((call) => deltaOf(call) < 0) ? -1 : 1;
  const operations: CounterOperation[] = [];
  for (const [row, call] of calls.entries()) {
    const delta = sign * deltaOf(call);
    if (delta < 0) return notApplicable('the counter both grows and shrinks');
    const observed = observedNumber(call);
    if (observed === undefined && (call.invoke.f === 'read' || isFailed(call))) continue;
    const found = observed === undefined ? undefined : sign * (observed - initial) - delta;
    operations.push({ row, call: call.call, ret: call.ret, delta, found });
  }
  const order = searchCounter(operations, steps);
  return order ? { type: 'valid', order } : notApplicable('the search for the adds gave up');
}
