/** Translates FUSE requests into calls of the file system. The kernel has already checked permissions and types. */
import { constants } from 'node:fs';
import { constants as os } from 'node:os';
import type { UnsupportedError } from '../unsupported-calls.ts';
import { PAGE } from '../fs/allocated-blocks.ts';
import { type FileSystem, FileSystemError, MAX_NAME_LENGTH } from '../fs/file-system.ts';
import { currentTime, type Inode } from '../fs/inode.ts';
import * as attributes from './extended-attributes.ts';
import type { FailureInjector } from './failure-injector.ts';
import {
  encodeAttributes,
  encodeEntry,
  encodeInit,
  encodeListing,
  FUSE_WRITE_CACHE,
  type FuseRequest,
  type Listing,
  OK,
  OPCODE,
  type Response,
  SET,
  struct,
} from './protocol.ts';

export type Operations = (request: FuseRequest) => void;

/** An operation returns nothing if it needs no response or responds later. */
type Operation = (request: FuseRequest, inode: Inode) => Response | void;

const { ENOSYS, ENOTTY } = os.errno;
const FOPEN_KEEP_CACHE = 2;
const FALLOC_FL_KEEP_SIZE = 1;
const RENAME_NOREPLACE = 1;
const TERMINAL_IOCTL = 0x54;
const S_ISUID = 0o4000;
const S_ISGID = 0o2000;

