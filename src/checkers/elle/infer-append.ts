/**
 * Infers dependencies from list-append reads (Elle §4). A list that a transaction read is a version of the key, so the
 * reader follows the transaction that appended its last element (wr) and precedes the one that appended the next
 * element (rw).
 */
import { minusOnes } from '../../base/int-list.ts';
import {
  FAIL,
  OK,
  READ,
  type Txns,
  UNKNOWN,
  WRITE,
  observedList,
  longestList,
} from '../../history/columnar/txns.ts';
import { RW, WR, WW, connectAll } from './edges.ts';
import { type Inference, KeyPairs, beginInference, addFinding, readBefore } from './inference.ts';
import { type ListOrder, orderLists } from './list-order.ts';
import { addListVersions } from './list-versions.ts';
import type { KeyAssumption } from './version-order.ts';

/**
 * Infers edges and anomalies in one pass over the lists and one over the transactions. Key assumptions need one more
 * pass.
 */
export function inferAppend(txns: Txns, assumptions: readonly KeyAssumption[] = []): Inference {
  const inference = beginInference(txns);
  const order = orderLists(inference);
  new AppendReads(inference, order).infer();
  if (assumptions.length > 0) addListVersions(inference, order, assumptions);
  return inference;
}

class AppendReads {
  readonly #inference: Inference;
  readonly #order: ListOrder;
  /**
   * For each version of a list, the first append by a transaction that had read that version. A second such append is a
   * lost update.
   */
  readonly #firstUpdate: Int32Array;
  readonly #firstDivergentUpdate = new Map<string, number>();
  /** The most recently processed read and append of each key. Either may belong to an earlier transaction. */
  readonly #lastRead: Int32Array;
  readonly #lastAppend: Int32Array;
  /** For each key, a micro-operation that read its longest list, or −1. */
  readonly #longestRead: Int32Array;
  /**
   * For each key with appends that were never read, the transactions that read its longest list and must therefore
   * precede those appends.
   */
  readonly #longestListReaders = new KeyPairs();

  constructor(inference: Inference, order: ListOrder) {
    const { keyNames, listItems } = inference.txns;
    this.#inference = inference;
    this.#order = order;
    this.#firstUpdate = minusOnes(listItems.length + keyNames.length);
    this.#lastRead = minusOnes(keyNames.length);
    this.#lastAppend = minusOnes(keyNames.length);
    this.#longestRead = minusOnes(keyNames.length);
  }

