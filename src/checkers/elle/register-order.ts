/**
 * Derives the order of rw-register versions that every strict serial order must have.
 *
 * Version i of a key precedes version j as soon as any transaction in block i precedes one in block j. All writers and
 * readers of i then precede the writer of j (Biswas and Enea, 2019, extended with real time). This rule is applied
 * until it reaches a fixed point. Its conclusions hold in every serial order, so a contradiction proves that none
 * exists.
 */
import { IntList } from '../../base/int-list.ts';
import type { Inference } from './inference.ts';
import { type Mark, NEVER, type Precedence } from './precedence.ts';
import type { RegisterBlocks } from './register-blocks.ts';
import { sortIndices } from './sort-indices.ts';

export class RegisterOrder {
  readonly #inference: Inference;
  readonly #graph: Precedence;
  readonly #blocks: RegisterBlocks;
  /**
   * For each index in `versions`, the latest end among the key's versions up to it, and the earliest start among those
   * from it on.
   */
  readonly #latestEnd: Int32Array;
  readonly #earliestStart: Int32Array;
  /** Scratch space for sorting one key: the start of each block, its version, and the sorted indices. */
  readonly #first: Int32Array;
  readonly #unsorted: Int32Array;
  readonly #byFirst: Int32Array;
  /** The worklists of versions and transactions that still need propagation. */
  readonly #versions = new IntList(1024);
  readonly #isWaiting: Uint8Array;
  readonly #sources = new IntList(1024);
  readonly #isSource: Uint8Array;
  /**
   * The version of each key that the current transaction wrote. An entry is valid only if `#writtenBy` names that
   * transaction.
   */
  readonly #written: Int32Array;
  readonly #writtenBy: Int32Array;
  readonly #reached = new IntList();
  /** Whether each version may have a sibling whose relative order does not follow from the bounds. */
  readonly #isOpen: Uint8Array;
  #choosing = false;
  readonly #always: boolean;
  #thorough: boolean;

  /** If `thorough` is set, the rule is applied to a fixed point. Otherwise only direct contradictions are detected. */
  constructor(inference: Inference, graph: Precedence, blocks: RegisterBlocks, thorough: boolean) {
    const { f, n, keyNames } = inference.txns;
    this.#inference = inference;
    this.#graph = graph;
    this.#blocks = blocks;
    this.#thorough = this.#always = thorough;
    this.#latestEnd = new Int32Array(blocks.versions.length);
    this.#earliestStart = new Int32Array(blocks.versions.length);
    this.#first = new Int32Array(blocks.versions.length);
    this.#unsorted = new Int32Array(blocks.versions.length);
    this.#byFirst = new Int32Array(blocks.versions.length);
    this.#isWaiting = new Uint8Array(f.length);
    this.#isSource = new Uint8Array(n);
    this.#isOpen = new Uint8Array(f.length);
    this.#written = new Int32Array(keyNames.length);
    this.#writtenBy = new Int32Array(keyNames.length).fill(-1);
  }