/** `unsupported` collects the calls that the mount has rejected although ext4 supports them, with their errors. */
export function createOperations(
  fs: FileSystem,
  failures: FailureInjector,
  unsupported: Map<string, UnsupportedError>,
): Operations {
  const listings = new Map<number, Listing>();
  let lastHandle = 0;

  const reject = (call: string, code: UnsupportedError): Response => {
    unsupported.set(call, code);
    return os.errno[code];
  };
  const reference = (inode: Inode): Buffer => {
    inode.references += 1;
    return encodeEntry(inode);
  };
  const create = (request: FuseRequest, parent: Inode, offset: number, mode: number): Inode =>
    fs.create(parent, request.names(offset)[0], mode, request);
  // Without FOPEN_KEEP_CACHE, the kernel discards its pages of the file.
  const open = (inode: Inode): Buffer => struct([0], [inode.reverted ? 0 : FOPEN_KEEP_CACHE, 0]);
  const remove: Operation = (request, parent) => {
    fs.remove(parent, request.names(0)[0]);
    return OK;
  };
  const rename = (request: FuseRequest, parent: Inode, offset: number): Response => {
    const [name, newName] = request.names(offset);
    fs.rename(parent, name, fs.inode(request.u64(0)), newName);
    return OK;
  };

  const operations: Record<keyof typeof OPCODE, Operation> = {
    init: encodeInit,
    statfs: () => {
      const { blocks, bavail, bsize, frsize } = fs.store.capacity();
      const free = failures.isFull ? 0 : bavail;
      // The counts are in units of `frsize`, which Node has reported since 26.1.
      const sizes = [PAGE, MAX_NAME_LENGTH, frsize || bsize];
      return Buffer.concat([struct([blocks, free, free, 2 ** 24, 2 ** 24], sizes)], 80);
    },
    interrupt: (request) => failures.interrupt(request.body.readBigUInt64LE(0)),
    forget: (request, inode) => fs.release(inode, request.u64(0)),
    batchForget: (request) => {
      for (let index = 0; index < request.u32(0); index++)
        fs.release(fs.inode(request.u64(8 + index * 16)), request.u64(16 + index * 16));
    },

    getattr: (_, inode) => encodeAttributes(inode),
    setattr: (request, inode) => {
      const valid = request.u32(0);
      if (valid & SET.size) fs.truncate(inode, request.u64(16));
      if (valid & SET.mode) inode.mode = request.u32(68);
      if (valid & SET.killSetId)
        inode.mode &= ~(S_ISUID | (inode.mode & constants.S_IXGRP ? S_ISGID : 0));
      if (valid & SET.uid) inode.uid = request.u32(76);
      if (valid & SET.gid) inode.gid = request.u32(80);
      if (valid & SET.atime) inode.atime = request.time(32, 56);
      if (valid & SET.mtime) inode.mtime = request.time(40, 60);
      inode.ctime = currentTime();
      return encodeAttributes(inode);
    },

    ...attributes,
    // The mount does not enforce ACLs, and `cp -p` falls back on `chmod` only if it cannot set one.
    setxattr: (request, inode) =>
      request.names(8)[0].startsWith('system.')
        ? reject('setxattr of an ACL', 'EOPNOTSUPP')
        : attributes.setxattr(request, inode),
    // Many programs ask whether a file is a terminal, which fails on any file system.
    ioctl: (request) => (request.body[13] === TERMINAL_IOCTL ? ENOTTY : reject('ioctl', 'ENOTTY')),

    lookup: (request, parent) => reference(fs.lookup(parent, request.names(0)[0])),
    create: (request, parent) => {
      const inode = create(request, parent, 16, request.u32(4));
      return Buffer.concat([reference(inode), open(inode)]);
    },
    tmpfile: (request, parent) => {
      const inode = fs.createUnnamed(parent, request.u32(4), request);
      return Buffer.concat([reference(inode), open(inode)]);
    },
    mkdir: (request, parent) =>
      reference(create(request, parent, 8, constants.S_IFDIR | request.u32(0))),
    mknod: (request, parent) => {
      const inode = create(request, parent, 16, request.u32(0));
      inode.rdev = request.u32(4);
      return reference(inode);
    },
    symlink: (request, parent) => {
      const inode = create(request, parent, 0, constants.S_IFLNK | 0o777);
      inode.target = request.names(0)[1];
      return reference(inode);
    },
    readlink: (_, inode) => Buffer.from(inode.target, 'latin1'),
    link: (request, parent) => {
      const inode = fs.inode(request.u64(0));
      fs.link(parent, request.names(8)[0], inode);
      return reference(inode);
    },
    unlink: remove,
    rmdir: remove,
    rename: (request, parent) => rename(request, parent, 8),
    // The kernel enforces RENAME_NOREPLACE itself.
    rename2: (request, parent) =>
      request.u32(8) & ~RENAME_NOREPLACE
        ? reject('renameat2 with RENAME_EXCHANGE', 'EINVAL')
        : rename(request, parent, 16),

    open: (_, inode) => open(inode),
    release: (_, inode) => {
      fs.close(inode);
      return OK;
    },
    read: (request, inode) => inode.contents.read(request.u64(8), request.u32(16)),
    write: (request, inode) => {
      const offset = request.u64(8);
      const length = request.u32(16);
      // The writeback of a mapped page has no caller that could see the error.
      const { count, errno } =
        request.u32(20) & FUSE_WRITE_CACHE
          ? { count: length, errno: OK }
          : failures.limitWrite(request, inode, offset, length);
      if (count === 0 && errno !== OK) return errno;
      const isDirect = (request.u32(32) & constants.O_DIRECT) !== 0;
      fs.write(inode, offset, request.body.subarray(40, 40 + count), { isDirect });
      return struct([], [count, 0]);
    },
    fallocate: (request, inode) => {
      const offset = request.u64(8);
      const length = request.u64(16);
      const mode = request.u32(24);
      if (mode & ~FALLOC_FL_KEEP_SIZE) return reject(`fallocate with mode ${mode}`, 'EOPNOTSUPP');
      const { errno } = failures.limitWrite(request, inode, offset, length);
      if (errno === OK) fs.reserve(inode, offset, length, mode === FALLOC_FL_KEEP_SIZE);
      return errno;
    },
    fsync: (request, inode) => failures.sync(request, inode),

    opendir: () => struct([++lastHandle, 0]),
    readdir: (request, inode) => {
      const handle = request.u64(0);
      const start = request.u64(8);
      // Offsets refer to a snapshot, so that removing entries while reading does not skip others.
      if (start === 0 || !listings.has(handle))
        listings.set(handle, [['.', inode], ['..', inode], ...inode.entries]);
      return encodeListing(listings.get(handle) as Listing, start, request.u32(16));
    },
    releasedir: (request) => {
      listings.delete(request.u64(0));
      return OK;
    },
    // The kernel locks the directory during this request, so delaying it would block every lookup.
    fsyncdir: (request, inode) => failures.syncNow(request, inode),
  };

  const byOpcode = new Map<number, Operation>(
    Object.entries(operations).map(([name, run]) => [OPCODE[name as keyof typeof OPCODE], run]),
  );
  return (request) => {
    let response: Response | void;
    try {
      const operation = byOpcode.get(request.opcode);
      const inode = request.inodeId === 0 ? fs.root : fs.inode(request.inodeId);
      response = operation === undefined ? ENOSYS : operation(request, inode);
    } catch (error) {
      // Any other error ends the server. Reporting it to the node would inject a fault that was not planned.
      if (!(error instanceof FileSystemError)) throw error;
      response = os.errno[error.code];
    }
    if (response !== undefined) request.respond(response);
  };
}
