/** Decodes and encodes the messages of FUSE 7.31, as defined in `linux/fuse.h`, on little-endian machines. */
import { writevSync } from 'node:fs';
import { PAGE } from '../fs/allocated-blocks.ts';
import type { Inode } from '../fs/inode.ts';

// prettier-ignore
export const OPCODE = {
  lookup: 1, forget: 2, getattr: 3, setattr: 4, readlink: 5, symlink: 6, mknod: 8, mkdir: 9, unlink: 10, rmdir: 11,
  rename: 12, link: 13, open: 14, read: 15, write: 16, statfs: 17, release: 18, fsync: 20, setxattr: 21, getxattr: 22,
  listxattr: 23, removexattr: 24, init: 26, opendir: 27, readdir: 28, releasedir: 29, fsyncdir: 30, create: 35,
  interrupt: 36, ioctl: 39, batchForget: 42, fallocate: 43, rename2: 45, tmpfile: 51,
} as const;

/** The bits with which `setattr` selects its fields. */
export const SET = { mode: 1, uid: 2, gid: 4, size: 8, atime: 16, mtime: 32, killSetId: 2048 };
/** The flag of a write with which the kernel writes back a mapped page. */
export const FUSE_WRITE_CACHE = 1;

/** How long the kernel may cache names and attributes. A power loss waits until they have expired. */
export const CACHE_TIMEOUT_MS = 100;

const MAX_WRITE_BYTES = 1024 * 1024;
export const MAX_REQUEST_BYTES = MAX_WRITE_BYTES + PAGE;
const HEADER_BYTES = 40;
const SECOND_NS = 1_000_000_000n;

/** A response is a payload or a positive errno. */
export type Response = Buffer | number;
export const OK: Response = 0;

/** A request from the kernel. Its `body` is valid only until the next request is read. */
export class FuseRequest {
  readonly opcode: number;
  readonly unique: bigint;
  readonly inodeId: number;
  readonly uid: number;
  readonly gid: number;
  /** The calling thread, or 0 if it is outside the server's PID namespace. */
  readonly pid: number;
  readonly body: Buffer;
  readonly #device: number;
  readonly #message: Buffer;

  constructor(device: number, message: Buffer) {
    this.#device = device;
    this.#message = message;
    this.opcode = message.readUInt32LE(4);
    this.unique = message.readBigUInt64LE(8);
    this.inodeId = message.readUIntLE(16, 6);
    this.uid = message.readUInt32LE(24);
    this.gid = message.readUInt32LE(28);
    this.pid = message.readUInt32LE(32);
    this.body = message.subarray(HEADER_BYTES);
  }

  /** Returns a request whose body stays valid. */
  copy(): FuseRequest {
    return new FuseRequest(this.#device, Buffer.from(this.#message));
  }

  u32(offset: number): number {
    return this.body.readUInt32LE(offset);
  }

  u64(offset: number): number {
    return this.u32(offset) + this.u32(offset + 4) * 2 ** 32;
  }

  /** Returns the nanoseconds of a time whose two parts are stored at the given offsets. */
  time(seconds: number, nanoseconds: number): bigint {
    return this.body.readBigInt64LE(seconds) * SECOND_NS + BigInt(this.u32(nanoseconds));
  }

  /** Returns the one or two names at an offset. Latin-1 preserves any sequence of bytes. */
  names(offset: number): [string, string] {
    return this.body.toString('latin1', offset).split('\0') as [string, string];
  }

  respond(response: Response): void {
    const failed = typeof response === 'number';
    const header = Buffer.allocUnsafe(16);
    header.writeUInt32LE(16 + (failed ? 0 : response.length), 0);
    header.writeInt32LE(failed ? -response : 0, 4);
    header.writeBigUInt64LE(this.unique, 8);
    try {
      writevSync(this.#device, failed ? [header] : [header, response]);
    } catch (error) {
      // The kernel reports ENOENT for a request that it has aborted.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}

/** Encodes a structure whose 64-bit fields precede its 32-bit fields. */
export function struct(wide: readonly (number | bigint)[], narrow: readonly number[] = []): Buffer {
  const bytes = Buffer.allocUnsafe(wide.length * 8 + narrow.length * 4);
  let offset = 0;
  for (const value of wide) offset = bytes.writeBigInt64LE(BigInt(value), offset);
  for (const value of narrow) offset = bytes.writeUInt32LE(value, offset);
  return bytes;
}

/**
 * Without FUSE_WRITEBACK_CACHE, every write reaches the server at once. Without FUSE_ASYNC_DIO, the kernel follows
 * every synchronous write with an fsync. Without the flags for locks, it implements them itself. Without
 * FUSE_HANDLE_KILLPRIV_V2, it would ask for `security.capability` before every write.
 */
export function encodeInit(): Buffer {
  const asyncRead = 1;
  const bigWrites = 1 << 5;
  const parallelDirops = 1 << 18;
  const maxPages = 1 << 22;
  const handleKillprivV2 = 1 << 28;
  const flags = asyncRead | bigWrites | parallelDirops | maxPages | handleKillprivV2;
  const backgroundLimits = 1024 | (1024 << 16);
  const fields = [7, 31, MAX_WRITE_BYTES, flags, backgroundLimits, MAX_WRITE_BYTES, 1];
  return Buffer.concat([struct([], [...fields, MAX_WRITE_BYTES / PAGE])], 64);
}

function encodeStat(inode: Inode): Buffer {
  const { id, size, mode, links, uid, gid, rdev } = inode;
  const times = [inode.atime, inode.mtime, inode.ctime].map((time) => (time < 0n ? 0n : time));
  return struct(
    [id, size, Math.ceil(size / 512), ...times.map((time) => time / SECOND_NS)],
    [...times.map((time) => Number(time % SECOND_NS)), mode, links, uid, gid, rdev, PAGE, 0],
  );
}

const TIMEOUT_NS = CACHE_TIMEOUT_MS * 1e6;

export function encodeAttributes(inode: Inode): Buffer {
  return Buffer.concat([struct([0], [TIMEOUT_NS, 0]), encodeStat(inode)]);
}

export function encodeEntry(inode: Inode): Buffer {
  return Buffer.concat([struct([inode.id, 0, 0, 0], [TIMEOUT_NS, TIMEOUT_NS]), encodeStat(inode)]);
}

export type Listing = readonly (readonly [name: string, inode: Inode])[];

/** Encodes as many entries from `start` as fit in `capacity` bytes. */
export function encodeListing(listing: Listing, start: number, capacity: number): Buffer {
  const bytes = Buffer.alloc(capacity);
  let offset = 0;
  for (let index = start; index < listing.length; index++) {
    const [name, { id, mode }] = listing[index] as Listing[number];
    const length = 24 + Math.ceil(name.length / 8) * 8;
    if (offset + length > capacity) break;
    struct([id, index + 1], [name.length, mode >> 12]).copy(bytes, offset);
    bytes.write(name, offset + 24, 'latin1');
    offset += length;
  }
  return bytes.subarray(0, offset);
}
