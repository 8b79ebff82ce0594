/** A file, directory, symbolic link or special file. Its attributes are durable at once. */
import { constants } from 'node:fs';
import type { FileContents } from './file-contents.ts';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export class Inode {
  readonly id: number;
  readonly contents: FileContents;
  /** A directory's entries. Names and link targets are bytes, decoded as Latin-1. */
  readonly entries = new Map<string, Inode>();
  /** The extended attributes. */
  readonly attributes = new Map<string, Buffer>();
  /** The entry that was last made for it, which remains known after its removal. The root has none. */
  location: { readonly directory: Inode; readonly name: string } | undefined;
  target = '';
  mode: number;
  uid: number;
  gid: number;
  rdev = 0;
  atime = currentTime();
  mtime = this.atime;
  ctime = this.atime;
  links = 0;
  /** The references from the kernel and the entry log, which keep an unlinked inode alive. */
  references = 0;
  /** Whether the file was truncated to zero since it was last closed. */
  truncated = false;
  /** Whether a power loss has changed the contents, so that the kernel's pages may be stale. */
  reverted = false;

  constructor(id: number, mode: number, { uid, gid }: Owner, contents: FileContents) {
    this.id = id;
    this.mode = mode;
    this.uid = uid;
    this.gid = gid;
    this.contents = contents;
  }

  get size(): number {
    return this.target.length || this.contents.size;
  }

  get isDirectory(): boolean {
    return (this.mode & constants.S_IFMT) === constants.S_IFDIR;
  }

  touch(): void {
    this.mtime = this.ctime = currentTime();
  }
}

/** Yields everything below a directory, with its path. */
export function* walk(directory: Inode, prefix = ''): Generator<[path: string, inode: Inode]> {
  for (const [name, inode] of directory.entries) {
    const path = prefix + name;
    yield [path, inode];
    yield* walk(inode, `${path}/`);
  }
}

/** Returns the time in nanoseconds since the epoch. */
export function currentTime(): bigint {
  return BigInt(Date.now()) * 1_000_000n;
}
