/**
 * Assembles a root file system from this machine's files: Node, the tools that faults need, and their shared
 * libraries. It is used when the official Node image or Debian's packages are unavailable, and works only on Linux.
 */
import { existsSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import { findTool } from '../../netns/tool.ts';
import { INSIDE } from '../inside-paths.ts';
import { findLibraries, layOutLibraries, resolveParent } from './shared-libraries.ts';
import type { TarEntry } from './tar-entry.ts';

const TOOLS = ['ip', 'tc', 'ss', 'mount', 'umount', 'sync'] as const;
const IPTABLES = ['iptables', 'iptables-save', 'iptables-restore'] as const;
/** Matches libxtables, which loads its plugins by name, so that `ldd` does not list them. */
const PLUGIN_LIBRARY = /\/libxtables\.so/;
/** The directories that may hold the delay distribution tables of `tc`. The location depends on how it was built. */
const TC_TABLE_DIRECTORIES = ['/usr/lib/tc', '/lib/tc', '/usr/lib64/tc', '/usr/share/tc'];

/** Returns every file of the root file system, including `extras`. Throws a `UserError` that lists any missing tools. */
export async function machineRoot(extras: readonly TarEntry[] = []): Promise<TarEntry[]> {
  const missing = [...TOOLS, ...IPTABLES].filter((name) => findTool(name) === undefined);
  if (missing.length > 0) {
    throw new UserError(
      `an image cannot be built from this machine's files without ${missing.join(', ')}.`,
      'Install them (on Debian: apt-get install iproute2 iptables mount), or pull node:26-bookworm-slim.',
    );
  }
  const node = realpathSync(process.execPath);
  const nodeLibraries = layOutLibraries(await findLibraries([node]), node, INSIDE.node);
  const programs = new Map<string, string>();
  const links = new Map<string, string>();
  for (const name of TOOLS) programs.set(`/usr/sbin/${name}`, resolveTool(name));
  // The agent for Kubernetes needs Perl, and without it `disconnect` aborts sockets instead of resetting them.
  if (findTool('perl') !== undefined) programs.set('/usr/bin/perl', resolveTool('perl'));
  for (const name of IPTABLES) {
    const multicallBinary = resolveTool(name);
    const imagePath = `/usr/sbin/${multicallBinary.split('/').at(-1)}`;
    programs.set(imagePath, multicallBinary);
    if (imagePath !== `/usr/sbin/${name}`) links.set(`/usr/sbin/${name}`, imagePath);
  }
  const libraries = await findLibraries([...programs.values()]);
  const plugins = findPlugins(libraries);
  const pluginLibraries = await findLibraries(plugins);
  // Debian keeps the tables beside the libraries, as in /usr/lib/x86_64-linux-gnu/tc.
  const besideLibraries = [...new Set(libraries.map((path) => join(dirname(path), 'tc')))];
  const tcTables = filesIn([...TC_TABLE_DIRECTORIES, ...besideLibraries], '.dist');
  const hostFiles = [...libraries, ...plugins, ...pluginLibraries, ...tcTables].map(
    (path) => [resolveParent(path), path] as const,
  );
  const files = new Map([[INSIDE.node, node], ...nodeLibraries.files, ...programs, ...hostFiles]);
  // Of two entries for one path, the later one stays.
  return [
    ...linkEntries(nodeLibraries.fallbacks),
    ...extras,
    ...skeleton(),
    ...usrMergeLinks(),
    ...[...files].map(([imagePath, path]) => fileEntry(imagePath, path)),
    ...linkEntries(links),
  ];
}

function linkEntries(links: ReadonlyMap<string, string>): TarEntry[] {
  return [...links].map(([path, link]) => ({ path: path.slice(1), content: { link } }));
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
export function usrMergeLinks(): TarEntry[] {
  return ['lib', 'lib32', 'lib64', 'bin', 'sbin'].flatMap((path): TarEntry[] => {
    try {
      return [{ path, content: { link: readlinkSync(`/${path}`) } }];
    } catch {
      return [];
    }
  });
}

/** Returns the programs and their shared libraries, at the same paths as on this machine. */
export async function withLibraries(programs: readonly string[]): Promise<TarEntry[]> {
  const paths = [...programs, ...(await findLibraries(programs))];
  return [...new Map(paths.map((path) => [resolveParent(path), path]))].map(([imagePath, path]) =>
    fileEntry(imagePath, path),
  );
}

function fileEntry(imagePath: string, path: string): TarEntry {
  const { size, mode } = statSync(path);
  return { path: imagePath.slice(1), content: { file: path, size }, mode: mode & 0o755 };
}

function resolveTool(name: string): string {
  return realpathSync(findTool(name) as string);
}

/**
 * Returns the iptables extensions, which are in a directory next to libxtables. Both paths are tried, because /lib may
 * be a symlink.
 */
function findPlugins(libraries: readonly string[]): string[] {
  const directories = libraries
    .filter((path) => PLUGIN_LIBRARY.test(path))
    .flatMap((path) => [path, realpathSync(path)])
    .map((path) => join(dirname(path), 'xtables'));
  return filesIn(directories, '.so');
}

/** Returns the files with this suffix in the first of the directories that exists. */
function filesIn(directories: readonly string[], suffix: string): string[] {
  const directory = directories.find((each) => existsSync(each));
  if (directory === undefined) return [];
  const names = readdirSync(directory).filter((name) => name.endsWith(suffix));
  return names.map((name) => join(directory, name));
}
