/**
 * Builds the tar archives that are imported as images or unpacked on remote hosts. This module is
 * imported lazily, because an archive is needed only once per version.
 */
import { createReadStream } from 'node:fs';
import { create, WriteEntry } from 'tar';
import { type TarEntry, withParents } from './tar-entry.ts';

/**
 * Streams an archive of the entries and their parent directories. Every file belongs to root and has the time 0, so the
 * same entries always give the same bytes.
 */
export function createArchive(entries: readonly TarEntry[]): AsyncIterable<Uint8Array> {
  return create({}, withParents(entries).map(toWriteEntry));
}

function toWriteEntry({ path, content, mode }: TarEntry): WriteEntry {
  const data = { path, mode: mode ?? 0o644, uid: 0, gid: 0, mtime: new Date(0) };
  if ('directory' in content)
    return new WriteEntry({ ...data, path: `${path}/`, type: 'Directory', mode: mode ?? 0o755 });
  if ('link' in content)
    return new WriteEntry({ ...data, type: 'SymbolicLink', linkpath: content.link });
  if ('bytes' in content) return new WriteEntry(data, content.bytes);
  return new WriteEntry({ ...data, size: content.size }, readLazily(content.file));
}

/** Opens the file only when it is read, because an image can have more files than the limit on open descriptors. */
async function* readLazily(file: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(file);
}
