/** Reads the files that the clients of one run have written, and recognizes files that may belong together. */
import { basename } from 'node:path';
import { type ColumnMap, type Part, rejectUnjoinable, shareClients } from './import/importer.ts';
import { type ReadOptions, parseHistory, readHistory } from './read.ts';
import { readHead } from './text-blocks.ts';

/** Reads each file on its own. An empty one belongs to a client that was stopped before its first operation. */
export async function readParts(paths: readonly string[], options: ReadOptions): Promise<Part[]> {
  const areNamesDistinct = new Set(paths.map((path) => basename(path))).size === paths.length;
  const parts: Part[] = [];
  for (const path of paths) {
    if ((await readHead(path).catch(() => undefined)) === '') continue;
    const name = areNamesDistinct ? basename(path) : path;
    const part = { ...(await readHistory(path, { ...options, isPart: true })), name };
    rejectUnjoinable(part);
    parts.push(part);
  }
  return parts;
}

/** Matches the index of the first event, in EDN or JSON. */
const FIRST_INDEX = /(?::index|"index"\s*:)\s*0\b/;

/**
 * Decides from their first lines whether files may hold the clients of one run. Jepsen numbers the events and the clients
 * of every run from 0, so files that repeat both are separate runs. Throws a `UserError` if a file cannot be joined.
 */
export async function mayBeOneRun(paths: readonly string[], map?: ColumnMap): Promise<boolean> {
  const indexed: Part[] = [];
  for (const name of paths) {
    const text = await readHead(name).catch(() => '');
    if (text === '') continue;
    const head = { ...parseHistory(text, name, { map }), name };
    rejectUnjoinable(head);
    // Early versions of Jepsen wrote no indices.
    if (!FIRST_INDEX.test(text) && basename(name) !== 'history.edn') continue;
    indexed.push(head);
    if (shareClients(indexed)) return false;
  }
  return true;
}
