/** Implements the requests for extended attributes, which are durable at once like other metadata. */
import { constants } from 'node:os';
import { currentTime, type Inode } from '../fs/inode.ts';
import { type FuseRequest, OK, type Response, struct } from './protocol.ts';

const { EEXIST, ENODATA, ERANGE } = constants.errno;
const XATTR_CREATE = 1;
const XATTR_REPLACE = 2;

export function getxattr(request: FuseRequest, { attributes }: Inode): Response {
  const value = attributes.get(request.names(8)[0]);
  return value === undefined ? ENODATA : fitToCaller(request, value);
}

export function listxattr(request: FuseRequest, { attributes }: Inode): Response {
  const names = Array.from(attributes.keys(), (name) => `${name}\0`);
  return fitToCaller(request, Buffer.from(names.join(''), 'latin1'));
}

export function setxattr(request: FuseRequest, inode: Inode): Response {
  const [name] = request.names(8);
  const exists = inode.attributes.has(name);
  if (request.u32(4) & (exists ? XATTR_CREATE : XATTR_REPLACE)) return exists ? EEXIST : ENODATA;
  inode.attributes.set(name, Buffer.from(request.body.subarray(8 + name.length + 1)));
  inode.ctime = currentTime();
  return OK;
}

export function removexattr(request: FuseRequest, inode: Inode): Response {
  if (!inode.attributes.delete(request.names(0)[0])) return ENODATA;
  inode.ctime = currentTime();
  return OK;
}

/** A caller without a buffer asks for the size. */
function fitToCaller(request: FuseRequest, bytes: Buffer): Response {
  const capacity = request.u32(0);
  if (capacity === 0) return struct([], [bytes.length, 0]);
  return bytes.length > capacity ? ERANGE : bytes;
}
