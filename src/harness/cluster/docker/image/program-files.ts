/**
 * The part of hermes that runs in containers, as files of the image: the programs that are started there, and all
 * that they import. Works with the sources and with a build.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import module from 'node:module'; // no name that Node 20 lacks: the library is to say there what it needs
import { dirname, extname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { insidePath } from '../inside-paths.ts';
import type { TarEntry } from './tar.ts';

/** The folder of sources to which this file belongs: `src`, or `dist/src` when built. */
export const SOURCE = fileURLToPath(new URL('../../../..', import.meta.url)).replace(/\/$/, '');

/** What is started in containers, below SOURCE, without the extension. */
const ENTRIES = [
  'kv/server/main',
  'harness/cluster/docker/inside/launch',
  'harness/cluster/docker/inside/hub',
  'harness/cluster/docker/inside/tunnel',
  'harness/cluster/docker/inside/measure',
  'harness/cluster/docker/inside/by-hand',
] as const;

/** What is started on other machines. */
export const HOST_ENTRIES = [
  'kv/server/main',
  'harness/cluster/hosts/inside/look',
  'harness/cluster/hosts/inside/agent',
  'harness/cluster/hosts/inside/build',
  'harness/cluster/netns/abilities',
] as const;

export interface ProgramFiles {
  /** Hash of paths and contents: changes when, and only when, what runs in containers changes. */
  readonly hash: string;
  /** The files for the image, always as JavaScript. */
  readonly entries: () => TarEntry[];
}

/** Reads these programs and all that they import. Throws if an import leads nowhere, or to a package. */
export function programFiles(
  source: string = SOURCE,
  started: readonly string[] = ENTRIES,
): ProgramFiles {
  const extension = extname(import.meta.url);
  const files = new Map<string, string>();
  const pending = started.map((entry) => join(source, entry + extension));
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    if (files.has(path)) continue;
    const text = readFileSync(path, 'utf8');
    files.set(path, text);
    pending.push(...importsOf(text, path));
  }
  const named = [...files].map(([path, text]): [string, string] => {
    const inside = insidePath(path, source);
    if (inside === undefined) throw new Error(`${path} is not below ${source}`);
    return [inside, text];
  });
  named.push(['/opt/hermes/package.json', packageText(source)]);
  named.sort(([a], [b]) => (a < b ? -1 : 1));
  const hash = createHash('sha256').update(JSON.stringify([RECIPE, extension, named]));
  return {
    hash: hash.digest('hex').slice(0, 12),
    entries: () =>
      quietly(() =>
        named.map(([path, text]) => entryOf(path, extension === '.ts' ? strip(text) : text)),
      ),
  };
}

/** Raise it when files are translated in another way. */
const RECIPE = 1;

function entryOf(path: string, text: string): TarEntry {
  return { path: path.slice(1), content: { bytes: Buffer.from(text, 'utf8') } };
}

/** Removes types, and makes imports name `.js` files, so that no container has to do it at its start. */
function strip(text: string): string {
  if (text.startsWith('{')) return text;
  const plain = module.stripTypeScriptTypes(text);
  return plain.replaceAll(IMPORT, (all) => all.replace(/\.ts'/, ".js'"));
}

/** Silences Node's warning that stripping types is experimental. Every start from the sources relies on it anyway. */
function quietly<T>(work: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return work();
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** `import … from 'x'`, `export … from 'x'`, `import 'x'`, `import('x')`; not those of types alone. */
const IMPORT =
  /^(?:import|export)\s+(?!type\b)(?:[^'"`;]*?\sfrom\s+)?'([^']+)'|\bimport\(\s*'([^']+)'\s*\)/gm;

function importsOf(text: string, path: string): string[] {
  const found: string[] = [];
  for (const [, still, moving] of text.matchAll(IMPORT)) {
    const name = still ?? moving ?? '';
    if (name.startsWith('node:')) continue;
    if (!name.startsWith('.')) throw new Error(`${path} imports ${name}, which no container has`);
    found.push(resolve(dirname(path), name));
  }
  return found;
}

/** The image's package.json: it makes the files ES modules, and has the version. */
function packageText(source: string): string {
  const file = ['../package.json', '../../package.json']
    .map((up) => join(source, up))
    .find((path) => existsSync(path));
  if (file === undefined) throw new Error(`there is no package.json above ${source}`);
  const { name, version, type } = JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>;
  return `${JSON.stringify({ name, version, type })}\n`;
}
