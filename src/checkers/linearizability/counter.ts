/** Analyzes counters, meaning keys on which every writer adds the same increment. */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import type { Unfit } from '../columns.ts';
import { MADE, type Places, SAW, SILENT, emptyPlaces, pushPlace } from './chain.ts';
import type { Conflict } from './conflict.ts';

/**
 * Returns the positions of a counter's operations, a conflict for a value that no number of adds produces, or the
 * reason why this algorithm does not apply.
 */
export function counterPlaces(
  calls: readonly Call[],
  initial: Value,
): Places | { readonly conflict: Conflict } | Unfit {
  const start = initial ?? 0;
  if (typeof start !== 'number')
    return { unfit: 'the initial value of the counter is not a number' };
  const step = stepOf(calls);
  if (typeof step !== 'number') return step;
  const places = emptyPlaces(calls.length);
  for (const [row, call] of calls.entries()) {
    const { end, invoke } = call;
    const saw = sumSeen(call);
    if (saw === undefined) {
      if (invoke.f === 'add' && end?.type !== 'fail') pushPlace(places, call, row, SILENT);
      continue;
    }
    const adds = invoke.f === 'add' && end?.type === 'ok';
    const place = saw === null || typeof saw === 'number' ? ((saw ?? 0) - start) / step : -1;
    if (!Number.isSafeInteger(place) || place < Number(adds))
      return { conflict: { kind: 'no-place', op: row } };
    pushPlace(places, call, row, adds ? MADE : SAW, place);
  }
  return places;
}

/** Returns the counter value that the operation observed, if any. */
export function sumSeen({ invoke, end }: Call): Value | undefined {
  if (end?.type === 'fail') return end.observed;
  if (end?.type !== 'ok') return undefined;
  return invoke.f === 'add' ? end.result : end.value;
}

/** Returns the increment shared by all adds that may have taken effect. */
function stepOf(calls: readonly Call[]): number | Unfit {
  let step: number | undefined;
  for (const { invoke, end } of calls) {
    if (invoke.f === 'read' || end?.type === 'fail') continue;
    if (invoke.f !== 'add') return { unfit: `"${invoke.f}" is mixed with adds` };
    if (typeof invoke.value !== 'number' || invoke.value === 0)
      return { unfit: 'an add has a zero or non-numeric increment' };
    if (step !== undefined && invoke.value !== step)
      return { unfit: 'the adds have different increments' };
    step = invoke.value;
  }
  return step ?? { unfit: 'there are no adds' };
}

/** Returns whether the operation is a successful add that did not return the sum. */
export function isSilent({ invoke, end }: Call): boolean {
  return invoke.f === 'add' && end?.type === 'ok' && end.result === undefined;
}
