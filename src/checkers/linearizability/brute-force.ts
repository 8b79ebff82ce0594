/**
 * The oracle against which the other checkers are tested. It tries every order consistent with real time, and is small
 * enough to be obviously correct.
 *
 * It memoizes each combination of linearized operations and state. It is intended for about a dozen operations and
 * accepts at most 30.
 */
import type { Model } from '../checker.ts';
import { type Call, isDefinite, isIndeterminate, toOp, toOutcome } from '../calls.ts';

/** The brute-force checker throws a `RangeError` for a history with more operations than this limit. */
const OPERATIONS_MAX = 30;

/**
 * Returns whether some order of all completed operations and any subset of the indeterminate ones explains the results.
 */
export function bruteForce<S>(calls: readonly Call[], model: Model<S>): boolean {
  const candidates = calls.filter((call) => isDefinite(call) || isIndeterminate(call));
  if (candidates.length > OPERATIONS_MAX)
    throw new RangeError(
      `${candidates.length} operations exceed the limit of the brute-force checker`,
    );
  const required = candidates.reduce(
    (set, call, i) => (isDefinite(call) ? set | (1 << i) : set),
    0,
  );
  const deadEnds = new Set<string>();
  const canLinearizeRest = (done: number, state: S): boolean => {
    if ((done & required) === required) return true;
    const memoKey = `${done} ${model.key(state)}`;
    if (deadEnds.has(memoKey)) return false;
    for (const [i, call] of candidates.entries()) {
      if ((done & (1 << i)) !== 0) continue;
      if (candidates.some((other, j) => (done & (1 << j)) === 0 && precedes(other, call))) continue;
      const nextState = model.step(state, toOp(call), toOutcome(call));
      if (nextState !== undefined && canLinearizeRest(done | (1 << i), nextState)) return true;
    }
    deadEnds.add(memoKey);
    return false;
  };
  return canLinearizeRest(0, model.init);
}

/** An operation precedes those that were invoked after it completed, and the later ones of its client. */
function precedes(a: Call, b: Call): boolean {
  const { tiedClient } = a.invoke;
  const isSameClient = tiedClient !== undefined && tiedClient === b.invoke.tiedClient;
  return a.ret < b.call || (isSameClient && isDefinite(a) && a.call < b.call);
}
