/**
 * Collects the part of hermes that runs in containers: the entry points and everything that they import. It works both
 * from source and from a build.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { dirname, extname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { AGENT_PATH, AGENT_SCRIPT } from './agent-script.ts';
import { insidePath } from '../inside-paths.ts';
import type { TarEntry } from './tar-entry.ts';

/** The source root of this file: `src`, or `dist/src` in a build. */
export const SOURCE = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/, '');

/** The entry points that run in containers, relative to SOURCE and without the extension. */
const ENTRIES = [
  'kv/server/main',
  'cluster/docker/inside/launch',
  'cluster/docker/inside/hub',
  'cluster/docker/inside/sandbox-agent',
  'cluster/docker/inside/tunnel',
  'cluster/docker/inside/measure',
  'cluster/docker/inside/copy-files',
  'cluster/docker/inside/by-hand',
  'cluster/disk/main',
  'cluster/clock/main',
  'extensions/steps/relay/inside/agent',
  'extensions/suite/inside/agent',
  'extensions/suite/inside/terminate',
] as const;

/** The entry points that run on remote hosts. */
export const HOST_ENTRIES = [
  'kv/server/main',
  'cluster/hosts/inside/look',
  'cluster/hosts/inside/agent',
  'cluster/hosts/inside/build',
  'cluster/netns/abilities',
] as const;

export interface ProgramFiles {
  /** A hash of the paths and contents, which changes exactly when the shipped code changes. */
  readonly hash: string;
  /** Returns the files for the image, always as JavaScript. */
  readonly entries: () => TarEntry[];
}

/** Reads the entry points and their transitive imports. Throws if an import is missing or names a package. */
export function programFiles(
  source: string = SOURCE,
  entryPoints: readonly string[] = ENTRIES,
  extension: string = extname(import.meta.url),
): ProgramFiles {
  const files = new Map<string, string>();
  const pending = entryPoints.map((entry) => join(source, entry + extension));
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    if (files.has(path)) continue;
    const text = readFileSync(path, 'utf8');
    files.set(path, text);
    pending.push(...findImports(text, path));
  }
  const imageFiles = [...files].map(([path, text]): [string, string] => {
    const imagePath = insidePath(path, source);
    if (imagePath === undefined) throw new Error(`${path} is outside ${source}`);
    return [imagePath, text];
  });
  imageFiles.push(['/opt/hermes/package.json', packageText(source)]);
  if (entryPoints === ENTRIES) imageFiles.push([AGENT_PATH, AGENT_SCRIPT]);
  imageFiles.sort(([a], [b]) => (a < b ? -1 : 1));
  const hash = createHash('sha256').update(JSON.stringify([RECIPE, extension, imageFiles]));
  return {
    hash: hash.digest('hex').slice(0, 12),
    entries: () =>
      withoutWarnings(() =>
        imageFiles.map(([path, text]) =>
          toTarEntry(path, extension === '.ts' && path.endsWith('.js') ? strip(text) : text),
        ),
      ),
  };
}

/** The version of the transformation applied to the image's files. Increment it when the transformation changes. */
const RECIPE = 2;

function toTarEntry(path: string, text: string): TarEntry {
  return { path: path.slice(1), content: { bytes: Buffer.from(text, 'utf8') } };
}

/** Strips types and rewrites imports to `.js`, so that containers need not do so at startup. */
function strip(text: string): string {
  const javascript = stripTypeScriptTypes(text);
  return javascript.replaceAll(IMPORT, (all) => all.replace(/\.ts'/, ".js'"));
}

/** Suppresses Node's warning that type stripping is experimental. Running from source relies on that feature anyway. */
function withoutWarnings<T>(work: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return work();
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** Matches `import … from 'x'`, `export … from 'x'`, `import 'x'` and `import('x')`, but not type-only imports. */
const IMPORT =
  /^(?:import|export)\s+(?!type\b)(?:[^'"`;]*?\sfrom\s+)?['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)/gm;

function findImports(text: string, path: string): string[] {
  const importedFiles: string[] = [];
  for (const [, staticImport, dynamicImport] of text.matchAll(IMPORT)) {
    const name = staticImport ?? dynamicImport ?? '';
    if (name.startsWith('node:')) continue;
    if (!name.startsWith('.'))
      throw new Error(`${path} imports ${name}, but packages are not available in containers`);
    importedFiles.push(resolve(dirname(path), name));
  }
  return importedFiles;
}

/** Returns the image's package.json, which marks the files as ES modules and records the version. */
function packageText(source: string): string {
  const file = ['../package.json', '../../package.json']
    .map((up) => join(source, up))
    .find((path) => existsSync(path));
  if (file === undefined) throw new Error(`no package.json found above ${source}`);
  const { name, version, type } = JSON.parse(readFileSync(file, 'utf8')) as Record<string, string>;
  return `${JSON.stringify({ name, version, type })}\n`;
}
