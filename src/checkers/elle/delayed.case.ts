/**
 * Generates long register histories in which the times reveal little about the commit order, because each transaction
 * takes effect at a random point between its invocation and its completion.
 */
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';

export interface DelayedOptions {
  readonly txns: number;
  readonly clients: number;
  readonly keys: number;
  readonly microsMax: number;
  /** Whether transactions read from a snapshot and abort on write conflicts, instead of running serially. */
  readonly snapshots?: boolean;
  /** The maximum number of commits that a read-only transaction misses. */
  readonly staleness?: number;
  /** Whether to record only the order within each client, as dbcop and Plume histories do. */
  readonly untimed?: boolean;
}

interface Running {
  readonly micros: [string, number, Value][];
  /** The steps are the invocation, the snapshot, the commit and the completion. */
  step: number;
  snapshot: number;
  type: 'ok' | 'fail';
}

export function delayedHistory(r: Random, o: DelayedOptions): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const versions = Array.from({ length: o.keys }, (): { commit: number; value: Value }[] => []);
  const running = new Map<number, Running>();
  let started = 0;
  let commits = 0;
  let values = 0;
  const emit = (process: number, type: HistoryEvent['type'], { micros }: Running): void => {
    const value = micros.map(([f, key, v]): Value => [
      f,
      key,
      f === 'r' && type !== 'ok' ? null : v,
    ]);
    events.push({ index: events.length, process, type, f: 'txn', value, time: events.length });
  };
  const commit = (txn: Running): void => {
    const writes = txn.micros.filter(([f]) => f === 'w');
    if (o.snapshots !== true) txn.snapshot = commits;
    if (writes.some(([, key]) => (versions[key]?.at(-1)?.commit ?? 0) > txn.snapshot))
      txn.type = 'fail';
    if (txn.type === 'fail') return;
    const snapshot = txn.snapshot - (writes.length === 0 ? r.below(1 + (o.staleness ?? 0)) : 0);
    commits++;
    for (const micro of txn.micros) {
      const ofKey = versions[micro[1]] ?? [];
      if (micro[0] === 'w') ofKey.push({ commit: commits, value: micro[2] });
      else
        micro[2] =
          ofKey.findLast((v) => v.commit <= snapshot || v.commit === commits)?.value ?? null;
    }
  };
  const drawMicro = (): Running['micros'][number] =>
    r.below(2) === 0 ? ['r', r.below(o.keys), null] : ['w', r.below(o.keys), ++values];
  while (started < o.txns || running.size > 0) {
    const process = r.below(o.clients);
    const txn = running.get(process);
    if (txn === undefined) {
      if (started++ >= o.txns) continue;
      const micros = Array.from({ length: 1 + r.below(o.microsMax) }, drawMicro);
      running.set(process, { micros, step: 0, snapshot: 0, type: 'ok' });
      emit(process, 'invoke', running.get(process) as Running);
    } else if (++txn.step === 1) txn.snapshot = commits;
    else if (txn.step === 2) commit(txn);
    else if (running.delete(process)) emit(process, txn.type, txn);
  }
  return o.untimed === true ? withoutTimes(events) : events;
}

/** Lists the transactions client by client, all of them overlapping, as the readers of untimed formats do. */
function withoutTimes(events: readonly HistoryEvent[]): HistoryEvent[] {
  const sorted = events.toSorted((a, b) => Number(a.process) - Number(b.process));
  const invocations = sorted.filter(({ type }) => type === 'invoke');
  const completions = sorted.filter(({ type }) => type !== 'invoke');
  return [
    ...invocations.map((event, t) => ({ ...event, process: t, untimedClient: event.process })),
    ...completions.map((event, t) => ({ ...event, process: t })),
  ].map((event, index) => ({ ...event, index, time: 0 }));
}
