/** Records which blocks of a file are allocated, because a full disk can still write to those. Offsets are in bytes. */

/** The size of a page, and of a block. */
export const PAGE = 4096;

export class AllocatedBlocks {
  /** The extents are in order, and do not touch each other. */
  #extents: (readonly [start: number, end: number])[] = [];

  /** Allocates every block that contains a byte of the range. */
  add(offset: number, length: number): void {
    if (this.countWritable(offset, length) === length) return;
    const start = startOfPage(offset);
    const end = startOfPage(offset + length + PAGE - 1);
    const first = this.#extents.findLastIndex(([, to]) => to < start) + 1;
    const touched = this.#extents.slice(first).filter(([from]) => from <= end);
    const from = Math.min(start, touched[0]?.[0] ?? start);
    this.#extents.splice(first, touched.length, [from, Math.max(end, touched.at(-1)?.[1] ?? end)]);
  }

  /** Frees the blocks that lie entirely beyond `size`. */
  truncate(size: number): void {
    const end = startOfPage(size + PAGE - 1);
    this.#extents = this.#extents
      .filter(([from]) => from < end)
      .map(([from, to]) => [from, Math.min(to, end)]);
  }

  /** Returns the length of the part of the range that precedes its first unallocated block. */
  countWritable(offset: number, length: number): number {
    const [, end = 0] = this.#extents.findLast(([from]) => from <= offset) ?? [];
    return Math.max(0, Math.min(length, end - offset));
  }

  /** Yields the offset of each allocated block that contains a byte of the range. */
  *list(start: number, end: number): Generator<number> {
    if (start >= end) return;
    for (const [from, to] of this.#extents)
      for (let page = Math.max(from, startOfPage(start)); page < Math.min(to, end); page += PAGE)
        yield page;
  }
}

export function startOfPage(offset: number): number {
  return offset - (offset % PAGE);
}
