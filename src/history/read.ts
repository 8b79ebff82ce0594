/**
 * Reads history files.
 *
 * The supported formats are hermes JSON Lines, all variants of Jepsen's EDN, a JSON array (elle-cli), Jepsen logs
 * (Porcupine's etcd histories) and tables (CSV), each optionally compressed with gzip. The format is detected from the
 * start of the file. For any input, the result is either a history or a `UserError` that gives the file, the line, what
 * was found and what was expected. A truncated last record, left by a crash of the writer, is dropped with a note.
 * Unknown fields are preserved.
 */
import { basename } from 'node:path';
import { capitalize } from '../base/format.ts';
import { fileError } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';
import type { ReadProgress, BlockConsumer } from './block-feeder.ts';
import { CsvEvents } from './formats/csv-events.ts';
import { EdnEvents } from './formats/edn-events.ts';
import type { ColumnMap } from './formats/fields.ts';
import { JsonObjects } from './formats/json-objects.ts';
import { readLists } from './formats/list-rows.ts';
import { LogEvents } from './formats/log-events.ts';
import { NamedFields } from './formats/named-fields.ts';
import type { RecordSink } from './formats/record-sink.ts';
import { type Format, detectFileFormat } from './formats/sniff.ts';
import { readSnippets } from './formats/snippet-events.ts';
import {
  HistoryParser,
  SUPPORTED_FORMATS,
  type ReadHistory,
  NO_EVENTS_MESSAGE,
} from './history-parser.ts';
import { rejectContainer } from './unsupported-containers.ts';
import type { TimeoutPolicy } from './timed-out.ts';
import { LegacyEncodingError, eachText, decodingConsumer } from './text-blocks.ts';

export interface ReadOptions {
  /** Maps fields to the columns of a table. By default, the mapping is inferred from the first row. */
  readonly map?: ColumnMap | undefined;
  /** How to interpret a failure that reports a timeout. By default, it is a definite failure. */
  readonly timedOut?: TimeoutPolicy | undefined;
  /** Receives the number of bytes read and the size of the file. */
  readonly onRead?: ReadProgress | undefined;
}

/** Reads a file in blocks. Throws a `UserError`. */
export async function readHistory(path: string, options: ReadOptions = {}): Promise<ReadHistory> {
  try {
    return await readAs(path, options, false);
  } catch (error) {
    if (!(error instanceof LegacyEncodingError)) throw toUserError(path, error);
  }
  try {
    const read = await readAs(path, options, true);
    const note = `${basename(path)}: the file is not valid UTF-8 and was read as Windows-1252; non-ASCII characters may be displayed incorrectly, but remain distinct`;
    return { ...read, notes: [note, ...read.notes] };
  } catch (error) {
    throw toUserError(path, error);
  }
}

async function readAs(path: string, options: ReadOptions, legacy: boolean): Promise<ReadHistory> {
  const { take, found } = createReader(path, options);
  await eachText(path, take, { legacy, between: options.onRead });
  return found();
}

/** Parses a history from a string, as if it were a file with the given name. Throws a `UserError`. */
export function parseHistory(
  text: string,
  name = 'history.jsonl',
  options: ReadOptions = {},
): ReadHistory {
  const { take, found } = createReader(name, options);
  decodingConsumer(take)(Buffer.from(text), true);
  return found();
}

const NEWLINE = 0x0a;
/** The number of bytes used to detect the format. */
const SNIFF_BYTES = 4096;

/** Returns a consumer for the text of a history, and a function that returns the result after the last block. */
function createReader(
  path: string,
  options: ReadOptions,
): { take: BlockConsumer; found: () => ReadHistory } {
  const openFrontEnd = (prefix: string): FrontEnd => {
    rejectContainer(prefix, path);
    if (prefix.includes('\0'))
      throw new UserError(
        `${path} is a binary file, not a history.`,
        `${capitalize(SUPPORTED_FORMATS)}.`,
      );
    return frontEnd(detectFileFormat(path, prefix, options.map), basename(path), options);
  };
  let front: FrontEnd | undefined;
  let history: ReadHistory | undefined;
  const take: BlockConsumer = (bytes, last) => {
    front ??= openFrontEnd(bytes.toString('utf8', 0, SNIFF_BYTES));
    const end = bytes.lastIndexOf(NEWLINE) + 1;
    if (end > 0) front.lines(bytes.toString('utf8', 0, end));
    if (!last) return end;
    history = front.finish(bytes.toString('utf8', end));
    return bytes.length;
  };
  return { take, found: () => history as ReadHistory };
}

/** Consumes complete lines, and then the text after the last line break. */
interface FrontEnd {
  lines(text: string): void;
  finish(last: string): ReadHistory;
}

function frontEnd(format: Format, name: string, { map, timedOut }: ReadOptions): FrontEnd {
  const parser = new HistoryParser({ name, external: format !== 'jsonl', timedOut });
  if (format === 'jsonl')
    return {
      lines: (text) => eachLine(text, (line) => parser.line(line)),
      finish: (last) => parser.finish(last),
    };
  const reader = readerOf(format, parser, map);
  return {
    lines: (text) => reader.push(text),
    finish(last) {
      reader.push(last);
      reader.finish();
      return parser.finish('');
    },
  };
}

/** A reader for one external format. */
interface FormatReader {
  push(text: string): void;
  finish(): void;
}

function readerOf(
  format: Exclude<Format, 'jsonl'>,
  parser: RecordSink,
  map: ColumnMap | undefined,
): FormatReader {
  switch (format) {
    case 'edn':
      return new EdnEvents(new NamedFields(parser, map));
    case 'json':
      return new JsonObjects(new NamedFields(parser, map));
    case 'snippet':
      return buffered((text) => readSnippets(text, new NamedFields(parser, map)));
    case 'lists':
      return buffered((text) => readLists(text, parser, map));
    case 'csv': {
      const table = new CsvEvents(parser, map);
      return {
        push: (text) => eachLine(text, (line) => table.line(line)),
        finish: () => table.finish(),
      };
    }
    case 'log': {
      const log = new LogEvents(new NamedFields(parser, map));
      return {
        push: (text) => eachLine(text, (line) => log.line(line)),
        finish: () => log.finish(NO_EVENTS_MESSAGE),
      };
    }
  }
}

function buffered(read: (text: string) => void): FormatReader {
  let all = '';
  return { push: (text) => void (all += text), finish: () => read(all) };
}

/** Calls `take` with each line, without its line break. */
function eachLine(text: string, take: (line: string) => void): void {
  const lines = text.split('\n');
  if (lines.at(-1) === '') lines.pop();
  for (const line of lines) take(line);
}

function toUserError(path: string, error: unknown): unknown {
  if (error instanceof UserError) return error;
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT') return new UserError(`the file ${path} does not exist.`);
  if (code === 'EISDIR')
    return new UserError(`${path} is a directory.`, 'Specify the history file in it.');
  return code === undefined ? error : fileError(path, 'read', error);
}
