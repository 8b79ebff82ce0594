/**
 * Collects the files of Debian packages installed on this machine for an image: the requested packages, their
 * dependencies and the essential packages.
 */
import { constants, existsSync, lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runTool } from '../../netns/tool.ts';
import { resolveParent } from './shared-libraries.ts';
import type { TarEntry } from './tar-entry.ts';

/** A package, as dpkg describes it. */
export interface Package {
  readonly name: string;
  readonly version: string;
  readonly essential: boolean;
  /** The virtual packages that the package provides. */
  readonly provides: readonly string[];
  /** The dependencies, each as a list of alternatives. */
  readonly needs: readonly (readonly string[])[];
}

const FIELDS = ['Package', 'Version', 'Essential', 'Provides', 'Pre-Depends', 'Depends'];
const FORMAT = `\${db:Status-Abbrev}\t${FIELDS.map((field) => `\${${field}}`).join('\t')}\n`;
/** Matches documentation and locale files, which a container does not need. */
const EXCLUDED = /^\/usr\/share\/(?:doc|man|info|locale|lintian|bug)\//;

/**
 * Returns the named packages and their dependencies, or undefined if one is not installed or this is not a Debian
 * system.
 */
export async function installedPackages(
  names: readonly string[],
): Promise<readonly Package[] | undefined> {
  const output = await runTool(['dpkg-query', '--show', `--showformat=${FORMAT}`]).catch(() => '');
  return resolveDependencies(parsePackages(output), names);
}

export function parsePackages(output: string): readonly Package[] {
  return output.split('\n').flatMap((line) => {
    const [status = '', name = '', version = '', essential, provides = '', ...needs] =
      line.split('\t');
    if (!status.startsWith('ii')) return [];
    const dependencies = needs.flatMap(parseDependencies);
    return [
      {
        name,
        version,
        essential: essential === 'yes',
        provides: parseDependencies(provides).flat(),
        needs: dependencies,
      },
    ];
  });
}

/** Parses a dependency list. For example, `a (>= 1) | b, c:any` becomes `[[a, b], [c]]`. */
function parseDependencies(text: string): string[][] {
  const groups = text.split(',').filter((group) => group.trim() !== '');
  return groups.map((group) => group.split('|').map((each) => each.trim().replace(/[\s(:].*/, '')));
}

/**
 * Returns the named and the essential packages with their transitive dependencies, or undefined if a named package is
 * missing.
 */
export function resolveDependencies(
  packages: readonly Package[],
  names: readonly string[],
): readonly Package[] | undefined {
  const byName = new Map(packages.toReversed().map((each) => [each.name, each]));
  const byVirtualName = new Map(
    packages.flatMap((each) => each.provides.map((name) => [name, each])),
  );
  const find = (name: string): Package | undefined => byName.get(name) ?? byVirtualName.get(name);
  const requestedPackages = names.map(find);
  if (requestedPackages.includes(undefined)) return undefined;
  const required = new Set([
    ...(requestedPackages as Package[]),
    ...packages.filter(({ essential }) => essential),
  ]);
  // The loop also visits packages that are added while it runs.
  for (const { needs } of required)
    for (const group of needs) {
      const provider = group.map(find).find((each) => each !== undefined);
      if (provider !== undefined) required.add(provider);
    }
  return [...required];
}

/** Returns the world-readable files of the packages, plus the symlinks of Debian's alternatives system. */
export async function listPackageFiles(packages: readonly Package[]): Promise<readonly TarEntry[]> {
  const output = await runTool(['dpkg-query', '--listfiles', ...packages.map(({ name }) => name)]);
  const paths = new Set(output.split('\n').filter((path) => path.startsWith('/') && path !== '/.'));
  return [...paths, ...alternatives(paths)]
    .filter((path) => !EXCLUDED.test(path))
    .flatMap(toTarEntries);
}

export function toTarEntries(path: string): TarEntry[] {
  // An ordinary user cannot enter directories such as /etc/redis.
  if (!existsSync(`${dirname(path)}/.`)) return [];
  const stats = lstatSync(path, { throwIfNoEntry: false });
  // Top-level symlinks such as `/lib` are added by `usrMergeLinks`.
  if (stats === undefined || (stats.isSymbolicLink() && path.indexOf('/', 1) < 0)) return [];
  const imagePath = resolveParent(path).slice(1);
  const mode = stats.mode & 0o1777;
  if (stats.isSymbolicLink()) return [{ path: imagePath, content: { link: readlinkSync(path) } }];
  if (stats.isDirectory()) return [{ path: imagePath, content: { directory: true }, mode }];
  // Nodes run as `nobody`, so a private file is useless in an image. It may also hold a secret, or be unreadable here.
  return stats.isFile() && (mode & constants.S_IROTH) !== 0
    ? [{ path: imagePath, content: { file: path, size: stats.size }, mode }]
    : [];
}

const ALTERNATIVES_DIRECTORY = '/var/lib/dpkg/alternatives';

/**
 * Returns the symlinks of Debian's alternatives system, such as `/usr/bin/java` → `/etc/alternatives/java` → a packaged
 * file. Neither link belongs to a package.
 */
function alternatives(paths: ReadonlySet<string>): string[] {
  return readdirSync(ALTERNATIVES_DIRECTORY).flatMap((name) => {
    const [, link = '', ...rest] = readFileSync(join(ALTERNATIVES_DIRECTORY, name), 'utf8').split(
      '\n',
    );
    const others = rest.slice(0, rest.indexOf(''));
    const all = [name, link, ...others];
    return all.flatMap((choice, i) => {
      if (i % 2 === 1) return [];
      const alternativePath = `/etc/alternatives/${choice}`;
      const isLink =
        lstatSync(alternativePath, { throwIfNoEntry: false })?.isSymbolicLink() === true;
      return isLink && paths.has(readlinkSync(alternativePath))
        ? [alternativePath, all[i + 1] as string]
        : [];
    });
  });
}