  infer(): void {
    const { n, type, first, end, f, v } = this.#inference.txns;
    for (let t = 0; t < n; t++) {
      if (type[t] !== OK) continue;
      for (let m = first[t] as number; m < (end[t] as number); m++)
        if (f[m] === WRITE) this.#append(t, m);
        else if (v[m] !== UNKNOWN) this.#read(t, m);
    }
    this.#orderUnobservedAppends();
    for (const [k, isSuspicious] of this.#order.suspicious.entries())
      if (isSuspicious === 1 && (this.#longestRead[k] as number) >= 0)
        this.#findInvalidElements(
          k,
          longestList(this.#inference.txns, k),
          this.#longestRead[k] as number,
        );
  }

  #append(t: number, m: number): void {
    const { key, of, v } = this.#inference.txns;
    const k = key[m] as number;
    this.#lastAppend[k] = m;
    const read = this.#lastRead[k] as number;
    if (read < 0 || of[read] !== t) return;
    if (this.#observes(read, m))
      addFinding(this.#inference, 'future-read', k, [t], [read, m, v[m] as number]);
    const begin = readBefore(this.#inference, m);
    if (begin >= 0) this.#detectLostUpdate(t, m, begin);
  }

  #observes(read: number, append: number): boolean {
    const { txns, position } = this.#inference;
    const v = txns.v[read] as number;
    if (v < 0) return observedList(txns, read).includes(txns.v[append] as number);
    const index = position[append] as number;
    return index > 0 && index <= v;
  }

  /** Detects lost updates: at most one transaction may read a given version and then append to it. */
  #detectLostUpdate(t: number, m: number, read: number): void {
    const { txns } = this.#inference;
    const k = txns.key[m] as number;
    const v = txns.v[read] as number;
    let other: number;
    if (v >= 0) {
      const at = (txns.listStart[k] as number) + k + v;
      other = this.#firstUpdate[at] as number;
      if (other < 0) this.#firstUpdate[at] = m;
    } else {
      const version = `${k}:${observedList(txns, read).join()}`;
      other = this.#firstDivergentUpdate.get(version) ?? -1;
      if (other < 0) this.#firstDivergentUpdate.set(version, m);
    }
    if (other < 0) return;
    const updaters = [txns.of[other] as number, t];
    addFinding(this.#inference, 'lost-update', k, updaters, [read, other, txns.v[m] as number]);
  }

  #read(t: number, m: number): void {
    const { txns, before, edges, intermediate } = this.#inference;
    const { key, v, of, type, listStart } = txns;
    const { chain, firstFailed, isLate } = this.#order;
    const k = key[m] as number;
    const previous = before[m] as number;
    if (previous >= 0 && !this.#isInternallyConsistent(m, previous))
      addFinding(this.#inference, 'internal', k, [t], [m, previous, 0]);
    this.#lastRead[k] = m;
    const length = v[m] as number;
    if (length < 0) return this.#divergentRead(t, m);
    const start = listStart[k] as number;
    const end = listStart[k + 1] as number;
    if (length >= (firstFailed[k] as number)) {
      const w = chain[start + (firstFailed[k] as number) - 1] as number;
      addFinding(this.#inference, 'G1a', k, [of[w] as number, t], [m, w, v[w] as number]);
    }
    if (start + length === end) this.#recordLongestRead(t, m, k, isLate[k] === 1);
    let at = start + length - 1;
    if (at >= start) {
      const last = chain[at] as number;
      if (last >= 0 && intermediate[last] === 1) this.#intermediateRead(t, m, last);
      // The transaction's own appends reveal nothing about other transactions.
      let w = last;
      while (w >= 0 && of[w] === t) w = --at < start ? -1 : (chain[at] as number);
      if (w >= 0 && type[of[w] as number] !== FAIL) edges.add(of[w] as number, t, WR);
      if (w !== last) return;
    }
    const next = this.#nextAfter(k, length);
    if (next >= 0) edges.add(t, of[next] as number, RW);
  }

  /** Records a read of the key's longest list. */
  #recordLongestRead(t: number, m: number, k: number, late: boolean): void {
    if ((this.#longestRead[k] as number) < 0) this.#longestRead[k] = m;
    const append = this.#lastAppend[k] as number;
    if (late && (append < 0 || this.#inference.txns.of[append] !== t))
      this.#longestListReaders.add(k, t);
  }

  #intermediateRead(t: number, m: number, w: number): void {
    const { of, key, v } = this.#inference.txns;
    const writer = of[w] as number;
    if (writer !== t)
      addFinding(this.#inference, 'G1b', key[m] as number, [writer, t], [m, w, v[w] as number]);
  }

  /**
   * Handles a read that is not a prefix of its key's longest list. Such a read shows which elements were present, but
   * is not trusted for their order.
   */
  #divergentRead(t: number, m: number): void {
    const { txns, writers, edges, position, intermediate } = this.#inference;
    const { of, type, key, v } = txns;
    const k = key[m] as number;
    const list = observedList(txns, m);
    addFinding(this.#inference, 'incompatible-order', k, [t], [m, -1, 0]);
    this.#findInvalidElements(k, list, m);
    const abortedElement = list.find((value) => {
      const w = writers.of(k, value);
      return w >= 0 && type[of[w] as number] === FAIL;
    });
    if (abortedElement !== undefined) {
      const w = writers.of(k, abortedElement);
      addFinding(this.#inference, 'G1a', k, [of[w] as number, t], [m, w, abortedElement]);
    }
    const last = list.length === 0 ? -1 : writers.of(k, list.at(-1) as number);
    if (last < 0) return;
    if (intermediate[last] === 1) this.#intermediateRead(t, m, last);
    if (type[of[last] as number] === FAIL || of[last] === t) return;
    edges.add(of[last] as number, t, WR);
    const index = position[last] as number;
    const next = index === 0 ? -1 : this.#nextAfter(k, index);
    if (next >= 0 && !list.includes(v[next] as number)) edges.add(t, of[next] as number, RW);
  }

  /**
   * Returns the first append after `length` elements of the longest list whose transaction did not abort, or −1. The
   * repetition of an element says nothing about when it was appended.
   */
  #nextAfter(k: number, length: number): number {
    const { of, type, listStart } = this.#inference.txns;
    const { position } = this.#inference;
    const end = listStart[k + 1] as number;
    for (let at = (listStart[k] as number) + length; at < end; at++) {
      const w = this.#order.chain[at] as number;
      if (w >= 0 && type[of[w] as number] !== FAIL && (position[w] as number) > length) return w;
    }
    return -1;
  }

  /**
   * Returns whether the read is consistent with its transaction's previous read of the key and its appends since then.
   */
  #isInternallyConsistent(m: number, previous: number): boolean {
    const { txns, before } = this.#inference;
    const { f, v } = txns;
    if (f[previous] === READ && (v[previous] as number) >= 0) return v[previous] === v[m];
    const seen = observedList(txns, m);
    let i = seen.length;
    let p = previous;
    for (; p >= 0 && f[p] === WRITE; p = before[p] as number)
      if (--i < 0 || seen[i] !== v[p]) return false;
    if (p < 0) return true;
    if ((v[p] as number) >= 0 && (v[m] as number) >= 0) return v[p] === i;
    const earlier = observedList(txns, p);
    return earlier.length === i && earlier.every((value, at) => seen[at] === value);
  }

  /** Adds edges to unobserved appends, which follow the last observed append and all reads of the longest list. */
  #orderUnobservedAppends(): void {
    const { edges, txns } = this.#inference;
    const { isLate, late } = this.#order;
    const readersOf = this.#longestListReaders.byKey(txns.keyNames.length);
    for (let k = 0; k < isLate.length; k++) {
      if (isLate[k] === 0) continue;
      const last = this.#lastWriter(k);
      if (last >= 0) connectAll(edges, WW, [last], late(k));
      connectAll(edges, RW, readersOf(k), late(k));
    }
  }

  #lastWriter(k: number): number {
    const { of, type, listStart } = this.#inference.txns;
    for (let at = (listStart[k + 1] as number) - 1; at >= (listStart[k] as number); at--) {
      const w = this.#order.chain[at] as number;
      if (w >= 0 && type[of[w] as number] !== FAIL) return of[w] as number;
    }
    return -1;
  }

  /** Finds duplicate elements and elements that were never appended in a list that was read. */
  #findInvalidElements(k: number, list: Int32Array, m: number): void {
    const t = this.#inference.txns.of[m] as number;
    const seen = new Set<number>();
    let hasDuplicate = false;
    for (const value of list) {
      if (seen.has(value) && !hasDuplicate) {
        hasDuplicate = true;
        addFinding(this.#inference, 'duplicate-elements', k, [t], [m, -1, value]);
      }
      seen.add(value);
      if (this.#inference.writers.of(k, value) < 0)
        addFinding(this.#inference, 'garbage-read', k, [t], [m, -1, value]);
    }
  }
}
