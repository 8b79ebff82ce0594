/** A file system that keeps its metadata in memory and tracks which of its state is durable. */
import { constants } from 'node:fs';
import type { BackingFile, BackingStore } from './backing-store.ts';
import { type Entry, EntryLog } from './entry-log.ts';
import { FileContents } from './file-contents.ts';
import { currentTime, Inode, type Owner } from './inode.ts';

export const MAX_NAME_LENGTH = 255;
const MAX_FILE_SIZE = 2 ** 40;
const S_ISGID = 0o2000;

/** Beyond these limits, the oldest unsynced changes are considered written back. */
export interface WritebackLimits {
  readonly undoBytes: number;
  readonly entryChanges: number;
  readonly ageMs: number;
}

/** The age is Linux's default `vm.dirty_expire_centisecs`. */
export const DEFAULT_LIMITS: WritebackLimits = {
  undoBytes: 64 * 1024 * 1024,
  entryChanges: 10_000,
  ageMs: 30_000,
};

type ErrorCode = 'EEXIST' | 'EFBIG' | 'ENAMETOOLONG' | 'ENOENT' | 'ENOTEMPTY' | 'ESTALE';

/** An error that is returned to the calling process. */
export class FileSystemError extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode) {
    super(code);
    this.code = code;
  }
}

