/** Describes the files of an image. It is separate from `archive.ts`, so that its importers do not load the tar library. */
import { dirname } from 'node:path';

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

/** Adds the missing directories and sorts by path. Of two entries for one path, the later one stays. */
export function withParents(entries: readonly TarEntry[]): TarEntry[] {
  const byPath = new Map(entries.map((entry) => [entry.path, entry]));
  // The loop also visits the directories that it adds.
  for (const path of byPath.keys())
    if (path.includes('/') && !byPath.has(dirname(path)))
      byPath.set(dirname(path), { path: dirname(path), content: { directory: true } });
  return [...byPath.values()].toSorted((a, b) => (a.path < b.path ? -1 : 1));
}
