/** Restricts a history to a subset of its micro-operations. A valid history stays valid when keys are removed. */
import { IntList, minusOnes } from '../../base/int-list.ts';
import type { Txns } from '../../history/columnar/txns.ts';

/** A half-open range of micro-operation indices. */
export type MicroRange = readonly [from: number, to: number];

/**
 * Projects the history onto the keys with IDs from `from` up to `to`, dropping transactions that become empty. `within`
 * must cover all micro-operations on those keys, and is scanned once.
 */
export function projectKeys(
  txns: Txns,
  from: number,
  to: number,
  within: MicroRange = [0, txns.f.length],
): Txns {
  const { key } = txns;
  const projection = filterMicros(
    txns,
    (m) => (key[m] as number) >= from && (key[m] as number) < to,
    within,
  );
  return {
    ...projection,
    key: projection.key.map((k) => k - from),
    ...sliceLists(txns, from, to),
    keyNames: txns.keyNames.slice(from, to),
  };
}

/** Keeps only the micro-operations for which `keeps` returns true. */
export function filterMicros(
  txns: Txns,
  keeps: (m: number) => boolean,
  within: MicroRange = [0, txns.f.length],
): Txns {
  const { key, of, f, v, seen } = txns;
  const micros = new IntList();
  let begin = txns.n;
  let end = 0;
  for (let m = within[0]; m < within[1]; m++) {
    if (!keeps(m)) continue;
    micros.push(m);
    begin = Math.min(begin, of[m] as number);
    end = Math.max(end, (of[m] as number) + 1);
  }
  // The remaining transactions are renumbered. `newIndex` maps a dropped transaction to the next one that is kept.
  const count = Math.max(0, end - begin);
  const first = minusOnes(count);
  const last = new Int32Array(count);
  for (let i = 0; i < micros.length; i++) {
    const t = (of[micros.items[i] as number] as number) - begin;
    if (first[t] === -1) first[t] = i;
    last[t] = i + 1;
  }
  const keptTxnList = new IntList();
  const newIndex = new Int32Array(count + 1);
  for (let t = 0; t < count; t++) {
    newIndex[t] = keptTxnList.length;
    if (first[t] !== -1) keptTxnList.push(t);
  }
  newIndex[count] = keptTxnList.length;
  const keptTxns = keptTxnList.view();
  const keptMicros = micros.view();
  const originalIndices = keptTxns.map((t) => begin + t);
  const pick = (column: Int32Array): Int32Array => originalIndices.map((t) => column[t] as number);
  return {
    ...txns,
    n: keptTxns.length,
    type: Uint8Array.from(originalIndices, (t) => txns.type[t] as number),
    lane: pick(txns.lane),
    invoked: pick(txns.invoked),
    completed: pick(txns.completed),
    first: keptTxns.map((t) => first[t] as number),
    end: keptTxns.map((t) => last[t] as number),
    of: keptMicros.map((m) => newIndex[(of[m] as number) - begin] as number),
    f: Uint8Array.from(keptMicros, (m) => f[m] as number),
    key: keptMicros.map((m) => key[m] as number),
    v: keptMicros.map((m) => v[m] as number),
    ...(seen !== undefined && { seen: keptMicros.map((m) => seen[m] as number) }),
    ...remapBarriers(
      txns,
      originalIndices,
      (t) => newIndex[Math.min(Math.max(0, t - begin), count)] as number,
    ),
  };
}

function sliceLists(
  { listStart, listItems }: Txns,
  from: number,
  to: number,
): Pick<Txns, 'listStart' | 'listItems'> {
  const begin = listStart[from] as number;
  return {
    listStart: listStart.slice(from, to + 1).map((start) => start - begin),
    listItems: listItems.slice(begin, listStart[to] as number),
  };
}

/**
 * Renumbers the real-time barriers for a subset of the transactions. Barriers that no longer precede any transaction
 * are dropped, and barriers that precede the same transaction are merged.
 */
function remapBarriers(
  { barrierOf, barrierFirst }: Txns,
  keptTxns: Int32Array,
  newIndex: (t: number) => number,
): Pick<Txns, 'barrierOf' | 'barrierFirst'> {
  const barriers = new IntList();
  const newBarrierOf = new Map<number, number>();
  // The barriers must be visited in ascending order, so that the ones to merge are adjacent.
  const usedBarriers = keptTxns.map((t) => barrierOf[t] as number).toSorted();
  for (const barrier of usedBarriers) {
    if (barrier < 0 || newBarrierOf.has(barrier)) continue;
    const first = newIndex(barrierFirst[barrier] as number);
    const last = barriers.length - 1;
    if (first === keptTxns.length) newBarrierOf.set(barrier, -1);
    else if (last >= 0 && barriers.items[last] === first) newBarrierOf.set(barrier, last);
    else newBarrierOf.set(barrier, barriers.push(first));
  }
  return {
    barrierOf: keptTxns.map((t) => newBarrierOf.get(barrierOf[t] as number) ?? -1),
    barrierFirst: barriers.view(),
  };
}
