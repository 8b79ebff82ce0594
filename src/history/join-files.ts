/** Joins the files that the clients of one run have written, and recognizes files that may belong together. */
import { appendFile } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { fileError } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';
import type { HistoryEvent } from './event.ts';
import { type ColumnMap, findTableHeader } from './import/importer.ts';
import { parseHistory, readHistory } from './read.ts';
import { readHead, readText } from './read-text.ts';
import { createSpoolDirectory } from './spool.ts';

/** What the beginning of a file shows. */
export interface ClientFile {
  readonly path: string;
  /** The title and the header of a table, which only the first file contributes. */
  readonly preamble: readonly string[];
  readonly clients: ReadonlySet<HistoryEvent['process']>;
}

const NEWLINE = 0x0a;

/** Writes the files to a temporary one, and returns its path. */
export async function joinFiles(files: readonly ClientFile[]): Promise<string> {
  const joined = join(createSpoolDirectory(), `joined${findExtension(files[0]?.path ?? '')}`);
  for (const [i, { path, preamble }] of files.entries()) {
    const text = await readText(path);
    await appendFile(joined, dropLines(text, i === 0 ? 0 : preamble.length));
    if (text.at(-1) !== NEWLINE) await appendFile(joined, '\n');
  }
  return joined;
}

/** The readers count dates from the first one in their file, so only the joined history shows whether its parts overlap. */
export async function overlapInTime(
  joined: string,
  files: readonly ClientFile[],
  map?: ColumnMap,
): Promise<boolean> {
  const { events } = (await readHistory(joined, { map, isJoined: true })).history;
  const owners = new Map(files.flatMap(({ clients }, i) => [...clients].map((each) => [each, i])));
  const sequence = events.flatMap(({ process }) => owners.get(process) ?? []);
  const stretches = sequence.filter((owner, i) => owner !== sequence[i - 1]);
  return events[0]?.untimedClient !== undefined || new Set(stretches).size < stretches.length;
}

/** Throws a `UserError` at the first file that cannot be part of the same run, which among separate histories is usually the second. */
export async function inspectFiles(
  paths: readonly string[],
  map?: ColumnMap,
): Promise<ClientFile[]> {
  const files: ClientFile[] = [];
  const owners = new Map<HistoryEvent['process'], string>();
  for (const path of paths) {
    const file = await inspectFile(path, map);
    const [first = file] = files;
    if (describeFormat(file) !== describeFormat(first))
      throw cannotJoin(`${first.path} and ${path} differ in their format or their columns`);
    for (const client of file.clients) {
      if (owners.has(client))
        throw cannotJoin(`${owners.get(client)} and ${path} both have the client ${client}`);
      owners.set(client, path);
    }
    files.push(file);
  }
  return files;
}

/** Throws a `UserError` if nothing orders the file's operations relative to those of other files. */
async function inspectFile(path: string, map?: ColumnMap): Promise<ClientFile> {
  const { text, isWhole } = await readHead(path).catch((error: unknown) => {
    throw error instanceof UserError ? error : fileError(path, 'read', error);
  });
  const head = parseHistory(text, path, { map });
  // The events inside a JSON object are found only when it ends.
  const { history, hasHeader, isTextForm } =
    isWhole || head.history.events.length > 0 ? head : await readHistory(path, { map });
  if (hasHeader || isTextForm === true) throw cannotJoin(`${path} is the history of a whole run`);
  const { events } = history;
  const lastNs = events.at(-1)?.time ?? 0;
  // Transactions without invocations are all concurrent, so they need no times.
  if (events.length > 1 && lastNs === 0 && events[0]?.untimedClient === undefined)
    throw cannotJoin(`${path} has no times`);
  const named = events.filter(({ type, unknownClient }) => type === 'invoke' && !unknownClient);
  return {
    path,
    preamble: text.split('\n', findTableHeader(path, text, map) + 1),
    clients: new Set(named.map(({ process, untimedClient }) => untimedClient ?? process)),
  };
}

function cannotJoin(reason: string): UserError {
  return new UserError(
    `the files cannot be joined: ${reason}.`,
    'They must have the same fields, different clients and times from a common clock.',
  );
}

function describeFormat({ path, preamble }: ClientFile): string {
  return `${findExtension(path)} ${preamble.at(-1)?.trim()}`;
}

function findExtension(path: string): string {
  return extname(basename(path, '.gz'));
}

function dropLines(text: Buffer, count: number): Buffer {
  let start = 0;
  for (let i = 0; i < count; i++) start = text.indexOf(NEWLINE, start) + 1 || text.length;
  return text.subarray(start);
}
