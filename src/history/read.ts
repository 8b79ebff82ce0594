/**
 * Reads history files.
 *
 * The supported formats are hermes JSON Lines, all variants of Jepsen's EDN, a JSON array (elle-cli), Jepsen logs
 * (Porcupine's etcd histories), tables (CSV) and the formats in `import/tools/`, each optionally compressed with gzip. The
 * format is detected from the start of the file. For any input, the result is either a history or a `UserError` that
 * gives the file, the line, what was found and what was expected. A truncated last record, left by a crash of the
 * writer, is dropped with a note. Unknown fields are preserved.
 */
import { isAscii } from 'node:buffer';
import { basename } from 'node:path';
import { InvalidTextError } from '../base/decode-text.ts';
import { fileError } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';
import type { ReadProgress, BlockConsumer } from './block-feeder.ts';
import { etcdOperationFiles } from './etcd-directory.ts';
import type { FormatReader } from './formats/format-reader.ts';
import { createJsonLinesReader } from './formats/json-lines.ts';
import { HistoryParser, type ReadHistory } from './history-parser.ts';
import {
  chooseLineOrder,
  createImportReader,
  importEtcdReport,
  type ImportOptions,
  type Order,
  type Ordering,
  OutOfOrder,
  rejectBinary,
} from './import/importer.ts';
import { limitingGaps } from './limits.ts';
import { isRecording } from './recording.ts';
import { eachText, readHead } from './text-blocks.ts';

export interface ReadOptions extends ImportOptions {
  /** Called if both the lines and the times may give the order of events. By default, the lines do. */
  readonly chooseOrder?: () => Order;
  /** A progress callback that receives the number of bytes read so far and the size of the file. */
  readonly onRead?: ReadProgress | undefined;
}

/** Reads a history file, or the report directory of an etcd robustness test. Throws a `UserError` for invalid input. */
export async function readHistory(path: string, options: ReadOptions = {}): Promise<ReadHistory> {
  try {
    const etcdFiles = await etcdOperationFiles(path);
    if (etcdFiles.length === 0) return await readEventFile(path, options);
    return await importEtcdReport(path, etcdFiles, options);
  } catch (error) {
    if (error instanceof InvalidTextError) rejectBinary(await readHead(path), path);
    throw toUserError(path, error);
  }
}

async function readEventFile(
  path: string,
  options: ReadOptions,
  order: Ordering = 'detect',
): Promise<ReadHistory> {
  const { take, reserve, found } = createReader(path, options, order);
  const onProgress: ReadProgress = (read, of) => {
    reserve(read / of);
    options.onRead?.(read, of);
  };
  try {
    await eachText(path, take, onProgress);
    return options.isPart === true ? found() : chooseLineOrder(found(), options.chooseReading);
  } catch (error) {
    if (!(error instanceof OutOfOrder)) throw error;
    return readEventFile(path, options, options.chooseOrder ?? (() => 'lines'));
  }
}

/** Parses a history from a string, as if it were a file with the given name. Throws a `UserError`. */
export function parseHistory(
  text: string,
  name = 'history.jsonl',
  options: ReadOptions = {},
): ReadHistory {
  const { take, found } = createReader(name, options);
  take(Buffer.from(text), true);
  return found();
}

const NEWLINE = 0x0a;
/** Text is decoded in chunks of about this size, because V8 frees a larger string only in a full garbage collection. */
const CHUNK_BYTES = 100_000;
/** A JSON or EDN line that is longer than this is passed to its reader in parts. */
const LONG_LINE_BYTES = 1 << 19;

interface TextReader {
  readonly take: BlockConsumer;
  /** Reserves memory for the whole history, given the fraction of it that has been read. */
  readonly reserve: (fraction: number) => void;
  /** Returns the result after the last block. */
  readonly found: () => ReadHistory;
}

function createReader(path: string, options: ReadOptions, order?: Ordering): TextReader {
  let reader: FormatReader | undefined;
  let history: ReadHistory | undefined;
  const take: BlockConsumer = (bytes, last) => {
    reader ??=
      options.map === undefined && isRecording(path, bytes)
        ? createJsonLinesReader(new HistoryParser({ name: basename(path) }))
        : createImportReader(path, bytes, options, order);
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
    reserve: (fraction) => reader?.reserve(fraction),
    found: () => history as ReadHistory,
  };
}

function toUserError(path: string, error: unknown): unknown {
  if (error instanceof UserError) return error;
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT') return new UserError(`the file ${path} does not exist.`);
  if (code === 'EISDIR')
    return new UserError(`${path} is a directory.`, 'Specify the history file in it.');
  return code === undefined ? error : fileError(path, 'read', error);
}
