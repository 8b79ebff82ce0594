/** Finds the transactions in a history that may have caused a violation, and combines them for the search. */
import { type Call, isFailed, isOk } from '../../checkers/calls.ts';
import { INVARIANTS, listViolations } from '../../checkers/properties/invariants.ts';
import { endsRound } from '../../checkers/properties/invariants-changes.ts';
import type { Script } from './script.ts';
import { mentionsKey } from './statement.ts';

/** The search considers at most this many transactions. */
const MAX_SUSPECTS = 24;

export interface Suspects {
  /** The transactions that may have committed between the last evaluation without a violation and the first with one. */
  readonly recent: readonly Call[];
  /** Those, and the earlier ones that worked on the same data, oldest first. */
  readonly related: readonly Call[];
}

export function findSuspects(script: Script, calls: readonly Call[], violated: Call): Suspects {
  const isPerKey = [...script.invariants.values()].every(mentionsKey);
  const isGlobal = ![...script.invariants.values()].some(mentionsKey);
  const sharesKey = isPerKey || calls.some(({ invoke }) => endsRound(invoke));
  const before = calls.filter(
    ({ call, invoke }) => call < violated.ret && (!sharesKey || invoke.key === violated.invoke.key),
  );
  const passed = before.findLast(
    (call) =>
      call.invoke.f === INVARIANTS &&
      isOk(call) &&
      call.ret < violated.call &&
      listViolations(call).length === 0 &&
      (isGlobal || call.invoke.key === violated.invoke.key),
  );
  const transactions = before.filter((call) => call.invoke.f !== INVARIANTS && !isFailed(call));
  const since = transactions.filter((call) => !isOk(call) || call.ret > (passed?.call ?? -1));
  // The offending rows usually contain their key, most often in the first column.
  const rows = listViolations(violated)[0]?.[3] ?? [];
  const onKeys = (keys: readonly unknown[]): Call[] =>
    since.filter(({ invoke }) => script.isKeyed && keys.includes(String(invoke.key)));
  const recent =
    [onKeys(rows.map(([first]) => first)), onKeys(rows.flat())].find(({ length }) => length > 0) ??
    since;
  const related = transactions.filter(
    ({ invoke }) => !script.isKeyed || recent.some((each) => each.invoke.key === invoke.key),
  );
  return { recent, related: related.slice(-MAX_SUSPECTS) };
}

/** Returns the sets of this size that share a key and include a recent transaction. Those that overlapped come first. */
export function combineSuspects(
  { recent, related }: Suspects,
  size: number,
  isKeyed: boolean,
): Call[][] {
  let sets: Call[][] = [[]];
  for (let i = 0; i < size; i++)
    sets = sets.flatMap((set) =>
      related
        .filter((call) =>
          set.every(
            (other) => other.call < call.call && (!isKeyed || other.invoke.key === call.invoke.key),
          ),
        )
        .map((call) => [...set, call]),
    );
  const countOverlaps = (set: readonly Call[]): number =>
    set.filter((a) => set.some((b) => a.call < b.call && b.call < a.ret)).length;
  return sets
    .filter((set) => set.some((call) => recent.includes(call)))
    .toSorted((a, b) => countOverlaps(b) - countOverlaps(a));
}

/**
 * Yields the orders in which sessions with these numbers of steps can run with exactly `switches` changes of session. An
 * order lists the session of each step.
 */
export function* interleave(
  steps: readonly number[],
  switches: number,
  previous = -1,
): Generator<number[]> {
  for (const [session, left] of steps.entries()) {
    if (session === previous) continue;
    for (let count = 1; count <= left; count++) {
      const turn = Array<number>(count).fill(session);
      const rest = steps.with(session, left - count);
      if (switches > 0)
        for (const order of interleave(rest, switches - 1, session)) yield [...turn, ...order];
      else if (rest.every((each) => each === 0)) yield turn;
    }
  }
}
