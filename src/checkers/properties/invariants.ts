/** Checks the history of a SQL workload, in which some operations evaluate the user's invariants on a snapshot. */
import { plural } from '../../base/format.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { endsRound, explainFewChanges, isRejected } from './invariants-changes.ts';
import { countKeys, createAnomaly, notCheckable, type Property, withResult } from './property.ts';

/** The operation that evaluates the invariants. Its result lists the violated ones. */
export const INVARIANTS = 'invariants';

/** The errors of transactions that the database aborted because of another one, by their class in `SqlAccess`. */
export const CONFLICTS: Readonly<Record<string, string>> = {
  conflict: 'serialization failure',
  deadlock: 'deadlock',
  'lock-timeout': 'lock timeout',
};

/** An invariant that returned rows, with their number and the first few of them. */
export type Violation = readonly [
  name: string,
  count: number,
  columns: readonly string[],
  rows: readonly (readonly (string | null)[])[],
];

export const invariants: Property = {
  name: INVARIANTS,
  demands: 'no invariant returns a row',
  requires: 'It requires the history of a SQL workload.',

  check({ all, header }) {
    // A missing constraint can cause a violation, and a missing trigger can hide one.
    const { omissions } = header;
    if (Array.isArray(omissions) && omissions.length > 0)
      return notCheckable(`${omissions.join('; ')}.`);
    const checks = all.filter((call) => call.invoke.f === INVARIANTS && isOk(call));
    const transactions = all.filter((call) => call.invoke.f !== INVARIANTS);
    const first = checks
      .filter((call) => listViolations(call).length > 0)
      .toSorted((a, b) => a.ret - b.ret)[0];
    const overlapped = countOverlaps(transactions, header['keyed'] === true);
    const lastCommit = transactions.reduce(
      (last, call) => (isOk(call) ? Math.max(last, call.ret) : last),
      -1,
    );
    const commits = all
      .filter(({ invoke }) => invoke.f !== INVARIANTS || endsRound(invoke))
      .flatMap(({ end }) =>
        end !== undefined && (end.type === 'ok' || isRejected(end)) ? end : [],
      );
    const inapplicable =
      overlapped === 0
        ? 'no committed transaction overlapped another one, so isolation was not tested. Use a higher --concurrency or --rate.'
        : checks.some((call) => call.call > lastCommit)
          ? explainFewChanges(commits, header)
          : 'the invariants could not be evaluated after the last transaction.';
    const countFailures = (kind: string): number =>
      transactions.filter(({ end }) => end?.error === CONFLICTS[kind]).length;
    return {
      observed: checks.length,
      keys: countKeys({ all }),
      anomalies:
        first === undefined ? [] : listViolations(first).map((each) => describe(each, first)),
      figures: {
        committed: transactions.filter(isOk).length,
        overlapped,
        serializationFailures: countFailures('conflict'),
        deadlocks: countFailures('deadlock'),
        evaluations: checks.length,
      },
      ...(inapplicable !== undefined && { inapplicable }),
    };
  },

  verify({ anomaly, last }) {
    const isReturned = listViolations(last).some(
      ([name, count]) => name === anomaly.form && count > 0,
    );
    return last.invoke.f === INVARIANTS && isOk(last) && isReturned
      ? undefined
      : 'the invariant returned no row';
  },

  mutations(calls) {
    const check = calls.all.findLast((call) => call.invoke.f === INVARIANTS && isOk(call));
    return check === undefined
      ? []
      : [withResult(calls, check, { result: [['injected', 1, ['id'], [['1']]]] })];
  },
};

export function listViolations({ end }: Call): Violation[] {
  const isViolation = (each: unknown): each is Violation =>
    Array.isArray(each) &&
    Array.isArray(each[2]) &&
    Array.isArray(each[3]) &&
    each[3].every(Array.isArray);
  return Array.isArray(end?.result) ? (end.result as readonly unknown[]).filter(isViolation) : [];
}

/** Counts the transactions that began while another one was running, on the same key if keys separate their data. */
function countOverlaps(transactions: readonly Call[], isKeyed: boolean): number {
  const latest = new Map<unknown, Call>();
  let count = 0;
  for (const call of transactions) {
    // A transaction that never reached the database, or never ended, shows no overlap.
    const isConflict = isFailed(call) && Object.values(CONFLICTS).includes(call.end?.error ?? '');
    if (!isOk(call) && !isConflict) continue;
    const key = isKeyed ? call.invoke.key : undefined;
    const other = latest.get(key);
    if (other !== undefined && other.ret > call.call && (isOk(call) || isOk(other))) count++;
    if (other === undefined || call.ret > other.ret) latest.set(key, call);
  }
  return count;
}

function describe([name, count, columns, rows]: Violation, check: Call): Anomaly {
  const why = `The invariant ${name} must return no rows, but it returned ${plural(count, 'row')} at event ${check.invoke.index}.`;
  return { ...createAnomaly('invariant-violation', why, [check], { columns, rows }), form: name };
}
