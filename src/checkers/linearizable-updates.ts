/**
 * Checks that updates are linearizable while reads may be stale. A read may return the state after any prefix of the
 * updates, provided that all of them were invoked before it returned. A failed comparison counts as a read.
 *
 * Such a read behaves exactly like a linearizable read that was invoked when the history began. The check therefore
 * moves those invocations, and reuses the algorithms, evidence and self-check of the linearizability checker.
 */
import type { Value } from '../base/operation.ts';
import { isTxnKind } from '../history/columnar/txns.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { type Call, NEVER, isDefinite, isFailed } from './calls.ts';
import { LINEARIZABLE_UPDATES } from './check-names.ts';
import { type LinearizableRequest, checkLinearizability } from './linearizable.ts';
import { unknownVerdict } from './undecided.ts';
import type { Anomaly, Verdict } from './verdict.ts';

/** The operations of the built-in models that never change the state. `not` is a failed comparison. */
const READS: ReadonlySet<string> = new Set(['read', 'get', 'contains', 'not']);

/** The conflicts in which two updates were applied to the same state. */
const LOST_UPDATES: ReadonlySet<unknown> = new Set(['consumed-twice', 'same-answer']);

export function checkUpdates(history: History, request: LinearizableRequest = {}): Verdict {
  const name = LINEARIZABLE_UPDATES;
  if (isTxnKind(request.model ?? history.header.model))
    return unknownVerdict(
      'not-applicable',
      `${name} does not apply to transactions. Use --checker elle with --expect.`,
    );
  const invocations = history.events.filter(({ type }) => type === 'invoke');
  const reads = invocations.filter(isRead).length;
  const figures = { updates: invocations.length - reads, reads };
  const demands = 'updates are linearizable, and every read returns a current or earlier state';
  const relabel = <V extends Verdict>(verdict: V): V => ({
    ...verdict,
    checker: `${name}: ${verdict.checker}`,
    properties: [{ name, valid: verdict.valid, demands, figures }],
    onlyProperties: true,
    ...(verdict.valid === false && { anomalies: verdict.anomalies.map(toUpdateAnomaly) }),
  });
  const onProgress: LinearizableRequest['onProgress'] = ({ found, ...progress }) =>
    request.onProgress?.({ ...progress, ...(found && { found: relabel(found) }) });
  const verdict = relabel(
    checkLinearizability(history, { ...request, onProgress }, allowStaleReads),
  );
  if (verdict.valid !== true) return verdict;
  // The order was verified, but it is not a linearization of the recorded reads.
  const { linearization: _, ...passed } = verdict;
  return passed;
}

/** The original form is dropped, because it was derived from reads whose invocations had been moved. */
function toUpdateAnomaly({ form: _, ...anomaly }: Anomaly): Anomaly {
  const isLostUpdate = LOST_UPDATES.has(anomaly.detail?.['conflict']);
  return {
    ...anomaly,
    type: 'nonlinearizable-updates',
    ...(isLostUpdate && { form: 'lost update' }),
    why: `${anomaly.why} Stale reads cannot explain this.`,
  };
}

/** Returns whether the event belongs to an operation that cannot change the state. */
export function isRead({ f, value }: Pick<HistoryEvent, 'f' | 'value'>): boolean {
  if (f !== 'txn') return READS.has(f);
  const isMicroRead = (micro: Value): boolean =>
    Array.isArray(micro) && (micro[0] === 'r' || micro[0] === 'read');
  return Array.isArray(value) && (value as readonly Value[]).every(isMicroRead);
}

/**
 * Moves the invocations of a key's reads before all other events. Of the reads with the same result, the one that
 * returns first implies the others. Those are ignored, so that a search has few pending operations.
 */
function allowStaleReads(calls: readonly Call[]): Call[] {
  const isObservation = (call: Call): boolean =>
    isDefinite(call) && (isRead(call.invoke) || isFailed(call));
  const earliest = new Map<string, Call>();
  for (const call of calls.filter(isObservation)) {
    const { type, f, value, result, observed } = call.end as HistoryEvent;
    const id = JSON.stringify(type === 'fail' ? [observed] : [f, call.invoke.value, value, result]);
    if (call.ret < (earliest.get(id)?.ret ?? NEVER)) earliest.set(id, call);
  }
  const moved = new Set(earliest.values());
  const shift = (rank: number): number => (rank === NEVER ? NEVER : rank + moved.size);
  const others = calls
    .filter((call) => !moved.has(call))
    .map((call) => ({
      invoke: call.invoke,
      end: isObservation(call) ? asFailure(call.end as HistoryEvent) : call.end,
      call: shift(call.call),
      ret: shift(call.ret),
    }));
  // A stale read need not follow the earlier operations of its client either.
  const reads = [...moved].map(({ invoke: { tiedClient: _, ...invoke }, end, ret }, i) => ({
    invoke,
    end,
    call: i,
    ret: shift(ret),
  }));
  return [...reads, ...others];
}

/** Returns the completion as a failure that observed nothing, which every checker ignores. */
export function asFailure({ observed: _, ...end }: HistoryEvent): HistoryEvent {
  return { ...end, type: 'fail' };
}
