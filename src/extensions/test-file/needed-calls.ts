/** Reduces the calls of a violating observation to those that the assertion needs. */
import type { Json } from '../../base/operation.ts';
import type { Observation, Operation } from './test.ts';

type Assertion = (observation: Observation<Json>) => unknown;

const LISTS = ['ok', 'failed', 'indeterminate'] as const;
/** The reduction takes quadratic time, during which the clients cannot run. */
const MAX_REDUCED_CALLS = 100;

/** Returns the ids of calls with which the assertion is still false. */
export function findNeededCalls(observation: Observation<Json>, holds: Assertion): number[] {
  const isFalseWith = (calls: readonly Operation[]): boolean =>
    evaluate(select(observation, calls), holds).result === false;
  const { read } = evaluate(observation, holds);
  // An assertion about the state alone needs no call, but its reader needs those that may have produced the state.
  const lists = read.length > 0 ? read : (['ok', 'indeterminate'] as const);
  let needed = lists.flatMap((list) => observation[list]);
  // If the calls fail to account for the state, then removing one would fake the violation.
  if (needed.length <= MAX_REDUCED_CALLS && !isFalseWith([]))
    for (const call of needed.toReversed()) {
      const rest = needed.filter((other) => other !== call);
      if (isFalseWith(rest)) needed = rest;
    }
  return needed.map(({ id }) => id);
}

function select(observation: Observation<Json>, calls: readonly Operation[]): Observation<Json> {
  const [ok = [], failed = [], indeterminate = []] = LISTS.map((list) =>
    observation[list].filter((call) => calls.includes(call)),
  );
  return { ok, failed, indeterminate, state: observation.state };
}

/** Returns the assertion's result, and the lists of calls that it read. */
function evaluate(
  observation: Observation<Json>,
  holds: Assertion,
): { readonly result: unknown; readonly read: (typeof LISTS)[number][] } {
  const names = new Set<PropertyKey>();
  const watched = new Proxy(structuredClone(observation), {
    get(target, name): unknown {
      names.add(name);
      return Reflect.get(target, name);
    },
  });
  let result: unknown;
  try {
    result = holds(watched);
  } catch {
    // The assertion may rely on a call that has been removed.
  }
  return { result, read: LISTS.filter((list) => names.has(list)) };
}
