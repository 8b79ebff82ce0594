/**
 * Maps hashes to row numbers by linear probing. The index is split into shards that grow independently, so that growing
 * it never pauses a replica for longer than it takes to rehash one 32nd of the keys. More shards would not stay in
 * the processor's cache.
 */
import type { KeyView } from '../../base/key-view.ts';

export const NO_ROW = -1;

const SHARD_BITS = 5;
const INITIAL_SLOTS = 4;
const MAX_LOAD = 0.75;
/** A slot is a hash and its row number plus one, or two zeros. All empty shards share this one, which is never written. */
const EMPTY_SHARD = new Int32Array(2);

const SINK = new Int32Array(1);

/** Stores a number that was computed only to load its inputs into the cache, so that the compiler keeps the loads. */
export function keepLoads(result: number): void {
  SINK[0] = result;
}

export interface RowMatcher {
  hasKey(row: number, key: KeyView): boolean;
}

export class HashIndex {
  readonly #shards = Array<Int32Array>(1 << SHARD_BITS).fill(EMPTY_SHARD);
  readonly #counts = Array<number>(1 << SHARD_BITS).fill(0);

  /** Returns the row that has this hash and key, or `NO_ROW`. */
  find(hash: number, key: KeyView, rows: RowMatcher): number {
    const slots = this.#shards[shardOf(hash)] as Int32Array;
    const mask = slots.length - 2;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const row = (slots[at + 1] as number) - 1;
      if (row === NO_ROW || (slots[at] === hash && rows.hasKey(row, key))) return row;
    }
  }

  /**
   * Replaces each hash by the first row that has it, or by `NO_ROW`. The first loop only loads the slots. It has no
   * branch that depends on them, so the processor overlaps its cache misses.
   */
  guessRows(hashes: Int32Array, count: number): void {
    const shards = this.#shards;
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const hash = hashes[i] as number;
      const slots = shards[shardOf(hash)] as Int32Array;
      sum ^= slots[(hash << 1) & (slots.length - 2)] as number;
    }
    keepLoads(sum);
    for (let i = 0; i < count; i++) {
      const hash = hashes[i] as number;
      const slots = shards[shardOf(hash)] as Int32Array;
      const mask = slots.length - 2;
      let at = (hash << 1) & mask;
      while (slots[at] !== hash && slots[at + 1] !== 0) at = (at + 2) & mask;
      hashes[i] = (slots[at + 1] as number) - 1;
    }
  }

  add(hash: number, row: number): void {
    const shard = shardOf(hash);
    let slots = this.#shards[shard] as Int32Array;
    const count = ++(this.#counts[shard] as number);
    if (2 * count > MAX_LOAD * slots.length) slots = this.#shards[shard] = grow(slots);
    insert(slots, hash, row + 1);
  }

  /** Removes a row that is in the index. Later slots move back into the gap, so that no tombstones accumulate. */
  remove(hash: number, row: number): void {
    const shard = shardOf(hash);
    const slots = this.#shards[shard] as Int32Array;
    const mask = slots.length - 2;
    let gap = (hash << 1) & mask;
    while (slots[gap + 1] !== row + 1) gap = (gap + 2) & mask;
    for (let at = (gap + 2) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
      const displacement = (at - ((slots[at] as number) << 1)) & mask;
      if (displacement < ((at - gap) & mask)) continue;
      slots.copyWithin(gap, at, at + 2);
      gap = at;
    }
    slots.fill(0, gap, gap + 2);
    (this.#counts[shard] as number)--;
  }
}

function shardOf(hash: number): number {
  return hash >>> (32 - SHARD_BITS);
}

function insert(slots: Int32Array, hash: number, entry: number): void {
  const mask = slots.length - 2;
  let at = (hash << 1) & mask;
  while (slots[at + 1] !== 0) at = (at + 2) & mask;
  slots[at] = hash;
  slots[at + 1] = entry;
}

function grow(slots: Int32Array): Int32Array {
  const larger = new Int32Array(2 * Math.max(INITIAL_SLOTS, slots.length));
  for (let at = 0; at < slots.length; at += 2)
    if (slots[at + 1] !== 0) insert(larger, slots[at] as number, slots[at + 1] as number);
  return larger;
}
