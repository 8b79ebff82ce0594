/**
 * Reads history files.
 *
 * The supported formats are hermes JSON Lines, all variants of Jepsen's EDN, a JSON array (elle-cli), Jepsen logs
 * (Porcupine's etcd histories), tables (CSV) and the formats in `tools/`, each optionally compressed with gzip. The
 * format is detected from the start of the file. For any input, the result is either a history or a `UserError` that
 * gives the file, the line, what was found and what was expected. A truncated last record, left by a crash of the
 * writer, is dropped with a note. Unknown fields are preserved.
 */
import { isAscii } from 'node:buffer';
import { basename } from 'node:path';
import { capitalize } from '../base/format.ts';
import { fileError } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';
import type { ReadProgress, BlockConsumer } from './block-feeder.ts';
import type { ColumnMap } from './import/rows/fields.ts';
import {
  type FormatReader,
  SUPPORTED_FORMATS,
  createFormatReader,
} from './import/readers/format-readers.ts';
import { type Format, detectFileFormat } from './import/readers/sniff.ts';
import type { ChooseTies } from './import/rows/tied-times.ts';
import { HistoryParser, type ParserOptions, type ReadHistory } from './history-parser.ts';
import { limitingGaps } from './limits.ts';
import { type Order, OutOfOrder } from './import/normalize/reorder.ts';
import { etcdOperationFiles } from './etcd-directory.ts';
import { readEtcdReport } from './import/tools/etcd-report.ts';
import { isEtcdOperations } from './import/tools/etcd-requests.ts';
import { rejectContainer } from './import/readers/unsupported-containers.ts';
import type { TimeoutPolicy } from './timed-out.ts';
import { LegacyEncodingError, eachText, decodingConsumer } from './text-blocks.ts';

export interface ReadOptions {
  /** Maps fields to the columns of a table. By default, the mapping is inferred from the first row. */
  readonly map?: ColumnMap | undefined;
  /** How to interpret a failure that reports a timeout. By default, it is a definite failure. */
  readonly timedOut?: TimeoutPolicy | undefined;
  /** Called if both the lines and the times may give the order of events. By default, the lines do. */
  readonly chooseOrder?: () => Order;
  /** Called if events are sorted by time. By default, an operation overlaps those that end when it starts. */
  readonly chooseTies?: ChooseTies;
  /** A progress callback that receives the number of bytes read so far and the size of the file. */
  readonly onRead?: ReadProgress | undefined;
}

/** Reads a history file, or the report directory of an etcd robustness test. Throws a `UserError` for invalid input. */
export async function readHistory(path: string, options: ReadOptions = {}): Promise<ReadHistory> {
  try {
    const etcdFiles = await etcdOperationFiles(path);
    if (etcdFiles.length === 0) return await readWithEncoding(path, options, false);
    rejectColumnMap(basename(path), options.map);
    return await readEtcdReport(path, etcdFiles);
  } catch (error) {
    if (!(error instanceof LegacyEncodingError)) throw toUserError(path, error);
  }
  try {
    const result = await readWithEncoding(path, options, true);
    const note = `${basename(path)}: the file is not valid UTF-8 and was read as Windows-1252; non-ASCII characters may be displayed incorrectly, but remain distinct`;
    return { ...result, notes: [note, ...result.notes] };
  } catch (error) {
    throw toUserError(path, error);
  }
}

