/** The contents of a file, with the undo information that restores its durable state. */
import type { Random } from '../../../base/random.ts';
import { AllocatedBlocks, PAGE, startOfPage } from './allocated-blocks.ts';
import type { BackingFile, BackingStore } from './backing-store.ts';

const ZEROS = Buffer.alloc(PAGE);

export class FileContents {
  readonly blocks = new AllocatedBlocks();
  readonly #store: BackingStore;
  readonly #file: BackingFile;
  #size: number;
  /** Bytes beyond this size were appended since the last sync, and need no undo information. */
  #durableSize: number;
  /** The durable contents of each overwritten page by offset, with zeros beyond the durable size. */
  readonly #undo = new Map<number, Buffer>();
  /** The overwritten pages that are in the device's cache, because they were written with `O_DIRECT`. */
  readonly #inDeviceCache = new Set<number>();
  /** The durable contents of each page that a failed sync has marked clean, so that no later sync writes it. */
  readonly #failed = new Map<number, Buffer>();

  constructor(store: BackingStore, file: BackingFile, size: number) {
    this.#store = store;
    this.#file = file;
    this.#size = this.#durableSize = size;
    this.blocks.add(0, size);
  }

  get size(): number {
    return this.#size;
  }

  get undoBytes(): number {
    return this.#undo.size * PAGE;
  }

  get failedPages(): number {
    return this.#failed.size;
  }

  read(offset: number, length: number): Buffer {
    return this.#store.read(this.#file, offset, Math.max(0, Math.min(length, this.#size - offset)));
  }

  write(offset: number, bytes: Buffer, isDirect = false): void {
    this.blocks.add(offset, bytes.length);
    if (this.#failed.size > 0) this.#redirty(offset, offset + bytes.length);
    const overwrittenEnd = Math.min(offset + bytes.length, this.#durableSize);
    if (offset < overwrittenEnd)
      for (let page = startOfPage(offset); page < overwrittenEnd; page += PAGE) {
        if (isDirect) this.#inDeviceCache.add(page);
        this.#saveUndo(page);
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
      this.blocks.truncate(size);
      // A truncation within a page clears its tail, and so writes it again.
      for (const page of this.#failed.keys())
        if (size < this.#size && page + PAGE > size) this.#failed.delete(page);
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

  /** Marks the dirty pages clean without writing them. As on ext4, the size advances, so appended pages are zeros on disk. */
  failSync(): void {
    for (const page of this.blocks.list(this.#durableSize, this.#size))
      if (page < this.#durableSize) this.#saveUndo(page);
      else this.#failed.set(page, ZEROS);
    for (const [page, old] of this.#undo) this.#failed.set(page, old);
    this.sync();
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
    const unwritten = [...this.#undo].filter(() => !tear?.chance(1, 2));
    for (const [page, old] of [...this.#failed, ...unwritten]) {
      const current = this.read(page, Math.min(PAGE, this.#durableSize - page));
      lost += countDifferences(current, old);
      this.#store.write(this.#file, page, old.subarray(0, current.length));
    }
    this.#failed.clear();
    if (this.#size > this.#durableSize) this.truncate(this.#durableSize);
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

  /** A write makes a whole page dirty again, so the next sync also saves its other bytes. */
  #redirty(start: number, end: number): void {
    for (const page of this.blocks.list(start, end)) {
      const old = this.#failed.get(page);
      if (old !== undefined) this.#undo.set(page, old);
      this.#failed.delete(page);
    }
  }

  #saveUndo(page: number): void {
    if (this.#undo.has(page)) return;
    this.#undo.set(page, this.#failed.get(page) ?? this.#store.read(this.#file, page, PAGE));
    this.#clearUndoTail(page);
  }

  #clearUndoTail(page: number): void {
    if (page + PAGE > this.#durableSize) this.#undo.get(page)?.fill(0, this.#durableSize - page);
  }
}

/** Counts the bytes of `a` that differ from those of `b`. */
export function countDifferences(a: Buffer, b: Buffer): number {
  let count = 0;
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) count += 1;
  return count;
}
