/**
 * Packages of Debian that are installed on this machine, as files of an image: those that are asked for, all that
 * they depend on, and the essential ones.
 */
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { tool } from '../../netns/tool.ts';
import { merged } from './machine-root.ts';
import type { TarEntry } from './tar.ts';

/** A package, as dpkg describes it. */
export interface Package {
  readonly name: string;
  readonly version: string;
  readonly essential: boolean;
  /** Other package names for which it can stand in. */
  readonly provides: readonly string[];
  /** For each dependency, the names of the packages that fulfil it; one is enough. */
  readonly needs: readonly (readonly string[])[];
}

const FIELDS = ['Package', 'Version', 'Essential', 'Provides', 'Pre-Depends', 'Depends'];
const FORMAT = `\${db:Status-Abbrev}\t${FIELDS.map((field) => `\${${field}}`).join('\t')}\n`;
/** Files that nobody reads in a container. */
const LEFT_OUT = /^\/usr\/share\/(?:doc|man|info|locale|lintian|bug)\//;

/** Undefined: not all of them are installed, or this is no Debian. */
export async function installedPackages(
  names: readonly string[],
): Promise<readonly Package[] | undefined> {
  const said = await tool(['dpkg-query', '--show', `--showformat=${FORMAT}`]).catch(() => '');
  return closureOf(packagesOf(said), names);
}

export function packagesOf(said: string): readonly Package[] {
  return said.split('\n').flatMap((line) => {
    const [status = '', name = '', version = '', essential, provides = '', ...needs] =
      line.split('\t');
    if (!status.startsWith('ii')) return [];
    const needed = needs.flatMap(namesIn);
    return [
      {
        name,
        version,
        essential: essential === 'yes',
        provides: namesIn(provides).flat(),
        needs: needed,
      },
    ];
  });
}

/** `a (>= 1) | b, c:any` → a or b, and c. */
function namesIn(text: string): string[][] {
  const groups = text.split(',').filter((group) => group.trim() !== '');
  return groups.map((group) => group.split('|').map((each) => each.trim().replace(/[\s(:].*/, '')));
}

/** These packages, the essential ones, and all that they need. Undefined: one that was named is not there. */
export function closureOf(
  packages: readonly Package[],
  names: readonly string[],
): readonly Package[] | undefined {
  const named = new Map(packages.toReversed().map((each) => [each.name, each]));
  const standing = new Map(packages.flatMap((each) => each.provides.map((name) => [name, each])));
  const find = (name: string): Package | undefined => named.get(name) ?? standing.get(name);
  const wanted = names.map(find);
  if (wanted.includes(undefined)) return undefined;
  const found = new Set([
    ...(wanted as Package[]),
    ...packages.filter(({ essential }) => essential),
  ]);
  // The loop also visits what is added during it.
  for (const { needs } of found)
    for (const group of needs) {
      const one = group.map(find).find((each) => each !== undefined);
      if (one !== undefined) found.add(one);
    }
  return [...found];
}

/** All files of the packages, and the links by which Debian chooses between alternatives. */
export async function filesOf(packages: readonly Package[]): Promise<readonly TarEntry[]> {
  const said = await tool(['dpkg-query', '--listfiles', ...packages.map(({ name }) => name)]);
  const paths = new Set(said.split('\n').filter((path) => path.startsWith('/') && path !== '/.'));
  return [...paths, ...alternatives(paths)].filter((path) => !LEFT_OUT.test(path)).flatMap(entryOf);
}

function entryOf(path: string): TarEntry[] {
  const found = lstatSync(path, { throwIfNoEntry: false });
  // Links such as `/lib` come from `mergedFolders`.
  if (found === undefined || (found.isSymbolicLink() && path.indexOf('/', 1) < 0)) return [];
  const [inside, mode] = [merged(path).slice(1), found.mode & 0o1777];
  if (found.isSymbolicLink()) return [{ path: inside, content: { link: readlinkSync(path) } }];
  if (found.isDirectory()) return [{ path: inside, content: { folder: true }, mode }];
  return found.isFile() ? [{ path: inside, content: { file: path, size: found.size }, mode }] : [];
}

const CHOICES = '/var/lib/dpkg/alternatives';

/**
 * The links by which Debian chooses a program, such as `/usr/bin/java` → `/etc/alternatives/java` → a file of a
 * package. The two links themselves belong to no package.
 */
function alternatives(paths: ReadonlySet<string>): string[] {
  return readdirSync(CHOICES).flatMap((name) => {
    const [, link = '', ...rest] = readFileSync(join(CHOICES, name), 'utf8').split('\n');
    const others = rest.slice(0, rest.indexOf(''));
    const all = [name, link, ...others];
    return all.flatMap((choice, i) => {
      if (i % 2 === 1) return [];
      const chosen = `/etc/alternatives/${choice}`;
      const there = lstatSync(chosen, { throwIfNoEntry: false })?.isSymbolicLink() === true;
      return there && paths.has(readlinkSync(chosen)) ? [chosen, all[i + 1] as string] : [];
    });
  });
}
