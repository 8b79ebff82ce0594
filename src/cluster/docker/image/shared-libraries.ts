/** Finds the shared libraries of programs, and decides where an image must have them for the dynamic loader. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { runTool } from '../../netns/tool.ts';

/** Matches the system's library directories, which may be symlinks into `/usr`. */
const SYSTEM_LIBRARY = /^\/(?:usr\/)?lib[^/]*\//;

export interface LibraryLayout {
  /** The local file of each path in the image. */
  readonly files: ReadonlyMap<string, string>;
  /** The target of each symlink in the loader's default directory. They must not replace a library of the same name. */
  readonly fallbacks: ReadonlyMap<string, string>;
}

/** Resolves the symlinks in a path's directory, but not in its last component. */
export function resolveParent(path: string): string {
  return join(realpathSync(dirname(path)), basename(path));
}

/** Returns the shared libraries that these files load at startup, including the dynamic loader. */
export async function findLibraries(files: readonly string[]): Promise<string[]> {
  if (files.length === 0) return [];
  const libraryPaths = new Set<string>();
  // ldd exits with 1 if a file is linked statically, but still lists the libraries of the others.
  const output = await runTool(['sh', '-c', 'ldd "$@" || [ $? = 1 ]', 'ldd', ...files], {
    timeoutMs: 60_000,
  });
  for (const line of output.split('\n')) {
    const missing = /^\s*(\S+) => not found/.exec(line);
    if (missing !== null) throw new Error(`the shared library ${missing[1]} was not found`);
    const path = /^\s*(?:\S+ => )?(\/.+) \(0x/.exec(line)?.[1];
    if (path !== undefined) libraryPaths.add(path);
  }
  return [...libraryPaths];
}

/**
 * Places the libraries of a program that the image has at another path. Those that it finds relative to itself move
 * with it, and ldd prints their paths unresolved, as in `/opt/conda/bin/../lib/libnode.so`. The others keep their paths,
 * and get a fallback because the image has neither the loader's cache nor this machine's `LD_LIBRARY_PATH`.
 */
export function layOutLibraries(
  libraries: readonly string[],
  program: string,
  imagePath: string,
): LibraryLayout {
  const origin = `${dirname(program)}/`;
  const libc = libraries.find((path) => /\/(?:libc\.so|ld-musl)[^/]*$/.test(path));
  const defaultDirectory = libc === undefined ? '/usr/lib' : dirname(resolveParent(libc));
  const files = new Map<string, string>();
  const fallbacks = new Map<string, string>();
  for (const path of libraries) {
    const systemPath = SYSTEM_LIBRARY.test(path) ? resolveParent(path) : join(path);
    const isRelative = path.startsWith(origin);
    const placed = isRelative ? join(dirname(imagePath), path.slice(origin.length)) : systemPath;
    files.set(placed, path);
    if (!isRelative && dirname(placed) !== defaultDirectory && !/^ld[-.]/.test(basename(path)))
      fallbacks.set(join(defaultDirectory, basename(path)), placed);
  }
  return { files, fallbacks };
}
