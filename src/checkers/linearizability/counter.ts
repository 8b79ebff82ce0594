/** Analyzes counters, meaning keys on which every writer adds the same increment. */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { type Inapplicable, isExactSum } from '../columns.ts';
import {
  PLACED,
  type Positions,
  OBSERVED,
  UNPLACED,
  emptyPositions,
  pushPosition,
} from './chain.ts';
import type { Conflict } from './conflict.ts';

/**
 * Returns the positions of a counter's operations, a conflict for a value that no number of adds produces, or the
 * reason why this algorithm does not apply.
 */
export function counterPositions(
  calls: readonly Call[],
  initial: Value,
): Positions | { readonly conflict: Conflict } | Inapplicable {
  const start = initial ?? 0;
  if (typeof start !== 'number')
    return { unsupported: 'the initial value of the counter is not a number' };
  const increment = commonIncrement(calls);
  if (typeof increment !== 'number') return increment;
  if (!isExactSum(increment, start) || !isExactSum(increment, start + increment * calls.length))
    return { unsupported: 'the sums may be rounded' };
  const positions = emptyPositions(calls.length);
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    const { end, invoke } = call;
    const observed = observedSum(call);
    if (observed === undefined) {
      if (invoke.f === 'add' && end?.type !== 'fail') pushPosition(positions, call, row, UNPLACED);
      continue;
    }
    const isSuccessfulAdd = invoke.f === 'add' && end?.type === 'ok';
    const position =
      observed === null || typeof observed === 'number'
        ? ((observed ?? 0) - start) / increment
        : -1;
    if (!Number.isSafeInteger(position) || position < Number(isSuccessfulAdd))
      return { conflict: { kind: 'no-place', op: row } };
    pushPosition(positions, call, row, isSuccessfulAdd ? PLACED : OBSERVED, position);
  }
  return positions;
}

/** Returns the counter value that the operation observed, if any. */
export function observedSum({ invoke, end }: Call): Value | undefined {
  if (end?.type === 'fail') return end.observed;
  if (end?.type !== 'ok') return undefined;
  return invoke.f === 'add' ? end.result : end.value;
}

/** Returns the increment shared by all adds that may have taken effect. */
function commonIncrement(calls: readonly Call[]): number | Inapplicable {
  let increment: number | undefined;
  for (let row = 0; row < calls.length; row++) {
    const { invoke, end } = calls[row] as Call;
    if (invoke.f === 'read' || end?.type === 'fail') continue;
    if (invoke.f !== 'add')
      return { unsupported: `"${invoke.f}" is used on a key that also receives adds` };
    if (typeof invoke.value !== 'number' || invoke.value === 0)
      return { unsupported: 'an add has a zero or non-numeric increment' };
    if (increment !== undefined && invoke.value !== increment)
      return { unsupported: 'the adds have different increments' };
    increment = invoke.value;
  }
  return increment ?? { unsupported: 'there are no adds' };
}

/** Returns whether the operation is a successful add that did not return the sum. */
export function isAddWithoutResult({ invoke, end }: Call): boolean {
  return invoke.f === 'add' && end?.type === 'ok' && end.result === undefined;
}
