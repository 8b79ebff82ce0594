/** Finds and reads the files in a node's data directories. */
import { closeSync, constants, fsyncSync, openSync, readdirSync, readSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';

export interface DataFile {
  readonly path: string;
  /** The name in reports, which is relative to the data directory if the node has only one. */
  readonly name: string;
}

/** A part of a file. */
export interface Chunk {
  readonly offset: number;
  readonly bytes: Buffer;
}

export const CHUNK_BYTES = 256 * 1024;
const ZEROS = Buffer.alloc(CHUNK_BYTES);
/** The kernel writes a core dump into the working directory. No node reads it, so damaging it would test nothing. */
const CORE_DUMP = /^core(\.\d+)?$/;

/** Returns the regular files that match a pattern, sorted by path. It does not follow symbolic links. */
export function findFiles(directories: readonly string[], patterns: readonly string[]): DataFile[] {
  return directories.flatMap((directory) =>
    listFiles(directory, '')
      .filter((name) => patterns.some((pattern) => matchesGlob(name, pattern)))
      .filter((name) => !(patterns.includes('**') && CORE_DUMP.test(name)))
      .sort()
      .map((name) => {
        const path = join(directory, name);
        return { path, name: directories.length > 1 ? path : name };
      }),
  );
}

function listFiles(root: string, directory: string): string[] {
  const entries = ifExists(() => readdirSync(join(root, directory), { withFileTypes: true }));
  return (entries ?? []).flatMap((entry) => {
    const name = join(directory, entry.name);
    if (entry.isDirectory()) return listFiles(root, name);
    return entry.isFile() ? [name] : [];
  });
}

/** Ignores a missing file, because a running node may remove one at any time. */
export function ifExists<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

export function* readChunks({ path }: DataFile): Generator<Chunk> {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
  try {
    for (let offset = 0; ; offset += CHUNK_BYTES) {
      const bytes = readAt(descriptor, offset, CHUNK_BYTES);
      if (bytes.length > 0) yield { offset, bytes };
      if (bytes.length < CHUNK_BYTES) return;
    }
  } finally {
    closeSync(descriptor);
  }
}

export function readAt(descriptor: number, offset: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, readSync(descriptor, bytes, 0, length, offset));
}

export function isZero(bytes: Buffer): boolean {
  return bytes.equals(ZEROS.subarray(0, bytes.length));
}

/** Changes a file in place, which preserves its owner and links, and makes the change durable. */
export function modifyFile({ path }: DataFile, change: (descriptor: number) => void): void {
  const descriptor = openSync(path, constants.O_RDWR | constants.O_NOFOLLOW);
  try {
    change(descriptor);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