export class FileSystem {
  readonly store: BackingStore;
  readonly root: Inode;
  /** The number of bytes written since the last `flush`. */
  bytesWritten = 0;
  readonly #limits: WritebackLimits;
  readonly #now: () => number;
  readonly #inodes = new Map<number, Inode>();
  /** The files with unsynced data and the time of their first unsynced write, oldest first. */
  readonly #dirty = new Map<Inode, number>();
  /** The files whose unsynced data includes a write with `O_DIRECT`. */
  readonly #writtenDirectly = new Set<Inode>();
  readonly #log = new EntryLog(({ previous }) => {
    for (const [, , inode] of previous) if (inode !== undefined) this.release(inode, 1);
  });
  #undoBytes = 0;
  #lastId = 0;
  #suspended = false;

  constructor(store: BackingStore, limits = DEFAULT_LIMITS, now = (): number => performance.now()) {
    this.store = store;
    this.#limits = limits;
    this.#now = now;
    this.root = this.allocate(constants.S_IFDIR | 0o755, { uid: 0, gid: 0 });
    this.root.links = 1;
  }

  /** Creates an inode without a name. Ids are never reused. */
  allocate(mode: number, owner: Owner, file?: BackingFile, size = 0): Inode {
    const id = ++this.#lastId;
    const contents = new FileContents(this.store, file ?? this.store.allocate(id), size);
    const inode = new Inode(id, mode, owner, contents);
    this.#inodes.set(id, inode);
    return inode;
  }

  inode(id: number): Inode {
    return this.findInode(id) ?? fail('ESTALE');
  }

  findInode(id: number): Inode | undefined {
    return this.#inodes.get(id);
  }

  /** Drops references to an inode, and frees it if it has neither references nor links left. */
  release(inode: Inode, references: number): void {
    inode.references -= references;
    if (inode.references > 0 || inode.links > 0 || !this.#inodes.delete(inode.id)) return;
    this.#syncContents(inode);
    inode.contents.remove();
  }

  lookup(parent: Inode, name: string): Inode {
    if (name.length > MAX_NAME_LENGTH) fail('ENAMETOOLONG');
    return parent.entries.get(name) ?? fail('ENOENT');
  }

  create(parent: Inode, name: string, mode: number, owner: Owner): Inode {
    checkVacant(parent, name);
    const inode = this.createUnnamed(parent, mode, owner);
    this.#change([[parent, name, inode]]);
    return inode;
  }

  /** Creates a file as `O_TMPFILE` does. Its location only serves to name its disk operations. */
  createUnnamed(parent: Inode, mode: number, { uid, gid }: Owner): Inode {
    const inheritedBit = parent.mode & S_ISGID;
    const inode = this.allocate(mode, { uid, gid: inheritedBit ? parent.gid : gid });
    if (inode.isDirectory) inode.mode |= inheritedBit;
    inode.location = { directory: parent, name: 'O_TMPFILE' };
    return inode;
  }

  link(parent: Inode, name: string, inode: Inode): void {
    checkVacant(parent, name);
    this.#change([[parent, name, inode]]);
  }

  remove(parent: Inode, name: string): void {
    this.#change([[parent, name, undefined]], this.lookup(parent, name));
  }

  rename(parent: Inode, name: string, newParent: Inode, newName: string): void {
    const inode = this.lookup(parent, name);
    const replaced = newParent.entries.get(newName);
    if (inode === replaced) return;
    const source: Entry = [parent, name, undefined];
    this.#change([source, [newParent, newName, inode]], replaced);
    // With `auto_da_alloc`, ext4 writes a file's data before the rename with which it replaces another.
    if (replaced !== undefined) this.#syncContents(inode);
  }

  write(inode: Inode, offset: number, bytes: Buffer, { isDirect = false } = {}): void {
    if (offset + bytes.length > MAX_FILE_SIZE) fail('EFBIG');
    this.writeBackExpired();
    if (!this.#dirty.has(inode)) this.#dirty.set(inode, this.#now());
    if (isDirect) this.#writtenDirectly.add(inode);
    this.#modify(inode, (contents) => contents.write(offset, bytes, isDirect));
    this.bytesWritten += bytes.length;
    inode.touch();
    for (const oldest of this.#dirty.keys()) {
      if (this.#undoBytes <= this.#limits.undoBytes) break;
      if (oldest.contents.undoBytes > 0) this.#syncContents(oldest);
    }
  }

  truncate(inode: Inode, size: number): void {
    if (size > MAX_FILE_SIZE) fail('EFBIG');
    this.#modify(inode, (contents) => contents.truncate(size));
    inode.touch();
    if (size === 0) inode.truncated = true;
  }

  /** Allocates blocks, as `fallocate` does. */
  reserve(inode: Inode, offset: number, length: number, keepsSize: boolean): void {
    if (!keepsSize && offset + length > inode.size) this.truncate(inode, offset + length);
    inode.contents.blocks.add(offset, length);
  }

  /** With `auto_da_alloc`, ext4 writes a file that was truncated and rewritten when it is closed. */
  close(inode: Inode): void {
    // The kernel reports a close asynchronously, so an earlier one may arrive between the truncation and the writes.
    if (!inode.truncated || inode.size === 0) return;
    inode.truncated = false;
    this.#syncContents(inode);
  }

  sync(inode: Inode): void {
    if (inode.isDirectory) this.#log.commitDirectory(inode);
    else this.#syncContents(inode);
    // A direct write is already in the device's cache, which ext4 and XFS flush as a whole.
    for (const file of this.#writtenDirectly)
      this.#modify(file, (contents) => contents.flushDeviceCache());
    this.#writtenDirectly.clear();
  }

  /** Linux marks pages clean even if their writeback has failed. Direct writes have no such pages. */
  failSync(inode: Inode): void {
    if (!this.#writtenDirectly.has(inode) && this.#dirty.delete(inode))
      this.#modify(inode, (contents) => contents.failSync());
  }

  flush(): void {
    this.bytesWritten = 0;
    this.syncAll();
  }

  syncAll(): void {
    for (const inode of this.#dirty.keys()) this.#syncContents(inode);
    this.#log.commitWhile(() => true);
  }

  /** Stops or resumes the writeback of old changes, which a disk that cannot sync does not perform. */
  suspendWriteback(suspended: boolean): void {
    this.writeBackExpired();
    this.#suspended = suspended;
  }

  /** Writes back the changes that are too old. No timer is needed if this precedes each change and each power loss. */
  writeBackExpired(): void {
    if (this.#suspended) return;
    const deadline = this.#now() - this.#limits.ageMs;
    for (const [inode, time] of this.#dirty) {
      if (time > deadline) break;
      this.#syncContents(inode);
    }
    this.#log.commitWhile(({ time }) => time <= deadline);
  }

  /** Reverts the unsynced changes to directories and returns their number. */
  revertEntries(): number {
    const { changes } = this.#log;
    const displaced = changes
      .toReversed()
      .flatMap(({ previous }) => previous.map((entry) => setEntry(entry)[2]));
    for (const inode of displaced) this.#collect(inode);
    const count = changes.length;
    this.#log.commitWhile(() => true);
    return count;
  }

  /** Applies `revert` to the contents of a file that has unsynced data, and returns the number of bytes lost. */
  revertContents(inode: Inode, revert: (contents: FileContents) => number): number {
    const isVolatile = this.#dirty.delete(inode) || inode.contents.failedPages > 0;
    const lost = isVolatile ? this.#modify(inode, revert) : 0;
    if (lost > 0) inode.reverted = true;
    inode.truncated = false;
    this.#writtenDirectly.delete(inode);
    return lost;
  }

  /** Frees an inode that has lost its last name, and everything below it. */
  #collect(inode: Inode | undefined): void {
    if (inode === undefined || inode.links > 0) return;
    for (const name of inode.entries.keys()) this.#collect(setEntry([inode, name, undefined])[2]);
    this.release(inode, 0);
  }

  #change(entries: readonly Entry[], removed?: Inode): void {
    if (removed !== undefined && removed.entries.size > 0) fail('ENOTEMPTY');
    this.writeBackExpired();
    const previous = entries.map(setEntry);
    for (const [, , inode] of previous) if (inode !== undefined) inode.references += 1;
    const directories = new Set(entries.map(([directory]) => directory));
    if (removed?.isDirectory) directories.add(removed);
    this.#log.append({ time: this.#now(), previous, directories });
    this.#log.commitWhile(() => this.#log.changes.length > this.#limits.entryChanges);
  }

  #syncContents(inode: Inode): void {
    this.#writtenDirectly.delete(inode);
    if (this.#dirty.delete(inode)) this.#modify(inode, (contents) => contents.sync());
  }

  #modify<T>({ contents }: Inode, change: (contents: FileContents) => T): T {
    const before = contents.undoBytes;
    const result = change(contents);
    this.#undoBytes += contents.undoBytes - before;
    return result;
  }
}

/** Sets or removes an entry, and returns the previous one. */
function setEntry([directory, name, inode]: Entry): Entry {
  const previous = directory.entries.get(name);
  if (previous !== undefined) previous.links -= 1;
  if (inode === undefined) directory.entries.delete(name);
  else {
    directory.entries.set(name, inode);
    inode.location = { directory, name };
    inode.links += 1;
    inode.ctime = currentTime();
  }
  directory.touch();
  return [directory, name, previous];
}

function checkVacant(parent: Inode, name: string): void {
  if (parent.links === 0) fail('ENOENT');
  if (parent.entries.has(name)) fail('EEXIST');
}

function fail(code: ErrorCode): never {
  throw new FileSystemError(code);
}
