/**
 * Lists and serves the files in a run directory. It never serves a file outside that directory, even through a symlink.
 */
import { createReadStream } from 'node:fs';
import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { Readable } from 'node:stream';
import { getMimeType } from 'hono/utils/mime';
import { FILE_POLICY } from './guard.ts';
import type { FileEntry } from './run-page.ts';

export interface RunEntry {
  /** The path relative to the run directory, which is empty for the directory itself. */
  readonly path: string;
  readonly real: string;
  readonly isDirectory: boolean;
}

/** Resolves a path within a run directory. Returns undefined if it does not exist or leads outside. */
export async function resolveEntry(dir: string, path: string): Promise<RunEntry | undefined> {
  try {
    const [root, real] = await Promise.all([realpath(dir), realpath(join(dir, path))]);
    if (real !== root && !real.startsWith(`${root}${sep}`)) return undefined;
    return { path, real, isDirectory: (await stat(real)).isDirectory() };
  } catch {
    return undefined;
  }
}

/** Lists a directory's files and then its subdirectories, each sorted by name. */
export async function listFiles({ real }: RunEntry): Promise<FileEntry[]> {
  const entries = await readdir(real, { withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile() || entry.isDirectory())
    .toSorted(
      (a, b) => Number(a.isDirectory()) - Number(b.isDirectory()) || (a.name < b.name ? -1 : 1),
    );
  return Promise.all(
    files.map(async (entry) => ({
      name: entry.name,
      bytes: entry.isFile() ? (await stat(join(real, entry.name))).size : null,
    })),
  );
}

const SHOWN_AS_IS = /^(?:text\/html|image\/)/;

export function fileResponse({ real }: RunEntry): Response {
  const mimeType = getMimeType(basename(real)) ?? '';
  const isBinary = /\.(?:gz|jepsen|fressian)$/.test(real);
  const type = SHOWN_AS_IS.test(mimeType)
    ? mimeType
    : isBinary
      ? 'application/octet-stream'
      : 'text/plain; charset=utf-8';
  return new Response(toWebStream(createReadStream(real)), {
    headers: {
      'content-type': type,
      'content-security-policy': FILE_POLICY,
    },
  });
}

/** Returns the header that makes a browser download a response. Unusual characters in the name become dashes. */
export function downloadHeaders(name: string): Record<string, string> {
  return { 'content-disposition': `attachment; filename="${name.replaceAll(/[^\w.-]+/g, '-')}"` };
}

export function toWebStream(stream: Readable): ReadableStream {
  return Readable.toWeb(stream) as ReadableStream;
}
