/**
 * Jepsen's `counter` checker, extended to decrements. A read must lie between the sum of the adds that definitely took
 * effect before it began and the sum of those that may have taken effect before it completed. Decrements contribute to
 * the opposite bounds, and an add that returns the sum also counts as a read. This check is weaker than
 * linearizability, but takes O(n log n) at any concurrency.
 */
import { type Unreadable, listUnreadable, unreadableWrite } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import {
  type Call,
  type KeyName,
  groupByKey,
  isFailed,
  isOk,
  describeInvocation,
} from '../calls.ts';
import { computeBounds } from '../counter-bounds.ts';
import { INTEGERS, describeSums } from '../decimals.ts';
import { Findings } from './findings.ts';
import {
  type Calls,
  type Property,
  withResult,
  notCheckable,
  oncePerHistory,
  keyAnomaly,
} from './property.ts';

export const counter: Property = {
  name: 'counter',
  demands: 'every value lies between the adds that must and those that may have taken effect',
  requires: 'It requires numeric adds, and either reads or adds that return the sum.',

  findUnreadable: findNonCounterOperations,

  check(calls) {
    const findings = new Findings(calls);
    const keys = groupByKey(calls.all);
    const count = { adds: 0, observations: 0, outOfBounds: 0, widest: 0 };
    const initial = initialCount(calls);
    if (initial === undefined) return notCheckable('The initial value is not a number.');
    for (const keyCalls of keys.values()) {
      const { round, tolerance } = describeSums(keyCalls, initial);
      const lowerBounds = computeBounds(keyCalls, initial, 1).values;
      const upperBounds = computeBounds(keyCalls, initial, -1).values;
      keyCalls.forEach((call, position) => {
        if (call.invoke.f === 'add') count.adds++;
        const observed = observedValue(call);
        if (observed === undefined) return;
        count.observations++;
        const lower = round(lowerBounds[position] as number);
        const upper = round(upperBounds[position] as number);
        count.widest = Math.max(count.widest, round(upper - lower));
        if (isWithin(observed, lower - tolerance, upper + tolerance)) return;
        count.outOfBounds++;
        findings.add('out-of-bounds', call, () => outOfBoundsAnomaly(call, observed, lower, upper));
      });
    }
    const { anomalies } = findings;
    return { observed: count.observations, keys: keys.size, anomalies, figures: count };
  },

  verify({ calls, last: call }) {
    const initial = initialCount(calls);
    const observed = observedValue(call);
    if (initial === undefined || observed === undefined)
      return 'the operation did not observe the counter';
    let lower = initial;
    let upper = initial;
    const { keys, deltas, invoked, acknowledged } = listAdds(calls);
    for (let i = 0; i < invoked.length && (invoked[i] as number) < call.ret; i++) {
      if (keys[i] !== call.invoke.key) continue;
      const delta = deltas[i] as number;
      const required = invoked[i] === call.call || (acknowledged[i] as number) < call.call;
      if (required || delta < 0) lower += delta;
      if (required || delta > 0) upper += delta;
    }
    const { round, tolerance } = describeKeys(calls).get(call.invoke.key) ?? INTEGERS;
    return isWithin(observed, round(lower) - tolerance, round(upper) + tolerance)
      ? `${observed} lies between ${lower} and ${upper}`
      : undefined;
  },

  mutations(calls) {
    const observation = calls.all.find((call) => typeof observedValue(call) === 'number');
    const initial = initialCount(calls);
    if (observation === undefined || initial === undefined) return [];
    const keyCalls = calls.all.filter(({ invoke }) => invoke.key === observation.invoke.key);
    const at = keyCalls.indexOf(observation);
    const field = observation.invoke.f === 'read' ? 'value' : 'result';
    return ([-1, 1] as const).map((sign) => {
      const bound = computeBounds(keyCalls, initial, sign).values[at] as number;
      return withResult(calls, observation, { [field]: bound - sign });
    });
  },
};

/** Lists the adds that may have taken effect as parallel arrays, which the verifier scans once for each anomaly. */
const listAdds = oncePerHistory(({ all }) => {
  const keys: KeyName[] = [];
  const deltas: number[] = [];
  const invoked: number[] = [];
  const acknowledged: number[] = [];
  all.forEach((call) => {
    if (call.invoke.f !== 'add' || isFailed(call)) return;
    keys.push(call.invoke.key);
    deltas.push(call.invoke.value as number);
    invoked.push(call.call);
    acknowledged.push(call.ret);
  });
  return { keys, deltas, invoked, acknowledged };
});

const describeKeys = oncePerHistory(({ header, all }) => {
  const keys = [...groupByKey(all)];
  return new Map(keys.map(([key, keyCalls]) => [key, describeSums(keyCalls, header.initial)]));
});

function isWithin(observed: number | string, lower: number, upper: number): boolean {
  return typeof observed === 'number' && observed >= lower && observed <= upper;
}

function initialCount({ header }: Calls): number | undefined {
  const { initial = null } = header;
  if (initial === null) return 0;
  return typeof initial === 'number' ? initial : undefined;
}

/** Lists the operations that a counter does not support. */
export function findNonCounterOperations({ all }: Calls): Unreadable[] {
  return listUnreadable(all, (call) =>
    isSupported(call)
      ? undefined
      : unreadableWrite(call, 'is neither a read nor an add of a number'),
  );
}

function isSupported({ invoke: { f, value } }: Call): boolean {
  return (
    f === 'read' ||
    (f === 'add' && typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER)
  );
}

/** Returns the value of the counter that a read or an add returned, if any. */
function observedValue(call: Call): number | 'a non-numeric value' | undefined {
  if (!isOk(call)) return undefined;
  const { value, result } = call.end as NonNullable<Call['end']>;
  const observed = call.invoke.f === 'read' ? value : call.invoke.f === 'add' ? result : undefined;
  if (observed === undefined) return undefined;
  if (observed === null && call.invoke.f === 'read') return 0;
  return typeof observed === 'number' ? observed : 'a non-numeric value';
}

function outOfBoundsAnomaly(
  call: Call,
  observed: number | 'a non-numeric value',
  lower: number,
  upper: number,
): Anomaly {
  const why = `${describeInvocation(call)} returned ${observed}, but the acknowledged and concurrent adds allow only ${lower === upper ? lower : `${lower} to ${upper}`}.`;
  return keyAnomaly('out-of-bounds', why, [call], { lower, upper });
}
