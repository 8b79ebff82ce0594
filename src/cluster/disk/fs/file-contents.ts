/** The contents of a file, with the undo information that restores its durable state. */
import type { Random } from '../../../base/random.ts';
import type { BackingFile, BackingStore } from './backing-store.ts';

export const PAGE = 4096;

export class FileContents {
  readonly #store: BackingStore;
  readonly #file: BackingFile;
  #size: number;
  /** Bytes beyond this size were appended since the last sync, and need no undo information. */
  #durableSize: number;
  /** The durable contents of each overwritten page by offset, with zeros beyond the durable size. */
  readonly #undo = new Map<number, Buffer>();
  /** The overwritten pages that are in the device's cache, because they were written with `O_DIRECT`. */
  readonly #inDeviceCache = new Set<number>();

  constructor(store: BackingStore, file: BackingFile, size: number) {
    this.#store = store;
    this.#file = file;
    this.#size = this.#durableSize = size;
  }

  get size(): number {
    return this.#size;
  }

  get undoBytes(): number {
    return this.#undo.size * PAGE;
  }

  read(offset: number, length: number): Buffer {
    return this.#store.read(this.#file, offset, Math.max(0, Math.min(length, this.#size - offset)));
  }

  write(offset: number, bytes: Buffer, isDirect = false): void {
    const overwrittenEnd = Math.min(offset + bytes.length, this.#durableSize);
    if (offset < overwrittenEnd)
      for (let page = startOfPage(offset); page < overwrittenEnd; page += PAGE) {
        if (isDirect) this.#inDeviceCache.add(page);
        if (this.#undo.has(page)) continue;
        this.#undo.set(page, this.#store.read(this.#file, page, PAGE));
        this.#clearUndoTail(page);
      }
    this.#store.write(this.#file, offset, bytes);
    this.#size = Math.max(this.#size, offset + bytes.length);
  }

  /** Changes the size. Like other metadata, the change is durable at once. */
  truncate(size: number): void {
    if (size > this.#size) {
      this.#persistAppended(this.#size);
      this.#durableSize = size;
    } else {
      this.#store.truncate(this.#file, size);
      this.#durableSize = Math.min(this.#durableSize, size);
      for (const page of this.#undo.keys())
        if (page >= this.#durableSize) this.#undo.delete(page);
        else this.#clearUndoTail(page);
    }
    this.#size = size;
  }

  /** Appended data stays volatile, because the new size is in the journal and not in the device's cache. */
  flushDeviceCache(): void {
    for (const page of this.#inDeviceCache) this.#undo.delete(page);
    this.#inDeviceCache.clear();
  }

  sync(): void {
    this.#inDeviceCache.clear();
    this.#undo.clear();
    this.#durableSize = this.#size;
  }

  /** Discards the unsynced data, or a random part of it if `tear` is given, and returns the number of bytes lost. */
  revert(tear?: Random): number {
    if (tear !== undefined) {
      // As on ext4, the size on disk advances one page at a time.
      const first = startOfPage(this.#durableSize);
      const end = first + tear.between(0, Math.ceil((this.#size - first) / PAGE)) * PAGE;
      this.#persistAppended(Math.min(end, this.#size));
    }
    let lost = this.#size - this.#durableSize;
    for (const [page, old] of this.#undo) {
      if (tear?.chance(1, 2)) continue;
      const current = this.read(page, Math.min(PAGE, this.#durableSize - page));
      lost += countDifferences(current, old);
      this.#store.write(this.#file, page, old.subarray(0, current.length));
    }
    this.truncate(this.#durableSize);
    this.sync();
    return lost;
  }

  remove(): void {
    this.#store.remove(this.#file);
  }

  /** Makes the appended data up to `end` durable. A page is written as a whole, including its overwritten part. */
  #persistAppended(end: number): void {
    if (end <= this.#durableSize) return;
    this.#undo.delete(startOfPage(this.#durableSize));
    this.#durableSize = end;
  }

  #clearUndoTail(page: number): void {
    if (page + PAGE > this.#durableSize) this.#undo.get(page)?.fill(0, this.#durableSize - page);
  }
}

function startOfPage(offset: number): number {
  return offset - (offset % PAGE);
}

/** Counts the bytes of `a` that differ from those of `b`. */
export function countDifferences(a: Buffer, b: Buffer): number {
  let count = 0;
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) count += 1;
  return count;
}
