/** Restates the anomalies of a history whose predicate reads were rewritten, in terms of those predicate reads. */
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, isOk } from '../calls.ts';
import type { Anomaly, Consistency, Invalid, Verdict } from '../verdict.ts';
import { canonicalName, implies, summarizeConsistency } from './models.ts';
import type { Omission, PredicateHistory } from './predicate-reads.ts';
import { formatTxnValue, type ShownTxn } from './txn-text.ts';

/** An invalid verdict under the assumption that the omissions saw these versions. */
export interface Refutation {
  readonly verdict: Invalid;
  readonly seen: ReadonlyMap<Omission, Value>;
}

interface Edge {
  readonly type?: string;
  readonly from?: unknown;
  readonly key?: Value;
  readonly why: string;
}

/** Returns an invalid verdict if a read is wrong whichever versions it saw. No model allows that. */
export function explainWrongResults(
  { mismatches, omissions }: PredicateHistory,
  base: Verdict,
  models: readonly string[],
): Verdict | undefined {
  const anomaly = (type: string, call: Call, text: string): Anomaly => {
    const { index } = call.invoke;
    const transactions = [{ name: 'T1', event: index, text: formatMicros(call).join(' ') }];
    return {
      type,
      why: `A predicate read of T1 ${text}.`,
      operations: [index],
      detail: { transactions },
    };
  };
  const anomalies = [
    ...mismatches.map(({ call, key, value }) =>
      anomaly(
        'predicate-mismatch',
        call,
        `returned key ${format(key)} with the value ${format(value)}, which does not match`,
      ),
    ),
    ...omissions
      .filter(({ candidates }) => candidates.length === 0)
      .map(({ call, key }) =>
        anomaly(
          'predicate-read-miss',
          call,
          `omitted key ${format(key)}, although every version that it can have seen matches`,
        ),
      ),
  ];
  if (anomalies.length === 0) return undefined;
  const { checker, operations, keys } = base;
  return {
    checker,
    operations,
    keys,
    valid: false,
    anomalies,
    consistency: { ...summarizeConsistency(models, {}), refuted: models },
  };
}

/** Returns the models that every refutation rules out. Those that allow phantoms are ruled out only by `items`. */
export function mergeConsistency(
  models: readonly string[],
  items: Verdict,
  refutations: readonly Verdict[],
  forbidsPhantoms: (model: string) => boolean,
): Consistency {
  const listRefuted = ({ consistency }: Verdict): string[] => [
    ...(consistency?.not ?? []),
    ...(consistency?.alsoNot ?? []),
  ];
  const common = refutations
    .map(listRefuted)
    .reduce((a, b) => a.filter((model) => b.includes(model)));
  const refuted = [
    ...new Set([...listRefuted(items), ...common.filter(forbidsPhantoms)]),
  ].toSorted();
  const not = refuted.filter(
    (model) => !refuted.some((other) => other !== model && implies(model, other)),
  );
  const known = items.consistency?.found ?? {};
  const found = Object.entries(refutations[0]?.consistency?.found ?? {}).map(([type, count]) => [
    type in known ? type : toPredicateType(type),
    count,
  ]);
  return {
    ...summarizeConsistency(models, {}),
    refuted: models.filter((model) => refuted.includes(canonicalName(model))),
    not,
    alsoNot: refuted.filter((model) => !not.includes(model)),
    found: Object.fromEntries(found) as Consistency['found'],
  };
}

/** Shows the transactions as they were recorded. With `refutations`, the anomalies are theirs and are phantoms. */
export function explainPhantoms(
  history: PredicateHistory,
  verdict: Verdict,
  refutations?: readonly Refutation[],
): Verdict {
  if (verdict.valid !== false) return verdict;
  const calls = new Map(Array.from(history.steps.keys(), (call) => [call.invoke.index, call]));
  const anomalies = (refutations ?? [{ verdict, seen: new Map<Omission, Value>() }]).flatMap(
    ({ verdict: { anomalies: found }, seen }, _, all) =>
      found
        .slice(0, all.length > 1 ? 1 : undefined)
        .map((anomaly) => restate(anomaly, calls, seen, refutations !== undefined)),
  );
  return { ...verdict, anomalies };
}

function restate(
  anomaly: Anomaly,
  calls: ReadonlyMap<number, Call>,
  seen: Refutation['seen'],
  isPhantom: boolean,
): Anomaly {
  const {
    transactions = [],
    cycle,
    cases,
  } = anomaly.detail as { transactions?: ShownTxn[]; cycle?: Edge[]; cases?: { cycle: Edge[] }[] };
  const omissionsOf = ({ event }: ShownTxn): Omission[] =>
    [...seen.keys()].filter(({ call }) => call.invoke.index === event);
  const restateEdge = (edge: Edge): Edge => {
    const reader = transactions.find(({ name }) => edge.why.startsWith(`${name} read `));
    const omission = reader && omissionsOf(reader).find(({ key }) => key === edge.key);
    if (omission?.predicate === undefined) return edge;
    return {
      ...edge,
      why: `${reader?.name}'s predicate read ${format(omission.predicate)} omitted key ${format(omission.key)}, so ${edge.why}`,
    };
  };
  const shown = transactions.map((txn) => {
    const micros = formatMicros(calls.get(txn.event) as Call);
    const assumed = omissionsOf(txn)
      .filter(({ candidates }) => candidates.length > 1)
      .map((each) => `${format(each.key)} as ${format(seen.get(each) ?? null)}`);
    const assumption =
      assumed.length === 0
        ? ''
        : ` (supposing that it saw ${assumed.join(' and ')}; the other versions fail too)`;
    return {
      ...txn,
      micros: micros.map((micro) => micro.slice(1, -1)),
      text: `${micros.join(' ')}${assumption}`,
    };
  });
  const restatedCycle = cycle?.map(restateEdge);
  const restatedCases = cases?.map((each) => ({ ...each, cycle: each.cycle.map(restateEdge) }));
  const why = (cycle ?? []).reduce(
    (text, edge, i) => text.replace(edge.why, () => restatedCycle?.[i]?.why ?? ''),
    anomaly.why,
  );
  return {
    ...anomaly,
    ...(isPhantom && { type: toPredicateType(anomaly.type), form: 'phantom' }),
    why:
      isPhantom && cycle === undefined
        ? `${why} A key that a predicate read omits counts as read.`
        : why,
    detail: {
      ...anomaly.detail,
      transactions: shown,
      ...(cycle && { cycle: restatedCycle }),
      ...(cases && { cases: restatedCases }),
    },
  };
}

/** Adya reserves the suffix `-item` for cycles without a predicate. */
function toPredicateType(type: string): string {
  return type === 'internal' ? 'phantom-row' : type.replace('-item', '');
}

function formatMicros(call: Call): string[] {
  return itemsOf((isOk(call) && call.end?.value) || call.invoke.value).map((micro) => {
    const [f, predicate = null, rows = null] = itemsOf(micro);
    if (f !== 'rp' || rows === null) return format(micro);
    return `[rp ${format(predicate)} {${itemsOf(rows)
      .map((row) => format(row).slice(1, -1))
      .join(', ')}}]`;
  });
}

function format(value: Value): string {
  return Array.isArray(value) ? `[${itemsOf(value).map(format).join(' ')}]` : formatTxnValue(value);
}
