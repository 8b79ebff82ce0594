/**
 * Checks that stale reads do not hide a lost write. A final value is *explained* if some linearization of the updates ends
 * in it, with or without the indeterminate ones. Any other value may come from a node that only lags, so it proves a
 * loss only if every node has returned it in a read that is marked as current.
 */
import { getOrCreate } from '../base/get-or-create.ts';
import type { Value } from '../base/operation.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { type Call, groupByKey, isOk, type KeyName, valueId } from './calls.ts';
import { isRead } from './linearizable-updates.ts';
import { checkLinearizability, type LinearizableRequest } from './linearizable.ts';
import { pairCalls } from './pair-calls.ts';
import type { Anomaly, Unknown, Verdict } from './verdict.ts';

export interface FinalValues {
  /** The last final read that each node has served, by key. */
  readonly reads: ReadonlyMap<KeyName, readonly Call[]>;
  /** For each key with an unexplained value, the evidence that it lacks an update. */
  readonly unexplained: ReadonlyMap<KeyName, Anomaly>;
  readonly undecided: Unknown | undefined;
  /** Whether the last update of some key could have been lost unnoticed. */
  readonly hasUnreadKey: boolean;
}

const SUMMARY = { checker: 'final values', operations: 0, keys: 0 };

export function checkFinalValues(history: History, request: LinearizableRequest): Verdict {
  const { reads, unexplained, undecided, hasUnreadKey } = explainFinalValues(history, request);
  const anomalies = [...unexplained].flatMap(([key, anomaly]) =>
    isConclusive(reads.get(key) ?? []) ? toLoss(anomaly) : [],
  );
  if (anomalies.length > 0) return { ...SUMMARY, valid: false, anomalies };
  const [first] = unexplained;
  if (first !== undefined) return { ...SUMMARY, ...describeLag(...first, unexplained.size) };
  if (undecided !== undefined) return { ...undecided, ...SUMMARY };
  return hasUnreadKey
    ? passBlindly('reads may be stale, and not every key has a final read')
    : { ...SUMMARY, valid: true };
}

/** Returns a weak pass for a history whose check cannot detect a lost write. */
export function passBlindly(cause: string): Verdict {
  const weakReason = `a lost write would not have been detected, because ${cause}`;
  return { ...SUMMARY, valid: true, weak: true, weakReason };
}

export function explainFinalValues(history: History, request: LinearizableRequest): FinalValues {
  const calls = pairCalls(history.events, () => undefined).flatMap((part) => part.calls);
  const updates = calls.filter(({ invoke, end }) => !isRead(invoke) && end?.type !== 'fail');
  const reads = findLastReads(calls);
  const unexplained = new Map<KeyName, Anomaly>();
  let undecided: Unknown | undefined;
  for (const round of listRounds(reads)) {
    const verdict =
      history.header.model === 'list-append' && round[0]?.invoke.f === 'txn'
        ? checkLists(updates, round)
        : checkAfterUpdates(history, updates, round, request);
    if (verdict.valid === 'unknown') undecided ??= verdict;
    if (verdict.valid !== false) continue;
    for (const anomaly of verdict.anomalies) {
      // An anomaly of the updates alone is reported by their own check.
      const read = round.find(({ invoke }) => anomaly.operations.includes(invoke.index));
      if (read !== undefined) unexplained.set(read.invoke.key, anomaly);
    }
  }
  const hasUnreadKey = updates.some((call) => isOk(call) && !reads.has(call.invoke.key));
  return { reads, unexplained, undecided, hasUnreadKey };
}

function findLastReads(calls: readonly Call[]): Map<KeyName, Call[]> {
  const served = calls.filter((call) => call.invoke.final && isRead(call.invoke) && isOk(call));
  const selectLast = (reads: readonly Call[]): Call[] => [
    ...new Map(reads.map((read) => [read.invoke.node ?? read.invoke.process, read])).values(),
  ];
  return new Map(Array.from(groupByKey(served), ([key, reads]) => [key, selectLast(reads)]));
}

/** Each round has at most one read of a key, because nodes that disagree may each return an explained value. */
function listRounds(reads: FinalValues['reads']): Call[][] {
  const rounds = new Map<number, Call[]>();
  for (const ofKey of reads.values()) {
    const distinct = new Map(ofKey.map((read) => [valueId(read.end?.value), read]));
    for (const [i, read] of [...distinct.values()].entries())
      getOrCreate(rounds, i, () => []).push(read);
  }
  return [...rounds.values()];
}

function checkAfterUpdates(
  { header }: History,
  updates: readonly Call[],
  reads: readonly Call[],
  request: LinearizableRequest,
): Verdict {
  const events = [...updates, ...reads]
    .flatMap(({ invoke, end }) => (end === undefined ? invoke : [invoke, end]))
    .sort((a, b) => a.index - b.index);
  const quiet = { ...request, onProgress: undefined, shareKeys: undefined };
  const verdict = checkLinearizability({ header, events, nemesis: [] }, quiet);
  const isVacuous = verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check';
  return isVacuous ? { ...SUMMARY, valid: true } : verdict;
}

/** The consistency model decides the order of the appends of transactions, so only their presence is checked here. */
function checkLists(updates: readonly Call[], reads: readonly Call[]): Verdict {
  const lists = new Map(
    reads.map((read) => {
      const list = (listMicroOps(read.end)[0]?.[2] ?? []) as readonly Value[];
      return [read.invoke.key as Value, { read, elements: new Set(list) }];
    }),
  );
  const anomalies = new Map<Value, Anomaly>();
  for (const { invoke } of updates.filter(isOk))
    for (const [f, key = null, element = null] of listMicroOps(invoke)) {
      const list = lists.get(key);
      if (f !== 'append' || list === undefined || list.elements.has(element)) continue;
      anomalies.set(key, {
        type: 'lost',
        key: key as number,
        why: `The final read lacks ${JSON.stringify(element)}, which a committed transaction appended.`,
        operations: [invoke.index, list.read.invoke.index],
      });
    }
  if (anomalies.size === 0) return { ...SUMMARY, valid: true };
  return { ...SUMMARY, valid: false, anomalies: [...anomalies.values()] };
}

function listMicroOps(event: HistoryEvent | undefined): readonly (readonly Value[])[] {
  return event?.f === 'txn' ? (event.value as readonly (readonly Value[])[]) : [];
}

function isConclusive(reads: readonly Call[]): boolean {
  const values = new Set(reads.map(({ end }) => valueId(end?.value)));
  return values.size === 1 && reads.every(({ invoke }) => invoke.current === true);
}

function toLoss(anomaly: Anomaly): Anomaly {
  const why = `${anomaly.why} Stale reads cannot explain this: every node served a later write to another key, and still returned this value.`;
  if (anomaly.type === 'lost') return { ...anomaly, why };
  return { ...anomaly, type: 'nonlinearizable-updates', form: 'lost write', why };
}

function describeLag(
  key: KeyName,
  { why }: Anomaly,
  keys: number,
): Pick<Unknown, 'valid' | 'reason' | 'why' | 'detail'> {
  const subject = key === undefined ? 'The final value' : `The final value of key ${key}`;
  return {
    valid: 'unknown',
    reason: 'not-settled',
    why: `${subject} lacks an acknowledged update: ${why} The update may be lost, or the nodes may still lag: the history does not show that all of them had caught up.`,
    detail: { key: key ?? null, keys },
  };
}
