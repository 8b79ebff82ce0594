/**
 * Finds the writes that are visible to each read under read atomic and monotonic atomic view. These come from the
 * transactions that the reader observed directly, and for read atomic with sessions also from its own process.
 */
import { firstWhere } from '../../base/first-where.ts';
import { minusOnes } from '../../base/int-list.ts';
import { OK, WRITE } from '../../history/columnar/txns.ts';
import { type Inference, KeyPairs } from './inference.ts';
import type { Level } from './levels.ts';
import { NOTHING, type OnVisible } from './observed-writes.ts';

/**
 * Calls `onVisible` for each read and each write that is visible to it. This takes O(n^1.5 log n) time for n
 * micro-operations, because for each pair of reader and writer it iterates over the shorter transaction.
 */
export function directlyVisibleWrites(
  inference: Inference,
  observed: Int32Array,
  level: Level,
  onVisible: OnVisible,
): void {
  const { txns, before, intermediate } = inference;
  const { n, f, of, key, first, end, keyNames } = txns;
  const writeBy = finalWriteLookup(inference);
  /** The current transaction's last micro-operation on each key. Entries of other transactions are stale. */
  const lastAccess = minusOnes(keyNames.length);
  /** For each transaction, the most recent transaction that read one of its writes. */
  const lastObserver = minusOnes(n);
  for (let t = 0; t < n; t++) {
    const begin = first[t] as number;
    const stop = end[t] as number;
    for (let m = begin; m < stop; m++) lastAccess[key[m] as number] = m;
    for (let m = begin; m < stop; m++) {
      const source = (observed[m] as number) < 0 ? -1 : (of[observed[m] as number] as number);
      if (source < 0 || lastObserver[source] === t) continue;
      lastObserver[source] = t;
      const from = level.rule === 'monotonic' ? m + 1 : begin;
      if (stop - from < (end[source] as number) - (first[source] as number)) {
        for (let read = from; read < stop; read++) {
          const write = observed[read] === NOTHING ? -1 : writeBy(source, key[read] as number);
          if (write >= 0) onVisible(read, write);
        }
        continue;
      }
      for (let write = first[source] as number; write < (end[source] as number); write++) {
        if (f[write] !== WRITE || intermediate[write] === 1) continue;
        let read = lastAccess[key[write] as number] as number;
        for (; read >= from && read < stop; read = before[read] as number)
          if (observed[read] !== NOTHING) onVisible(read, write);
      }
    }
  }
  if (level.rule === 'atomic' && level.order === 'process')
    reportSessionWrites(inference, observed, onVisible);
}

/** Returns a function that finds a transaction's last write to a key, or −1. */
function finalWriteLookup({ txns, intermediate }: Inference): (t: number, key: number) => number {
  const { n, f, of, key, first, end, keyNames } = txns;
  const writes = new KeyPairs();
  for (let t = 0; t < n; t++)
    for (let m = first[t] as number; m < (end[t] as number); m++)
      if (f[m] === WRITE && intermediate[m] === 0) writes.add(key[m] as number, m);
  const writesOf = writes.byKey(keyNames.length);
  return (t, k) => {
    const keyWrites = writesOf(k);
    const write =
      keyWrites[firstWhere(keyWrites.length, (i) => (of[keyWrites[i] as number] as number) >= t)];
    return write !== undefined && of[write] === t ? write : -1;
  };
}

/**
 * Reports, for each read, the latest write to its key by an earlier transaction of the same process. Older writes of
 * that process already precede this write in process order.
 */
function reportSessionWrites(
  { txns }: Inference,
  observed: Int32Array,
  onVisible: OnVisible,
): void {
  const { n, f, of, key, first, end, lane, type, keyNames, processes } = txns;
  const sessions = new KeyPairs();
  for (let t = 0; t < n; t++) if (type[t] === OK) sessions.add(lane[t] as number, t);
  const sessionOf = sessions.byKey(processes.length);
  const latestWrite = minusOnes(keyNames.length);
  for (let p = 0; p < processes.length; p++)
    for (const t of sessionOf(p)) {
      for (let m = first[t] as number; m < (end[t] as number); m++) {
        const write = latestWrite[key[m] as number] as number;
        if (observed[m] !== NOTHING && write >= 0 && lane[of[write] as number] === p)
          onVisible(m, write);
      }
      for (let m = first[t] as number; m < (end[t] as number); m++)
        if (f[m] === WRITE) latestWrite[key[m] as number] = m;
    }
}