  /** Propagates the initial constraints. Returns false on a contradiction, which means that no serial order exists. */
  begin(): boolean {
    const { versions } = this.#blocks;
    if (!this.#thorough) return this.#propagate();
    for (let k = 0; k < this.#inference.txns.keyNames.length; k++) this.#arrange(k);
    for (let p = versions.length - 1; p >= 0; p--) this.#enqueueVersion(versions[p] as number);
    for (let t = this.#inference.txns.n - 1; t >= 0; t--) this.#enqueueTxn(t);
    return this.#propagate();
  }

  /** Sorts the versions of every key by start time. Changes can be undone from this point on. */
  arrange(): void {
    this.#choosing = true;
    for (let k = 0; k < this.#inference.txns.keyNames.length; k++) this.#arrange(k);
  }

  /**
   * Fully propagates the constraints on these versions, last one first, and stays thorough until `stopPropagating`.
   * Returns false on a contradiction.
   */
  propagateFully(versions: Int32Array): boolean {
    this.#thorough = true;
    for (const version of versions) {
      this.#enqueueVersion(version);
      this.#enqueueTxn(this.#blocks.writer(version));
    }
    return this.#propagate();
  }

  stopPropagating(): void {
    this.#thorough = this.#always;
  }

  /** Tries to order one version before another. Returns a checkpoint for `undo`, or undefined on a contradiction. */
  attempt(before: number, after: number): Mark | undefined {
    const mark = this.#graph.mark();
    this.#order(before, after);
    if (this.#propagate()) return mark;
    this.undo(mark);
    return undefined;
  }

  /** Returns whether nothing has changed since the checkpoint. */
  isUnchangedSince(mark: Mark): boolean {
    return this.#graph.mark() === mark;
  }

  undo(mark: Mark): void {
    this.#graph.undo(mark);
    for (let i = 0; i < this.#versions.n; i++) this.#isWaiting[this.#versions.a[i] as number] = 0;
    for (let i = 0; i < this.#sources.n; i++) this.#isSource[this.#sources.a[i] as number] = 0;
    this.#versions.n = this.#sources.n = 0;
  }

  /** Sorts the versions of a key by the start of their blocks. */
  #arrange(k: number): void {
    const { versions, start, position } = this.#blocks;
    const [begin, end] = [start[k] as number, start[k + 1] as number];
    const [first, before, order] = [this.#first, this.#unsorted, this.#byFirst];
    for (let p = begin; p < end; p++) {
      before[p] = versions[p] as number;
      first[p] = this.#blocks.first(versions[p] as number);
    }
    sortIndices(order, first, begin, end);
    for (let p = begin; p < end; p++) {
      const version = before[order[p] as number] as number;
      versions[p] = version;
      position[version] = p;
      this.#updateLatestEnd(p, begin);
    }
    for (let p = end - 1; p >= begin; p--) this.#updateEarliestStart(p, end);
  }

  /** Swaps the version at index `p` with the next one. */
  swap(p: number): void {
    const { versions, position, start } = this.#blocks;
    const [a, b] = [versions[p] as number, versions[p + 1] as number];
    [versions[p], versions[p + 1]] = [b, a];
    [position[b], position[a]] = [p, p + 1];
    const k = this.#inference.txns.key[a] as number;
    this.#updateLatestEnd(p, start[k] as number);
    this.#updateEarliestStart(p + 1, start[k + 1] as number);
  }

  #updateLatestEnd(p: number, begin: number): void {
    const before = p === begin ? -1 : (this.#latestEnd[p - 1] as number);
    this.#latestEnd[p] = Math.max(before, this.#blocks.over(this.#blocks.versions[p] as number));
  }

  #updateEarliestStart(p: number, end: number): void {
    const after = p + 1 === end ? NEVER : (this.#earliestStart[p + 1] as number);
    this.#earliestStart[p] = Math.min(
      after,
      this.#blocks.earliestStart(this.#blocks.versions[p] as number),
    );
  }

  #enqueueVersion(version: number): void {
    if (this.#isWaiting[version] === 1) return;
    this.#isWaiting[version] = 1;
    this.#versions.push(version);
  }

  #enqueueTxn(t: number): void {
    if (this.#isSource[t] === 1) return;
    this.#isSource[t] = 1;
    this.#sources.push(t);
  }

  /** Propagates all pending changes. Returns false on a contradiction. */
  #propagate(): boolean {
    const graph = this.#graph;
    const { moved, fresh } = graph;
    while (!graph.contradicted) {
      if (fresh.n > 0) this.#onEdgeAdded(fresh.a[--fresh.n] as number);
      else if (!this.#thorough) {
        moved.n = 0;
        return true;
      } else if (moved.n > 0) this.#onBoundsChanged(moved.a[--moved.n] as number);
      else if (this.#versions.n > 0) {
        const version = this.#versions.a[--this.#versions.n] as number;
        this.#isWaiting[version] = 0;
        this.#byTime(version);
      } else if (this.#sources.n > 0) {
        const t = this.#sources.a[--this.#sources.n] as number;
        this.#isSource[t] = 0;
        this.#byEdges(t);
      } else return true;
    }
    return false;
  }

  /** Handles a node whose bounds changed. */
  #onBoundsChanged(t: number): void {
    const { first, end, n } = this.#inference.txns;
    if (t >= n) return;
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      const version = this.#blocks.versionOf[m] as number;
      if (version >= 0) this.#enqueueVersion(version);
    }
  }

  /** Handles a new edge. */
  #onEdgeAdded(e: number): void {
    const [source, target] = [this.#graph.sourceOf(e), this.#graph.targetOf(e)];
    const { early, late } = this.#graph;
    // Bounds propagate along edges, so all nodes on a cycle have the same bounds.
    const mayClose = early[source] === early[target] && late[source] === late[target];
    if (!this.#thorough && !mayClose) return;
    const before = this.#graph.ancestors(source, target);
    for (let i = 0; this.#thorough && i < before.n; i++)
      if ((before.a[i] as number) < this.#isSource.length) this.#enqueueTxn(before.a[i] as number);
  }

  /** Orders this version relative to the key's other versions, as far as their bounds require. */
  #byTime(version: number): void {
    const { versions, start, position } = this.#blocks;
    const k = this.#inference.txns.key[version] as number;
    const p = position[version] as number;
    const begins = this.#blocks.earliestStart(version);
    // While choices can be undone, a version may become unordered again.
    if (!this.#choosing) this.#isOpen[version] = 0;
    for (let q = p - 1; q >= (start[k] as number) && (this.#latestEnd[q] as number) >= begins; q--)
      this.#compare(versions[q] as number, version);
    const over = this.#blocks.over(version);
    for (
      let q = p + 1;
      q < (start[k + 1] as number) && (this.#earliestStart[q] as number) <= over;
      q++
    )
      this.#compare(version, versions[q] as number);
  }

  #compare(a: number, b: number): void {
    const blocks = this.#blocks;
    const isBefore = blocks.first(a) < blocks.last(b);
    const isAfter = blocks.first(b) < blocks.last(a);
    if (isBefore) this.#order(a, b);
    if (isAfter) this.#order(b, a);
    if (!isBefore && !isAfter) this.#isOpen[a] = this.#isOpen[b] = 1;
  }

  /** Orders a transaction's versions before those that are reachable from it through edges. */
  #byEdges(t: number): void {
    if (!this.#writes(t)) return;
    const { key, first, end, n } = this.#inference.txns;
    const after = this.#graph.after(t);
    // Copy the result, because the following steps query the graph again.
    this.#reached.n = 0;
    for (let i = 1; i < after.n; i++) this.#reached.push(after.a[i] as number);
    for (let i = 0; i < this.#reached.n; i++) {
      const y = this.#reached.a[i] as number;
      if (y >= n) continue;
      for (let m = first[y] as number; m < (end[y] as number); m++) {
        const k = key[m] as number;
        const version = this.#blocks.versionOf[m] as number;
        if (version >= 0 && this.#writtenBy[k] === t && this.#written[k] !== version)
          this.#order(this.#written[k] as number, version);
      }
    }
  }

  /** Records the versions that the transaction wrote whose order is still open, and returns whether there are any. */
  #writes(t: number): boolean {
    const { key, first, end } = this.#inference.txns;
    let any = false;
    for (let m = first[t] as number; m < (end[t] as number); m++) {
      if (this.#blocks.versionOf[m] !== m || this.#isOpen[m] === 0) continue;
      any = true;
      this.#written[key[m] as number] = m;
      this.#writtenBy[key[m] as number] = t;
    }
    return any;
  }

  /** Orders one block before another, so that all transactions in the first precede the writer of the second. */
  #order(before: number, after: number): void {
    const { readers, firstReader } = this.#blocks;
    const writer = this.#blocks.writer(after);
    let any = false;
    for (let i = firstReader[before] as number; i < (firstReader[before + 1] as number); i++) {
      if (readers[i] === writer) continue;
      any = true;
      this.#graph.add(readers[i] as number, writer);
    }
    if (!any) this.#graph.add(this.#blocks.writer(before), writer);
  }
}
