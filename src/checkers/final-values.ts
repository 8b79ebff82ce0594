/**
 * Checks that stale reads do not hide a lost write. A final value is *explained* if some linearization of the updates ends
 * in it, with or without the indeterminate ones. Any other value may come from a node that only lags, so it proves a
 * loss only if every node has returned it in a read that is marked as current.
 */
import type { Value } from '../base/operation.ts';
import { isTxnKind } from '../history/columnar/txns.ts';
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

interface Write {
  readonly f: Value;
  readonly key: Value;
  readonly value: Value;
  readonly call: Call;
}

const WRITES: ReadonlySet<Value> = new Set(['append', 'w', 'write']);
const SUMMARY = { checker: 'final values', operations: 0, keys: 0 };

export function checkFinalValues(history: History, request: LinearizableRequest): Verdict {
  const { reads, unexplained, undecided, hasUnreadKey } = explainFinalValues(history, request);
  const anomalies = [...unexplained].flatMap(([key, anomaly]) =>
    isConclusive(reads.get(key) ?? []) && !hasOpenOrder(anomaly) ? toLoss(anomaly) : [],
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
    const verdict = isTxnKind(request.model ?? history.header.model)
      ? checkTransactions(updates, round)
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
      rounds.getOrInsertComputed(i, () => []).push(read);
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

/** The consistency model decides the order of transactions, so each committed update is compared only with the final value. */
function checkTransactions(updates: readonly Call[], reads: readonly Call[]): Verdict {
  const writes = Map.groupBy(updates.flatMap(listWrites), ({ key }) => key);
  const anomalies = reads.flatMap((read): Anomaly[] => {
    const [[, key = null, value = null] = []] = listMicroOps(read.end as HistoryEvent);
    const ofKey = writes.get(key) ?? [];
    const sources = ofKey.filter((write) => valueId(write.value) === valueId(value));
    const elements = new Set((Array.isArray(value) ? value : []).map(valueId));
    const isMissing = ({ f, value: written, call }: Write): boolean =>
      f === 'append'
        ? !elements.has(valueId(written))
        : sources.every((source) => isOk(source.call) && source.call.ret < call.call);
    const missing = ofKey.findLast((write) => isOk(write.call) && isMissing(write));
    if (missing === undefined) return [];
    const [written, returned] = [missing.value, value].map((each) => JSON.stringify(each));
    const isOrderOpen = missing.f !== 'append' && sources.length > 0;
    const why = isOrderOpen
      ? `The final read returned ${returned}, although a later transaction wrote ${written} and committed.`
      : `The final read lacks ${written}, which a committed transaction wrote.`;
    const operations = [missing.call.invoke.index, read.invoke.index];
    const detail = isOrderOpen && { detail: { isOrderOpen } };
    return [{ type: 'lost', key: key as number, why, operations, ...detail }];
  });
  if (anomalies.length === 0) return { ...SUMMARY, valid: true };
  return { ...SUMMARY, valid: false, anomalies };
}

function listWrites(call: Call): Write[] {
  return listMicroOps(call.invoke).flatMap(([f = null, key = null, value = null]) =>
    WRITES.has(f) ? { f, key, value, call } : [],
  );
}

/** A system without transactions records each micro-operation as a plain operation. */
function listMicroOps({ f, key = 0, value }: HistoryEvent): readonly (readonly Value[])[] {
  return f === 'txn' ? (value as readonly (readonly Value[])[]) : [[f, key, value]];
}

function isConclusive(reads: readonly Call[]): boolean {
  const values = new Set(reads.map(({ end }) => valueId(end?.value)));
  return values.size === 1 && reads.every(({ invoke }) => invoke.current === true);
}

/** A model without real-time order allows the later of two blind writes to take effect first. */
function hasOpenOrder({ detail }: Anomaly): boolean {
  return detail?.['isOrderOpen'] === true;
}

function toLoss(anomaly: Anomaly): Anomaly {
  const why = `${anomaly.why} Stale reads cannot explain this: every node served a later write to another key, and still returned this value.`;
  if (anomaly.type === 'lost') return { ...anomaly, why };
  return { ...anomaly, type: 'nonlinearizable-updates', form: 'lost write', why };
}

function describeLag(
  key: KeyName,
  anomaly: Anomaly,
  keys: number,
): Pick<Unknown, 'valid' | 'reason' | 'why' | 'detail'> {
  const subject = key === undefined ? 'The final value' : `The final value of key ${key}`;
  const alternative = hasOpenOrder(anomaly)
    ? 'the system may have ordered it first, which the consistency model allows'
    : 'the nodes may still lag: the history does not show that all of them had caught up';
  return {
    valid: 'unknown',
    reason: 'not-settled',
    why: `${subject} lacks an acknowledged update: ${anomaly.why} The update may be lost, or ${alternative}.`,
    detail: { key: key ?? null, keys },
  };
}
