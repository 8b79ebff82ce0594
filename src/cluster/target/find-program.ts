/** Locates the executables of external systems on this machine and identifies their builds. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream, globSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { UserError } from '../../base/user-error.ts';
import type { Build } from '../runtime.ts';
import type { NeededProgram, Program } from './program.ts';
import type { Target } from '../target.ts';
import { findTool, isTool } from '../netns/tool.ts';

const VERSION_TIMEOUT_MS = 10_000;

/** Returns the path of a program, or undefined if it is not installed. */
export function findProgram(need: NeededProgram): string | undefined {
  const { program, folders = [] } = need;
  const patterns = need.from === undefined ? folders : [...folders, `${installPrefix(need)}/bin`];
  // Earlier patterns take precedence, and within a pattern the newest version does.
  const directories = patterns.flatMap((pattern) => globSync(pattern).sort(byNumber).toReversed());
  return findTool(program, directories);
}

function byNumber(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

/** Identifies the build of an executable by its version and checksum. */
export async function identifyBuild(path: string, { version }: NeededProgram): Promise<Build> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  const output = version === undefined ? undefined : await queryVersion(path, version);
  return { path, ...(output !== undefined && { version: output }), sha256: hash.digest('hex') };
}

export async function queryVersion(
  path: string,
  args: readonly string[],
): Promise<string | undefined> {
  const limits = { timeout: VERSION_TIMEOUT_MS };
  const output = await promisify(execFile)(path, [...args], limits).catch(() => undefined);
  return parseVersion(`${output?.stdout ?? ''}${output?.stderr ?? ''}`);
}

/** Extracts the first dotted version number from a program's output. */
export function parseVersion(output: string): string | undefined {
  return /\d+(?:\.\d+)+[-\w.]*/.exec(output)?.[0];
}

/**
 * Returns the build under test, which is `bin` or else the installed one, or undefined if the target needs no programs.
 * If a program is missing, throws a `UserError` with the command that installs it.
 */
export async function resolveBuild(
  { name, needs = [] }: Target,
  bin: string | undefined,
): Promise<Build | undefined> {
  const [main] = needs;
  if (main === undefined) {
    if (bin === undefined) return undefined;
    throw new UserError(
      `--bin cannot be used because ${name} does not declare the program that it starts.`,
      'Omit --bin.',
    );
  }
  // The companion programs of a user's build are expected in the same directory.
  const binDirectories = bin === undefined ? [] : [dirname(resolve(bin))];
  const programPaths = needs.map((need) =>
    findProgram({ ...need, folders: [...binDirectories, ...(need.folders ?? [])] }),
  );
  const missing = needs.filter(
    (_, i) => programPaths[i] === undefined && !(i === 0 && bin !== undefined),
  );
  if (missing.length > 0)
    throw new UserError(
      `${name} needs ${missing.map(({ program }) => program).join(', ')}, which is not installed.`,
      `${installCommand(missing)}${missing.includes(main) ? ', or select your own build with --bin PATH' : ''}`,
    );
  if (bin !== undefined && !isTool(bin))
    throw new UserError(`${bin} is not an executable file.`, `Give the path of ${main.program}.`);
  return identifyBuild(resolve(bin ?? (programPaths[0] as string)), main);
}

const PACKAGE_MANAGERS = ['apt-get', 'dnf', 'brew'] as const;
type PackageManager = (typeof PACKAGE_MANAGERS)[number];

/** Maps the Debian packages that targets name to their equivalents in RHEL and Homebrew, where there is one. */
const EQUIVALENTS: Readonly<Record<string, Partial<Record<PackageManager, string>>>> = {
  'default-jre-headless': { dnf: 'java-headless', brew: 'openjdk' },
  'etcd-server': { brew: 'etcd' },
  'galera-4': { dnf: 'mariadb-server-galera' },
  'mariadb-server': { dnf: 'mariadb-server', brew: 'mariadb' },
  postgresql: { dnf: 'postgresql-server', brew: 'postgresql@18' },
  'redis-server': { dnf: 'redis', brew: 'redis' },
  rsync: { dnf: 'rsync', brew: 'rsync' },
  'valkey-server': { dnf: 'valkey', brew: 'valkey' },
  zookeeper: { brew: 'zookeeper' },
};

/** Returns this machine's package manager, or null if it has none of the known ones. */
function findPackageManager(): PackageManager | null {
  return PACKAGE_MANAGERS.find((manager) => findTool(manager) !== undefined) ?? null;
}

/** Returns the command line that installs the programs, or advice for those without a known package. */
export function installCommand(
  needs: readonly NeededProgram[],
  manager: PackageManager | null = findPackageManager(),
): string {
  const packages = new Set<string>();
  const conda: string[] = [];
  const manual: string[] = [];
  for (const need of needs) {
    const name =
      manager === 'apt-get' ? need.package : manager && EQUIVALENTS[need.package]?.[manager];
    if (need.from !== undefined)
      conda.push(`micromamba create -p ${installPrefix(need)} -c ${need.from} ${need.package}`);
    else if (name) packages.add(name);
    else manual.push(need.program);
  }
  const system = packages.size > 0 ? [`${manager} install ${[...packages].join(' ')}`] : [];
  const advice =
    manual.length > 0 ? `install ${manual.join(', ')} in a directory on your PATH` : '';
  return [[...system, ...conda].join(' && '), advice].filter(Boolean).join(', and ');
}

/** Returns the installation prefix of a non-Debian package and its dependencies. */
function installPrefix(need: NeededProgram): string {
  return `/opt/${need.package}`;
}

/**
 * Returns the target with this build in place of its main program. Other programs are looked up in the build's
 * directory first.
 */
export function withBuild(target: Target, build: Build | undefined): Target {
  const [main] = target.needs ?? [];
  if (main === undefined || build === undefined) return target;
  const substitute = ([name = '', ...args]: readonly string[]): readonly [string, ...string[]] => [
    name === main.program ? build.path : name,
    ...args,
  ];
  const { program } = target;
  const { version } = build;
  const versioned: Target =
    program === undefined || version === undefined
      ? target
      : { ...target, program: (node, start) => program.call(target, node, { ...start, version }) };
  return withProgram(versioned, (original) => {
    const [command] = substitute([original.command]);
    const beside = original.beside?.map(substitute);
    const path = [dirname(build.path), process.env['PATH'], '/usr/sbin', '/sbin'].join(delimiter);
    return {
      ...original,
      command,
      ...(beside && { beside }),
      env: { PATH: path, ...original.env },
    };
  });
}

/** Returns the target with its program transformed by `change`. */
export function withProgram(target: Target, change: (original: Program) => Program): Target {
  const { program } = target;
  if (program === undefined) return target;
  return { ...target, program: (node, start) => change(program.call(target, node, start)) };
}
