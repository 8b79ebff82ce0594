/**
 * Derives the version order of each list-append key from its longest read (Elle §4). The appends of its elements yield
 * ww edges. Committed appends that no read observed are called *late*: lists only grow, so they follow everything that
 * was read.
 */
import { FAIL, OK, READ, UNKNOWN, WRITE, observedList } from '../../history/columnar/txns.ts';
import { WW } from './edges.ts';
import { type Inference, KeyPairs, type TxnsByKey, addFinding, lastBefore } from './inference.ts';

export interface ListOrder {
  /** The micro-operation that appended each element of `listItems`, or −1 if there is none. */
  readonly chain: Int32Array;
  /** For each key, the 1-based position of the first element appended by an aborted transaction, or 2^31 − 1. */
  readonly firstFailed: Int32Array;
  /** Whether each key has an element that is duplicated or was never appended. */
  readonly suspicious: Uint8Array;
  /** Whether each key has late appends, and their transactions. Keys with contradictory reads have none. */
  readonly isLate: Uint8Array;
  readonly late: TxnsByKey;
}

/** Makes one pass over the lists and one over the appends. It adds edges and fills in `position` and `committed`. */
export function orderLists(inference: Inference): ListOrder {
  const { keyNames, listItems } = inference.txns;
  const order = {
    chain: new Int32Array(listItems.length),
    firstFailed: new Int32Array(keyNames.length).fill(0x7fff_ffff),
    suspicious: new Uint8Array(keyNames.length),
  };
  for (let k = 0; k < keyNames.length; k++) orderList(inference, order, k);
  markDivergentReads(inference);
  return { ...order, ...lateAppends(inference) };
}

function orderList(
  inference: Inference,
  { chain, firstFailed, suspicious }: Pick<ListOrder, 'chain' | 'firstFailed' | 'suspicious'>,
  k: number,
): void {
  const { writers, edges, committed, position } = inference;
  const { listStart, listItems, of, type } = inference.txns;
  const begin = listStart[k] as number;
  const end = listStart[k + 1] as number;
  let previous = -1;
  let failed = -1;
  let dirty = false;
  for (let at = begin; at < end; at++) {
    const w = writers.of(k, listItems[at] as number);
    chain[at] = w;
    if (w < 0 || position[w] !== 0) {
      suspicious[k] = 1;
      continue;
    }
    const t = of[w] as number;
    position[w] = at - begin + 1;
    if (type[t] === FAIL) {
      if (failed < 0) {
        failed = w;
        firstFailed[k] = at - begin + 1;
      }
      continue;
    }
    committed[t] = 1;
    if (failed >= 0 && !dirty && type[t] === OK) {
      dirty = true;
      const txns = [of[failed] as number, t];
      addFinding(inference, 'dirty-update', k, txns, [w, failed, listItems[at] as number]);
    }
    if (previous >= 0) edges.add(previous, t, WW);
    previous = t;
  }
}

/**
 * Reads that are not a prefix of the longest list say nothing about the order, but still show which transactions
 * committed.
 */
function markDivergentReads({ txns, writers, committed, contradicted }: Inference): void {
  const { f, key, v, of, type, divergent } = txns;
  for (let m = 0; divergent.length > 0 && m < f.length; m++) {
    if (f[m] !== READ || (v[m] as number) >= 0 || v[m] === UNKNOWN) continue;
    contradicted[key[m] as number] = 1;
    if (type[of[m] as number] !== OK) continue;
    for (const value of observedList(txns, m)) {
      const w = writers.of(key[m] as number, value);
      if (w >= 0 && type[of[w] as number] !== FAIL) committed[of[w] as number] = 1;
    }
  }
}

/** Collects the late appends of committed transactions, and checks that their other appends appear in program order. */
function lateAppends(inference: Inference): Pick<ListOrder, 'isLate' | 'late'> {
  const { txns, committed, position, contradicted } = inference;
  const { n, first, end, f, key, v, keyNames } = txns;
  const isLate = new Uint8Array(keyNames.length);
  const late = new KeyPairs();
  for (let t = 0; t < n; t++) {
    if (committed[t] === 0) continue;
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      if (f[m] !== WRITE) continue;
      const k = key[m] as number;
      const listPosition = position[m] as number;
      if (listPosition === 0) {
        if (contradicted[k] === 1) continue;
        isLate[k] = 1;
        late.add(k, t);
        continue;
      }
      const p = lastBefore(inference, m, WRITE);
      const earlier = p < 0 ? 1 : (position[p] as number);
      if (p >= 0 && (earlier === 0 || earlier >= listPosition))
        addFinding(inference, 'incompatible-order', k, [t], [m, p, v[m] as number]);
    }
  }
  return { isLate, late: late.byKey(keyNames.length) };
}
