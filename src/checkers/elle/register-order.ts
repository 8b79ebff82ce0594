/**
 * Checks the graph's topological order for overlapping blocks, where a block is a version of a key together with its
 * readers. If no two blocks of a key overlap, the order is a valid commit order. Only adjacent blocks are compared, and
 * a pair is compared again only after one of its nodes has moved.
 */
import { indices, sortByKey } from '../../base/sort-indices.ts';
import { IntList } from '../../base/int-list.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { RW, WW } from './edges.ts';
import type { Inference } from './inference.ts';
import type { LevelGraph, WriteOrder } from './level-graph.ts';
import { type RegisterBlocks, indexBlocks } from './register-blocks.ts';

export class RegisterOrder {
  readonly graph: LevelGraph;
  readonly #txns: Txns;
  readonly #blocks: RegisterBlocks;
  /**
   * The versions, grouped by key. The versions of a key are sorted by commit position, except at the indices in
   * `#pending`.
   */
  readonly #slots: Int32Array;
  readonly #slotOf: Int32Array;
  /** A stack of the indices in `#slots` whose version must still be compared with the next version. */
  readonly #pending: IntList;
  readonly #isPending: Uint8Array;

  /** The graph must already be sorted topologically. */
  constructor(inference: Inference, graph: LevelGraph) {
    const { of, key, keyNames } = inference.txns;
    this.graph = graph;
    this.#txns = inference.txns;
    this.#blocks = indexBlocks(inference);
    const { versions } = this.#blocks;
    this.#slots = new Int32Array(versions.length);
    this.#slotOf = new Int32Array(key.length);
    this.#pending = new IntList(versions.length);
    this.#isPending = new Uint8Array(versions.length);
    const commits = new Int32Array(versions.length);
    const end = new Int32Array(keyNames.length);
    for (let i = 0; i < versions.length; i++) {
      commits[i] = graph.precedence.position[of[versions[i] as number] as number] as number;
      (end[key[versions[i] as number] as number] as number)++;
    }
    for (let k = 1; k < end.length; k++) (end[k] as number) += end[k - 1] as number;
    const byCommit = sortByKey(indices(versions.length), commits);
    // The earliest version ends up on top of the stack, so the search proceeds from the start of the history.
    for (let i = versions.length - 1; i >= 0; i--) {
      const version = versions[byCommit[i] as number] as number;
      const slot = --(end[key[version] as number] as number);
      this.#place(version, slot);
      this.#schedule(slot);
    }
  }

  /**
   * Returns two versions of a key that overlap with each other or with each other's readers, in their more likely
   * order. Returns undefined if there are none.
   */
  findOverlap(): WriteOrder | undefined {
    const { of, key } = this.#txns;
    const { position, moved } = this.graph.precedence;
    const slots = this.#slots;
    const pending = this.#pending;
    while (moved.length > 0) this.#scheduleNode(moved.items[--moved.length] as number);
    while (pending.length > 0) {
      const slot = pending.items[pending.length - 1] as number;
      const a = slots[slot] as number;
      const b = slot + 1 < slots.length ? (slots[slot + 1] as number) : -1;
      if (b >= 0 && key[a] === key[b]) {
        if ((position[of[b] as number] as number) < (position[of[a] as number] as number)) {
          this.#swap(slot);
          continue;
        }
        if (this.#overlap(a, b) >= 0) return this.#isLikelyBefore(a, b) ? [a, b] : [b, a];
      }
      this.#isPending[slot] = 0;
      pending.length--;
    }
    return undefined;
  }

  /**
   * Adds the edges that place the version `earlier` and its readers before the version `later`. If one of the edges
   * closes a cycle, returns that cycle.
   */
  order(earlier: number, later: number): readonly number[] | undefined {
    const { graph } = this;
    const { firstReader, readers } = this.#blocks;
    const writer = this.#txns.of[later] as number;
    graph.assumeForNextEdge(earlier, later);
    let cycle = graph.precedence.add(
      this.#txns.of[earlier] as number,
      graph.writeOffset + writer,
      WW,
    );
    const end = firstReader[earlier + 1] as number;
    for (let i = firstReader[earlier] as number; i < end && cycle === undefined; i++) {
      if (readers[i] === writer) continue;
      graph.assumeForNextEdge(earlier, later);
      cycle = graph.precedence.add(graph.startOffset + (readers[i] as number), writer, RW);
    }
    return cycle;
  }

  /**
   * Returns how far a node would have to move for version `a` and its readers to precede version `b`. The result is
   * negative if they already precede it.
   */
  #overlap(a: number, b: number): number {
    const { precedence, startOffset, writeOffset } = this.graph;
    const { position } = precedence;
    const { firstReader, readers } = this.#blocks;
    const writer = this.#txns.of[b] as number;
    let overlap =
      (position[this.#txns.of[a] as number] as number) - (position[writeOffset + writer] as number);
    for (
      let i = firstReader[a] as number;
      i < (firstReader[a + 1] as number);
      i++, precedence.steps++
    ) {
      const reader = readers[i] as number;
      if (reader === writer) continue;
      overlap = Math.max(
        overlap,
        (position[startOffset + reader] as number) - (position[writer] as number),
      );
    }
    return overlap;
  }

  /**
   * Guesses whether version `a` precedes version `b`. Most systems apply writes in real-time order even if their reads
   * are stale. For concurrent writes, it picks the order that moves nodes the shorter distance.
   */
  #isLikelyBefore(a: number, b: number): boolean {
    const { of } = this.#txns;
    if (this.graph.completedBefore(of[a] as number, of[b] as number)) return true;
    if (this.graph.completedBefore(of[b] as number, of[a] as number)) return false;
    return this.#overlap(a, b) <= this.#overlap(b, a);
  }

  #scheduleNode(node: number): void {
    const { first, end } = this.#txns;
    const t = this.graph.txnOf(node);
    if (t < 0) return;
    for (let m = first[t] as number; m < (end[t] as number); m++, this.graph.precedence.steps++) {
      const version = this.#blocks.versionOf[m] as number;
      if (version < 0) continue;
      this.#schedule(this.#slotOf[version] as number);
      if (version === m) this.#schedule((this.#slotOf[version] as number) - 1);
    }
  }

  #swap(slot: number): void {
    const a = this.#slots[slot] as number;
    const b = this.#slots[slot + 1] as number;
    this.#place(b, slot);
    this.#place(a, slot + 1);
    this.#schedule(slot + 1);
    this.#schedule(slot - 1);
    this.graph.precedence.steps++;
  }

  #place(version: number, slot: number): void {
    this.#slots[slot] = version;
    this.#slotOf[version] = slot;
  }

  #schedule(slot: number): void {
    if (slot < 0 || this.#isPending[slot] === 1) return;
    this.#isPending[slot] = 1;
    this.#pending.push(slot);
  }
}