async function readWithEncoding(
  path: string,
  options: ReadOptions,
  legacy: boolean,
  order: ParserOptions['order'] = 'detect',
): Promise<ReadHistory> {
  const { take, reserve, found } = createReader(path, options, order);
  const onProgress: ReadProgress = (read, of) => {
    reserve(read / of);
    options.onRead?.(read, of);
  };
  try {
    await eachText(path, take, { legacy, onProgress });
    return found();
  } catch (error) {
    if (!(error instanceof OutOfOrder)) throw error;
    return readWithEncoding(path, options, legacy, options.chooseOrder ?? (() => 'lines'));
  }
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
/** Text is decoded in chunks of about this size, because V8 frees a larger string only in a full garbage collection. */
const CHUNK_BYTES = 100_000;
/** The number of bytes used to detect the format. */
const SNIFF_BYTES = 4096;
/** A JSON or EDN line that is longer than this is passed to its reader in parts. */
const LONG_LINE_BYTES = 1 << 19;

interface TextReader {
  readonly take: BlockConsumer;
  /** Reserves memory for the whole history, given the fraction of it that has been read. */
  readonly reserve: (fraction: number) => void;
  /** Returns the result after the last block. */
  readonly found: () => ReadHistory;
}

function createReader(
  path: string,
  { map, timedOut, chooseTies }: ReadOptions,
  order?: ParserOptions['order'],
): TextReader {
  let parser: HistoryParser | undefined;
  let reader: FormatReader | undefined;
  let history: ReadHistory | undefined;
  const take: BlockConsumer = (bytes, last) => {
    if (reader === undefined) {
      const format = detectFormat(bytes.toString('utf8', 0, SNIFF_BYTES), path, map);
      parser = new HistoryParser({
        name: basename(path),
        external: format !== 'jsonl',
        timedOut,
        chooseTies,
        ...(order && { order }),
      });
      reader = createFormatReader(format, parser, map);
    }
    let end = bytes.lastIndexOf(NEWLINE) + 1;
    // A whole JSON or EDN history may be on one line, so a long line is passed on in parts instead of being buffered.
    if (reader.reads === 'objects' && !last && bytes.length - end > LONG_LINE_BYTES)
      end = Math.max(end, bytes.lastIndexOf('}') + 1);
    for (let from = 0, to = 0; from < end; from = to) {
      const nextLine = bytes.indexOf(NEWLINE, from + CHUNK_BYTES) + 1;
      to = nextLine === 0 ? end : Math.min(nextLine, end);
      const chunk = bytes.subarray(from, to);
      if (reader.pushAscii !== undefined && isAscii(chunk)) reader.pushAscii(chunk);
      else reader.push(chunk.toString());
    }
    if (!last) return end;
    history = reader.finish(bytes.toString('utf8', end));
    return bytes.length;
  };
  return {
    take: limitingGaps(take, {
      name: basename(path),
      countEvents: () => reader?.countEvents() ?? 0,
      isLineBased: () => reader?.reads === 'lines',
    }),
    reserve: (fraction) => parser?.reserve(fraction),
    found: () => history as ReadHistory,
  };
}

/** Returns the format of a file that starts with `prefix`. Throws a `UserError` if that format cannot be read. */
function detectFormat(prefix: string, path: string, map: ColumnMap | undefined): Format {
  const name = basename(path);
  rejectContainer(prefix, path);
  if (prefix.includes('\0'))
    throw new UserError(
      `${path} is a binary file, not a history.`,
      `${capitalize(SUPPORTED_FORMATS)}.`,
    );
  if (isEtcdOperations(prefix))
    throw new UserError(
      `${name} holds the operations of only one client of an etcd robustness test.`,
      'Specify the report directory, which contains client-N/operations.json for every client.',
    );
  const format = detectFileFormat(path, prefix, map);
  if (format === 'dbcop' || format === 'plume') rejectColumnMap(name, map);
  return format;
}

function rejectColumnMap(name: string, map: ColumnMap | undefined): void {
  if (map !== undefined)
    throw new UserError(
      `--map does not apply to ${name}, whose format has fixed fields.`,
      'Omit the flag.',
    );
}

function toUserError(path: string, error: unknown): unknown {
  if (error instanceof UserError) return error;
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT') return new UserError(`the file ${path} does not exist.`);
  if (code === 'EISDIR')
    return new UserError(`${path} is a directory.`, 'Specify the history file in it.');
  return code === undefined ? error : fileError(path, 'read', error);
}
