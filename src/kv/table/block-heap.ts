/**
 * Stores the keys and values that do not fit in their row. Blocks are cut from shared pages in size classes, and a freed
 * block is reused for the next one of its class. Pages are never returned, so memory stays at its peak for each class.
 */
import { toDataView } from '../../base/memory.ts';

/** The size of the largest block. */
export const MAX_BLOCK_BYTES = 4096;

/** A block's address is its page number and its offset in these units, which together span 64 GiB. */
const UNIT_BITS = 4;
const OFFSET_BITS = 16;
const MAX_PAGE_BYTES = 1 << (UNIT_BITS + OFFSET_BITS);
const MAX_PAGES = 2 ** (32 - OFFSET_BITS) - 1;
const NO_BLOCK = -1;

export class BlockHeap {
  /** The total size of the blocks that have been freed and not reused. */
  freeBytes = 0;
  readonly #pages: Uint8Array[] = [];
  readonly #views: DataView[] = [];
  /** The number of bytes that have been cut from the last page. */
  #usedBytes = 0;
  /** The first free block of each size. A free block holds the address of the next one. */
  readonly #freeBlocks = new Map<number, number>();

  /** The number of bytes in all pages. */
  get bytes(): number {
    return this.#pages.reduce((sum, { length }) => sum + length, 0);
  }

  get isEmpty(): boolean {
    return this.#pages.length === 0;
  }

  /** Returns the address of a block of at least `length` bytes, as a signed 32-bit integer. */
  allocate(length: number): number {
    const size = blockSize(length);
    const address = this.#freeBlocks.get(size) ?? NO_BLOCK;
    if (address === NO_BLOCK) return this.#cut(size);
    this.freeBytes -= size;
    this.#freeBlocks.set(size, this.view(address).getInt32(blockOffset(address), true));
    return address;
  }

  /** Frees a block that was allocated for `length` bytes. */
  free(address: number, length: number): void {
    const size = blockSize(length);
    this.view(address).setInt32(blockOffset(address), this.#freeBlocks.get(size) ?? NO_BLOCK, true);
    this.#freeBlocks.set(size, address);
    this.freeBytes += size;
  }

  page(address: number): Uint8Array {
    return this.#pages[address >>> OFFSET_BITS] as Uint8Array;
  }

  view(address: number): DataView {
    return this.#views[address >>> OFFSET_BITS] as DataView;
  }

  #cut(size: number): number {
    const lastPageBytes = this.#pages.at(-1)?.length ?? 0;
    if (this.#usedBytes + size > lastPageBytes) {
      if (this.#pages.length === MAX_PAGES) throw new RangeError('the key table exceeds 64 GiB');
      // Pages start small, because the simulator and the explorer create many tables with a few keys.
      const page = new Uint8Array(Math.min(MAX_PAGE_BYTES, 2 * Math.max(size, lastPageBytes)));
      this.#pages.push(page);
      this.#views.push(toDataView(page));
      this.#usedBytes = 0;
    }
    const offset = this.#usedBytes;
    this.#usedBytes += size;
    return ((this.#pages.length - 1) << OFFSET_BITS) | (offset >>> UNIT_BITS);
  }
}

/** Returns the offset of a block in its page. */
export function blockOffset(address: number): number {
  return (address & ((1 << OFFSET_BITS) - 1)) << UNIT_BITS;
}

/** Rounds a length up to its size class. There are four classes per power of two, so at most a fifth is padding. */
function blockSize(length: number): number {
  const step = 1 << Math.max(UNIT_BITS, 29 - Math.clz32(length - 1));
  return (length + step - 1) & -step;
}
