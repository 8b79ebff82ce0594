/** Writes files atomically, so that a full disk leaves no partial file. */
import { randomBytes } from 'node:crypto';
import { createWriteStream, lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { fileError } from '../base/file-error.ts';

/** These paths name an open descriptor, even if the shell has redirected it to a regular file. */
const DESCRIPTOR = /^\/(?:dev\/std(?:out|err)|(?:dev|proc\/\w+)\/fd\/\d+)$/;

/**
 * Writes the chunks to `path`, compressed if the name ends in `.gz`. An existing file is replaced only after everything
 * has been written. A stream such as `/dev/stdout` is appended to. Throws a `UserError`.
 */
export async function writeAtomically(
  path: string,
  chunks: Iterable<string> | AsyncIterable<string>,
): Promise<void> {
  const compression = path.endsWith('.gz') ? [createGzip()] : [];
  const append = (to: string): Promise<void> =>
    pipeline([Readable.from(chunks), ...compression, createWriteStream(to, { flags: 'a' })]);
  let temporary: string | undefined;
  try {
    const file = findRegularFile(path);
    if (file === undefined) return await append(path);
    temporary = temporaryPath(file);
    await append(temporary);
    await rename(temporary, file);
  } catch (error) {
    if (temporary !== undefined) await rm(temporary, { force: true }).catch(() => undefined);
    throw fileError(path, 'written', error);
  }
}

/**
 * Returns the file that a write to this path creates or replaces, which is never a symbolic link. Returns undefined for a
 * stream, such as a terminal or a pipe.
 */
export function findRegularFile(path: string): string | undefined {
  // This call also rejects a cycle of links.
  const stats = statSync(path, { throwIfNoEntry: false });
  if (DESCRIPTOR.test(path) || stats?.isFIFO() || stats?.isCharacterDevice()) return undefined;
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path;
  return findRegularFile(resolve(realpathSync(dirname(path)), readlinkSync(path)));
}

/** Returns a new temporary name, so that concurrent writers of one path do not share a file. */
export function temporaryPath(path: string): string {
  return `${path}.${randomBytes(4).toString('hex')}.part`;
}
