/**
 * Adds the edges that follow from an assumed version order of registers. No edges are added for a key whose version
 * order is cyclic.
 */
import { FAIL, NIL, OK, READ } from '../../history/columnar/txns.ts';
import { RW, WW } from './edges.ts';
import { type Inference, setVersionOrder } from './inference.ts';
import { type KeyAssumption, orderVersions } from './version-order.ts';

/** Adds ww and rw edges, and an anomaly for each version cycle. */
export function addVersionOrder(inference: Inference, assumptions: readonly KeyAssumption[]): void {
  const { txns, committed, writers, edges } = inference;
  const { of, type } = txns;
  const order = orderVersions(txns, committed, assumptions);
  setVersionOrder(inference, order);
  const readers = readersByVersion(inference);
  for (const { key, from, to } of order.edges) {
    const next = to === NIL ? -1 : writers.of(key, to);
    if (next < 0 || type[of[next] as number] === FAIL) continue;
    const writer = of[next] as number;
    const previous = from === NIL ? -1 : writers.of(key, from);
    // Transactions that read nil already precede all writers.
    if (previous < 0) continue;
    if (type[of[previous] as number] !== FAIL) edges.add(of[previous] as number, writer, WW);
    for (const reader of readers.get(previous) ?? []) edges.add(reader, writer, RW);
  }
}

/** Maps each write to the committed transactions that read it. */
function readersByVersion({ txns, writers, before }: Inference): Map<number, number[]> {
  const { n, type, first, end, f, key, v } = txns;
  const readers = new Map<number, number[]>();
  for (let t = 0; t < n; t++) {
    if (type[t] !== OK) continue;
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      if (f[m] !== READ || (v[m] as number) === NIL || before[m] !== -1) continue;
      const w = writers.of(key[m] as number, v[m] as number);
      if (w < 0) continue;
      readers.getOrInsertComputed(w, () => []).push(t);
    }
  }
  return readers;
}
