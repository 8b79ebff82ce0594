/** Bounds the value that each operation of a counter may observe, in one pass and at any concurrency. */
import { type Call, isFailed } from './calls.ts';
import { sweep } from './sweep.ts';

/** Both arrays are indexed by the position of an operation among the calls of its key. */
export interface Bounds {
  readonly values: readonly number[];
  /** The earlier observation from which the bound follows, or -1 if it follows from the initial value. */
  readonly since: readonly number[];
}

/** A known value of the counter. Adding the increments that have returned to `offset` gives its lower bound. */
interface KnownValue {
  readonly row: number;
  readonly ret: number;
  offset: number;
}

/**
 * Computes the lower bounds if `sign` is 1, and the upper bounds, which are symmetric, if it is -1. A lower bound is a
 * known value, plus the increments that must and the decrements that may have taken effect since. The known values are
 * the initial one and those that `observe` returns, which only a linearizable counter has to respect.
 */
export function computeBounds(
  calls: readonly Call[],
  initial: number,
  sign: 1 | -1,
  observe?: (call: Call) => number | undefined,
): Bounds {
  const values = calls.map(() => 0);
  const since = calls.map(() => -1);
  const decrementsBefore = calls.map(() => 0);
  const known: KnownValue[] = [{ row: -1, ret: -1, offset: sign * initial }];
  const returned = { increments: 0, decrements: 0 };
  let invokedDecrements = 0;
  const onInvoke = (call: Call, row: number): void => {
    const delta = sign * deltaOf(call);
    const best = known.at(-1) as KnownValue;
    // The sum that an add returns always includes its own delta.
    values[row] = best.offset + returned.increments + Math.max(delta, 0);
    since[row] = best.row;
    decrementsBefore[row] = returned.decrements;
    invokedDecrements += Math.min(delta, 0);
  };
  const onReturn = (call: Call, row: number): void => {
    const delta = sign * deltaOf(call);
    // Adding 0 avoids a bound of -0.
    values[row] = sign * ((values[row] as number) + invokedDecrements) + 0;
    returned.increments += Math.max(delta, 0);
    returned.decrements += Math.min(delta, 0);
    if (delta > 0) excludeIncrement(known, call, delta);
    const observed = observe?.(call);
    if (observed === undefined) return;
    const offset = sign * observed - (decrementsBefore[row] as number) - returned.increments;
    if (offset >= (known.at(-1) as KnownValue).offset) known.push({ row, ret: call.ret, offset });
  };
  sweep(calls, onInvoke, onReturn);
  return { values, since };
}

/**
 * Discounts an increment for the observations that may already include it. An observation whose bound falls below an
 * earlier one's can never be the best again, so the offsets stay in ascending order.
 */
function excludeIncrement(known: KnownValue[], add: Call, delta: number): void {
  let at = known.length - 1;
  for (; (known[at] as KnownValue).ret > add.call; at--) (known[at] as KnownValue).offset -= delta;
  const { offset } = known[at] as KnownValue;
  while ((known[at + 1]?.offset ?? Infinity) < offset) known.splice(at + 1, 1);
}

/** Returns the amount by which an operation may have changed the counter. */
export function deltaOf(call: Call): number {
  return call.invoke.f === 'add' && !isFailed(call) ? (call.invoke.value as number) : 0;
}
