/**
 * Interns the multisets of indeterminate operations that configurations have used. Operations of the same kind are
 * interchangeable, so a multiset is a vector of counts by kind. The vector is divided into pages, which multisets
 * share, so that extending one does not copy thousands of counts.
 */
import { IntList } from '../../../base/int-list.ts';

const PAGE_BITS = 6;
const PAGE_SIZE = 1 << PAGE_BITS;

/** Whether multisets are compared by content or only by size. Comparing by size drops more configurations. */
export type Comparison = 'exact' | 'size';

export class Multisets {
  /** The number of distinct kinds of indeterminate operations, which is the length of each vector of counts. */
  readonly kinds: number;
  comparison: Comparison;
  /** The number of pages of a multiset, and the number of counts in a page. */
  readonly #width: number;
  readonly #pageSize: number;
  /** For each page of each multiset, its offset in `#counts`. The page at offset 0 holds zeros. */
  #pages = new IntList();
  #counts = new IntList();
  #size: number[] = [0];
  #hash: number[] = [0];
  readonly #weight: Int32Array;
  #byHash = new Map<number, number[]>();
  #moves = new Map<number, number>();

  constructor(kinds: number, comparison: Comparison) {
    this.kinds = kinds;
    this.comparison = comparison;
    this.#width = Math.ceil(kinds / PAGE_SIZE);
    this.#pageSize = Math.min(kinds, PAGE_SIZE);
    this.#pages.grow(this.#width);
    this.#counts.grow(this.#pageSize);
    this.#weight = new Int32Array(kinds);
    // Choose hash weights whose small sums rarely collide. A collision only costs an extra comparison.
    for (let kindIndex = 0; kindIndex < kinds; kindIndex++)
      this.#weight[kindIndex] = Math.imul(
        Math.imul(kindIndex + 1, 0x9e3779b1) ^ ((kindIndex + 1) << 13),
        0x85ebca6b,
      );
    this.#byHash.set(0, [0]);
  }

  /** The number of stored multisets, including the empty one, which has ID 0. */
  get stored(): number {
    return this.#size.length;
  }

  get bytes(): number {
    return this.#pages.items.byteLength + this.#counts.items.byteLength + 80 * this.stored;
  }

  count(id: number, kind: number): number {
    const page = this.#pages.items[id * this.#width + (kind >> PAGE_BITS)] as number;
    return this.#counts.items[page + (kind & (PAGE_SIZE - 1))] as number;
  }

  size(id: number): number {
    return this.#size[id] as number;
  }

  /** Returns the multiset with one more operation of the given kind. */
  plus(id: number, kind: number): number {
    const transitionKey = id * this.kinds + kind;
    const cached = this.#moves.get(transitionKey);
    if (cached !== undefined) return cached;
    const hash = ((this.#hash[id] as number) + (this.#weight[kind] as number)) | 0;
    const resultId = this.#find(id, kind, hash) ?? this.#store(id, kind, hash);
    this.#moves.set(transitionKey, resultId);
    return resultId;
  }

  /**
   * Returns whether the multiset `x` is a subset of `y`, or only whether it is no larger if they are compared by size.
   */
  within(x: number, y: number): boolean {
    if (this.size(x) > this.size(y)) return false;
    if (this.comparison === 'size' || x === y) return true;
    return this.#isSubset(x, y);
  }

  #isSubset(x: number, y: number): boolean {
    const counts = this.#counts.items;
    for (let page = 0; page < this.#width; page++) {
      const a = this.#pages.items[x * this.#width + page] as number;
      const b = this.#pages.items[y * this.#width + page] as number;
      for (let i = 0; a !== b && i < this.#pageSize; i++)
        if ((counts[a + i] as number) > (counts[b + i] as number)) return false;
    }
    return true;
  }

  /** Discards every multiset except `ids`, and returns a map from their old IDs to their new ones. */
  keep(ids: Iterable<number>): ReadonlyMap<number, number> {
    const newIds = new Map<number, number>([[0, 0]]);
    const pages = this.#pages.items;
    const counts = this.#counts.items;
    const size = this.#size;
    const hash = this.#hash;
    const kept = [...new Set(ids)].filter((id) => id !== 0).toSorted((a, b) => a - b);
    const newOffsets = new Map<number, number>();
    this.#pages = new IntList();
    this.#counts = new IntList();
    const copyPages = (id: number): void => {
      for (const page of pages.subarray(id * this.#width, (id + 1) * this.#width))
        this.#pages.push(newOffsets.getOrInsertComputed(page, () => this.#copyPage(counts, page)));
    };
    copyPages(0);
    this.#size = [0];
    this.#hash = [0];
    this.#byHash = new Map([[0, [0]]]);
    this.#moves = new Map();
    for (const id of kept) {
      const newId = this.#size.length;
      copyPages(id);
      this.#register(size[id] as number, hash[id] as number);
      newIds.set(id, newId);
    }
    return newIds;
  }

  #find(id: number, kind: number, hash: number): number | undefined {
    return this.#byHash
      .get(hash)
      ?.find(
        (other) =>
          this.size(other) === this.size(id) + 1 &&
          this.count(other, kind) > this.count(id, kind) &&
          this.#isSubset(id, other),
      );
  }

  #store(id: number, kind: number, hash: number): number {
    const newId = this.#size.length;
    const start = this.#pages.grow(this.#width);
    const pages = this.#pages.items.copyWithin(start, id * this.#width, (id + 1) * this.#width);
    const at = start + (kind >> PAGE_BITS);
    const page = (pages[at] = this.#copyPage(this.#counts.items, pages[at] as number));
    (this.#counts.items[page + (kind & (PAGE_SIZE - 1))] as number)++;
    this.#register(this.size(id) + 1, hash);
    return newId;
  }

  /** Appends a copy of the page at an offset of `source`, and returns the offset of the copy. */
  #copyPage(source: Int32Array, offset: number): number {
    const copy = this.#counts.grow(this.#pageSize);
    for (let i = 0; i < this.#pageSize; i++)
      this.#counts.items[copy + i] = source[offset + i] as number;
    return copy;
  }

  #register(size: number, hash: number): void {
    const id = this.#size.push(size) - 1;
    this.#hash.push(hash);
    this.#byHash.getOrInsertComputed(hash, () => []).push(id);
  }
}
