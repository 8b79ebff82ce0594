/**
 * Builds the tar archives that are imported as images or unpacked on remote hosts. This module is
 * imported lazily, because an archive is needed only once per version.
 */
import { createReadStream } from 'node:fs';
import { dirname } from 'node:path';
import { create, WriteEntry } from 'tar';

export interface TarEntry {
  /** The path in the archive, without a leading or trailing slash. */
  readonly path: string;
  /** A directory, a symbolic link, literal bytes, or a local file and its size. */
  readonly content:
    | { readonly directory: true }
    | { readonly link: string }
    | { readonly bytes: Uint8Array }
    | { readonly file: string; readonly size: number };
  /** The file mode. The default is 0o755 for directories and 0o644 otherwise. */
  readonly mode?: number;
}

/**
 * Streams an archive of the entries and their parent directories. Every file belongs to root and has the time 0, so the
 * same entries always give the same bytes.
 */
export function createArchive(entries: readonly TarEntry[]): AsyncIterable<Uint8Array> {
  return create({}, withParents(entries).map(toWriteEntry));
}

/** Adds the missing directories and sorts by path. Of two entries for one path, the later one stays. */
export function withParents(entries: readonly TarEntry[]): TarEntry[] {
  const byPath = new Map(entries.map((entry) => [entry.path, entry]));
  // The loop also visits the directories that it adds.
  for (const path of byPath.keys())
    if (path.includes('/') && !byPath.has(dirname(path)))
      byPath.set(dirname(path), { path: dirname(path), content: { directory: true } });
  return [...byPath.values()].toSorted((a, b) => (a.path < b.path ? -1 : 1));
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
