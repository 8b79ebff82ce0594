/**
 * The oracle against which the other checkers are tested. It tries every order consistent with real time, and is small
 * enough to be obviously correct.
 *
 * It memoizes each combination of linearized operations and state. It is intended for about a dozen operations and
 * accepts at most 30.
 */
import type { Model } from '../checker.ts';
import { type Call, isCertain, isUnknown, opOf, outcomeOf } from '../calls.ts';

/** Larger histories are rejected with a `RangeError`. */
const OPERATIONS_MAX = 30;

/**
 * Returns whether some order of all completed operations and any subset of the indeterminate ones explains the results.
 */
export function bruteForce<S>(calls: readonly Call[], model: Model<S>): boolean {
  const kept = calls.filter((call) => isCertain(call) || isUnknown(call));
  if (kept.length > OPERATIONS_MAX)
    throw new RangeError(`${kept.length} operations exceed the limit of the brute-force checker`);
  const must = kept.reduce((set, call, i) => (isCertain(call) ? set | (1 << i) : set), 0);
  const hopeless = new Set<string>();
  const explains = (done: number, state: S): boolean => {
    if ((done & must) === must) return true;
    const known = `${done} ${model.key(state)}`;
    if (hopeless.has(known)) return false;
    for (const [i, call] of kept.entries()) {
      if ((done & (1 << i)) !== 0) continue;
      // An operation that completed before this one was invoked must be linearized first.
      if (kept.some((other, j) => (done & (1 << j)) === 0 && other.ret < call.call)) continue;
      const after = model.step(state, opOf(call), outcomeOf(call));
      if (after !== undefined && explains(done | (1 << i), after)) return true;
    }
    hopeless.add(known);
    return false;
  };
  return explains(0, model.init);
}
