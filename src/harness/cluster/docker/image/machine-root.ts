/**
 * Assembles a root file system from this machine's files: Node, the network tools that faults need, and their shared
 * libraries. It is used when no registry is reachable, and works only on Linux.
 */
import { existsSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UserError } from '../../../../base/user-error.ts';
import { findTool } from '../../netns/tool.ts';
import { readOutput } from '../../run-program.ts';
import { INSIDE } from '../inside-paths.ts';
import type { TarEntry } from './archive.ts';

const NETWORK = ['ip', 'tc', 'ss'] as const;
const IPTABLES = ['iptables', 'iptables-save', 'iptables-restore'] as const;
/** This library loads its plugins by name, so `ldd` does not list them. */
const PLUGIN_LIBRARY = /\/libxtables\.so/;
/** The directories that may hold the delay distribution tables of `tc`. The location depends on how it was built. */
const TABLES_OF_TC = ['/usr/lib/tc', '/lib/tc', '/usr/lib64/tc', '/usr/share/tc'];

/** Returns every file of the root file system. Throws a `UserError` that lists any missing tools. */
export async function machineRoot(): Promise<TarEntry[]> {
  const missing = [...NETWORK, ...IPTABLES].filter((name) => findTool(name) === undefined);
  if (missing.length > 0) {
    throw new UserError(
      `no registry is reachable, and an image cannot be built locally without ${missing.join(', ')}.`,
      'Install them (on Debian: apt-get install iproute2 iptables), or pull node:24-bookworm-slim.',
    );
  }
  const programs = new Map<string, string>([[INSIDE.node, realpathSync(process.execPath)]]);
  const links = new Map<string, string>();
  for (const name of NETWORK) programs.set(`/usr/sbin/${name}`, real(name));
  for (const name of IPTABLES) {
    const multi = real(name);
    const inside = `/usr/sbin/${multi.split('/').at(-1)}`;
    programs.set(inside, multi);
    if (inside !== `/usr/sbin/${name}`) links.set(`/usr/sbin/${name}`, inside);
  }
  const libraries = await librariesOf([...programs.values()]);
  const plugins = pluginsOf(libraries);
  const more = await librariesOf(plugins);
  const tc = filesIn(TABLES_OF_TC, '.dist');
  const same = [...libraries, ...plugins, ...more, ...tc].map(
    (path) => [merged(path), path] as const,
  );
  return [
    ...skeleton(),
    ...mergedFolders(),
    ...[...new Map([...programs, ...same])].map(([inside, path]) => copied(inside, path)),
    ...[...links].map(([path, link]): TarEntry => ({ path: path.slice(1), content: { link } })),
  ];
}

/** Returns the directories and files that every root file system needs. */
export function skeleton(): TarEntry[] {
  const text = (path: string, lines: readonly string[]): TarEntry => ({
    path,
    content: { bytes: Buffer.from(`${lines.join('\n')}\n`) },
  });
  return [
    ...['dev', 'proc', 'sys', 'run', 'root'].map((path): TarEntry => ({
      path,
      content: { directory: true },
    })),
    { path: 'tmp', content: { directory: true }, mode: 0o1777 },
    { path: INSIDE.data.slice(1), content: { directory: true } },
    text('etc/passwd', [
      'root:x:0:0:root:/root:/bin/false',
      'nobody:x:65534:65534:nobody:/nonexistent:/bin/false',
    ]),
    text('etc/group', ['root:x:0:', 'nogroup:x:65534:']),
  ];
}

/**
 * Returns `/lib`, `/bin` and the like if they are symlinks into `/usr` on this machine, because programs refer to files
 * by either path.
 */
export function mergedFolders(): TarEntry[] {
  return ['lib', 'lib32', 'lib64', 'bin', 'sbin'].flatMap((path): TarEntry[] => {
    try {
      return [{ path, content: { link: readlinkSync(`/${path}`) } }];
    } catch {
      return [];
    }
  });
}

/** Resolves the symlinks in a path's directory, but not in its last component. */
export function merged(path: string): string {
  return join(realpathSync(dirname(path)), basename(path));
}

/** Returns the programs and their shared libraries, at the same paths as on this machine. */
export async function withLibraries(programs: readonly string[]): Promise<TarEntry[]> {
  const paths = [...programs, ...(await librariesOf(programs))];
  return [...new Map(paths.map((path) => [merged(path), path]))].map(([inside, path]) =>
    copied(inside, path),
  );
}

function copied(inside: string, path: string): TarEntry {
  const { size, mode } = statSync(path);
  return { path: inside.slice(1), content: { file: path, size }, mode: mode & 0o755 };
}

function real(name: string): string {
  return realpathSync(findTool(name) as string);
}

/** Returns the shared libraries that these files load at startup, including the dynamic loader. */
async function librariesOf(files: readonly string[]): Promise<string[]> {
  if (files.length === 0) return [];
  const found = new Set<string>();
  const said = await readOutput(['ldd', ...files], 60_000);
  for (const line of said.split('\n')) {
    const missing = /^\s*(\S+) => not found/.exec(line);
    if (missing !== null) throw new Error(`the shared library ${missing[1]} was not found`);
    const path = /^\s*(?:\S+ => )?(\/\S+) \(0x/.exec(line)?.[1];
    if (path !== undefined) found.add(path);
  }
  return [...found];
}

/**
 * Returns the iptables extensions, which are in a directory next to libxtables. Both paths are tried, because /lib may
 * be a symlink.
 */
function pluginsOf(libraries: readonly string[]): string[] {
  const folders = libraries
    .filter((path) => PLUGIN_LIBRARY.test(path))
    .flatMap((path) => [path, realpathSync(path)])
    .map((path) => join(dirname(path), 'xtables'));
  return filesIn(folders, '.so');
}

/** Returns the files with this suffix in the first of the directories that exists. */
function filesIn(folders: readonly string[], ending: string): string[] {
  const folder = folders.find((each) => existsSync(each));
  if (folder === undefined) return [];
  const names = readdirSync(folder).filter((name) => name.endsWith(ending));
  return names.map((name) => join(folder, name));
}
