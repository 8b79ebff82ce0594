/**
 * The root file system of an image, made of files of this machine: Node, the network programs that faults need, and
 * every library that they load. Used where no registry answers. Linux only.
 */
import { existsSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UserError } from '../../../../base/user-error.ts';
import { findTool, tool } from '../../netns/tool.ts';
import { INSIDE } from '../inside-paths.ts';
import type { TarEntry } from './tar.ts';

/** The network programs that faults need. */
const NETWORK = ['ip', 'tc', 'ss'] as const;
const IPTABLES = ['iptables', 'iptables-save', 'iptables-restore'] as const;
/** This library loads its plugins by name, so `ldd` does not list them. */
const PLUGIN_LIBRARY = /\/libxtables\.so/;
/** Distributions of delays, which `tc` reads by name; where they lie depends on how it was built. */
const TABLES_OF_TC = ['/usr/lib/tc', '/lib/tc', '/usr/lib64/tc', '/usr/share/tc'];

/** Every file of the root. Throws a `UserError` that names what is missing. */
export async function machineRoot(): Promise<TarEntry[]> {
  const missing = [...NETWORK, ...IPTABLES].filter((name) => findTool(name) === undefined);
  if (missing.length > 0) {
    throw new UserError(
      `no registry answers, and this machine lacks ${missing.join(', ')} for an image of its own.`,
      'Install them, on Debian by: apt-get install iproute2 iptables. Or pull node:24-bookworm-slim.',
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

/** Folders and files that every root has. */
export function skeleton(): TarEntry[] {
  const text = (path: string, lines: readonly string[]): TarEntry => ({
    path,
    content: { bytes: Buffer.from(`${lines.join('\n')}\n`) },
  });
  return [
    ...['dev', 'proc', 'sys', 'run', 'root'].map((path): TarEntry => ({
      path,
      content: { folder: true },
    })),
    { path: 'tmp', content: { folder: true }, mode: 0o1777 },
    { path: INSIDE.data.slice(1), content: { folder: true } },
    text('etc/passwd', [
      'root:x:0:0:root:/root:/bin/false',
      'nobody:x:65534:65534:nobody:/nonexistent:/bin/false',
    ]),
    text('etc/group', ['root:x:0:', 'nogroup:x:65534:']),
  ];
}

/** `/lib` and the like, where they are links into `/usr` here: programs know files by either path. */
export function mergedFolders(): TarEntry[] {
  return ['lib', 'lib32', 'lib64', 'bin', 'sbin'].flatMap((path): TarEntry[] => {
    try {
      return [{ path, content: { link: readlinkSync(`/${path}`) } }];
    } catch {
      return [];
    }
  });
}

/** The path, with all links in its folder resolved. */
export function merged(path: string): string {
  return join(realpathSync(dirname(path)), basename(path));
}

/** These programs and all shared libraries that they load, each where it is here. */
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

/** Paths of all shared libraries that these files load at their start, the loader among them. */
async function librariesOf(files: readonly string[]): Promise<string[]> {
  if (files.length === 0) return [];
  const found = new Set<string>();
  const said = await tool(['ldd', ...files], { timeoutMs: 60_000 });
  for (const line of said.split('\n')) {
    const missing = /^\s*(\S+) => not found/.exec(line);
    if (missing !== null) throw new Error(`a program needs ${missing[1]}, which is not there`);
    const path = /^\s*(?:\S+ => )?(\/\S+) \(0x/.exec(line)?.[1];
    if (path !== undefined) found.add(path);
  }
  return [...found];
}

/** Matches and targets of iptables, in a folder beside its library: by either path, since /lib may be a link. */
function pluginsOf(libraries: readonly string[]): string[] {
  const folders = libraries
    .filter((path) => PLUGIN_LIBRARY.test(path))
    .flatMap((path) => [path, realpathSync(path)])
    .map((path) => join(dirname(path), 'xtables'));
  return filesIn(folders, '.so');
}

/** The files with this ending in the first of the folders that is there. */
function filesIn(folders: readonly string[], ending: string): string[] {
  const folder = folders.find((each) => existsSync(each));
  if (folder === undefined) return [];
  const names = readdirSync(folder).filter((name) => name.endsWith(ending));
  return names.map((name) => join(folder, name));
}
