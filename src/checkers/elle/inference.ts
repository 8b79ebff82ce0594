/**
 * The dependency edges and anomalies inferred from a history's columns. This module contains the parts that lists and
 * registers share.
 */
import { IntList, minusOnes } from '../../base/int-list.ts';
import { OK, READ, type Txns, UNKNOWN, WRITE } from '../../history/columnar/txns.ts';
import { Edges } from './edges.ts';
import { type Finding, Findings } from './findings.ts';
import type { VersionOrder } from './version-order.ts';
import { Writers } from './writers.ts';

export interface Inference {
  readonly txns: Txns;
  readonly writers: Writers;
  readonly edges: Edges;
  readonly findings: Findings<Finding>;
  /** For each micro-operation, the previous one on the same key in the same transaction, or −1. */
  readonly before: Int32Array;
  /** Whether each write is followed by another write to the same key in the same transaction. */
  readonly intermediate: Uint8Array;
  /**
   * Whether each transaction is known to have committed, either from its outcome or because its writes were observed.
   */
  readonly committed: Uint8Array;
  /**
   * For each register read of another transaction's value, the micro-operation that wrote it, or −1. It is empty for
   * lists.
   */
  readonly source: Int32Array;
  /**
   * The 1-based position of each append in its key's longest list, or 0 if it was never observed. It is empty for
   * registers.
   */
  readonly position: Int32Array;
  /** For each list key, whether one of its reads is not a prefix of its longest read. */
  readonly contradicted: Uint8Array;
  /** The version order of registers that follows from the key assumptions. */
  versions?: VersionOrder;
  /** Whether any committed read had a known result, without which no anomaly is possible. */
  readonly observed: boolean;
}

/** Creates the inference state for a history, with the indices that do not depend on what the reads returned. */
export function beginInference(txns: Txns): Inference {
  const { n, f, type } = txns;
  const committed = new Uint8Array(n);
  for (let t = 0; t < n; t++) if (type[t] === OK) committed[t] = 1;
  return {
    txns,
    writers: new Writers(txns),
    edges: new Edges(n, 2 * f.length + 1024),
    findings: new Findings(),
    ...linkMicros(txns),
    committed,
    source: minusOnes(txns.kind === 'rw-register' ? f.length : 0),
    position: new Int32Array(txns.kind === 'list-append' ? f.length : 0),
    contradicted: new Uint8Array(txns.keyNames.length),
    observed: hasKnownRead(txns),
  };
}

/**
 * Links each micro-operation to the previous one on the same key in its transaction, and marks intermediate writes. One
 * pass suffices, because the micro-operations of a transaction have consecutive indices.
 */
function linkMicros({
  f,
  key,
  of,
  first,
  keyNames,
}: Txns): Pick<Inference, 'before' | 'intermediate'> {
  const before = minusOnes(f.length);
  const intermediate = new Uint8Array(f.length);
  const last = minusOnes(keyNames.length);
  const lastWrite = minusOnes(keyNames.length);
  for (let m = 0; m < f.length; m++) {
    const k = key[m] as number;
    const begin = first[of[m] as number] as number;
    const p = last[k] as number;
    if (p >= begin) before[m] = p;
    last[k] = m;
    if (f[m] !== WRITE) continue;
    const w = lastWrite[k] as number;
    if (w >= begin) intermediate[w] = 1;
    lastWrite[k] = m;
  }
  return { before, intermediate };
}

function hasKnownRead({ f, v, of, type }: Txns): boolean {
  for (let m = 0; m < f.length; m++)
    if (f[m] === READ && v[m] !== UNKNOWN && type[of[m] as number] === OK) return true;
  return false;
}

/** Returns the last read or write (`kind`) of the same key before `m` in its transaction, or −1. */
export function lastBefore({ txns: { f }, before }: Inference, m: number, kind: number): number {
  let p = before[m] as number;
  while (p >= 0 && f[p] !== kind) p = before[p] as number;
  return p;
}

/**
 * Returns the transaction's first read of the key if `write` is its first write to the key and follows a read.
 * Otherwise returns −1.
 */
export function readBefore({ txns: { f }, before }: Inference, write: number): number {
  let read = -1;
  for (let p = before[write] as number; p >= 0; p = before[p] as number) {
    if (f[p] === WRITE) return -1;
    read = p;
  }
  return read;
}

/** Records an anomaly that is not a dependency cycle. */
export function addFinding(
  { findings }: Inference,
  type: string,
  key: number,
  txns: readonly number[],
  [micro, other, value]: readonly [micro: number, other: number, value: number],
): void {
  findings.add(type, () => ({ type, key, txns, micro, other, value }));
}

/** Stores the version order and records a `cyclic-versions` anomaly for each cycle in it. */
export function setVersionOrder(inference: Inference, order: VersionOrder): void {
  inference.versions = order;
  const type = 'cyclic-versions';
  const commonFields = { type, txns: [], micro: -1, other: -1 };
  for (const { key, cycle: versions } of order.cyclic)
    inference.findings.add(type, () => ({
      ...commonFields,
      key,
      value: versions[0] as number,
      versions,
    }));
}

/** A function that returns the transactions that were paired with a key, in insertion order. */
export type TxnsByKey = (key: number) => Int32Array;

/** A list of (key, transaction) pairs. */
export class KeyPairs {
  readonly #keys = new IntList(1024);
  readonly #ts = new IntList(1024);

  add(key: number, t: number): void {
    this.#keys.push(key);
    this.#ts.push(t);
  }

  /** Groups the pairs by key, dropping adjacent duplicates. `keys` is the number of keys. */
  byKey(keys: number): TxnsByKey {
    const start = new Int32Array(keys + 1);
    const ts = this.#ts.view();
    const keyOf = this.#keys.items;
    for (const k of this.#keys.view()) (start[k + 1] as number)++;
    for (let k = 0; k < keys; k++) (start[k + 1] as number) += start[k] as number;
    const sorted = new Int32Array(ts.length);
    const at = start.slice(0, keys);
    for (let i = 0; i < ts.length; i++) {
      const k = keyOf[i] as number;
      const slot = at[k] as number;
      if (slot > (start[k] as number) && sorted[slot - 1] === ts[i]) continue;
      sorted[slot] = ts[i] as number;
      at[k] = slot + 1;
    }
    return (k) => sorted.subarray(start[k] as number, at[k] as number);
  }
}
