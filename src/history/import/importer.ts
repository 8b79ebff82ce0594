/**
 * The entry point of the importer, which reads the files of other tools and infers their format and their fields. No
 * code outside `import/` may call any other module in it. A history that hermes has recorded (`recording.ts`) does not
 * come here. `checkers/analyze/import/` then interprets the operations.
 */
import { basename } from 'node:path';
import { capitalize } from '../../base/format.ts';
import { UserError } from '../../base/user-error.ts';
import type { FormatReader } from '../formats/format-reader.ts';
import { isEtcdOperations } from '../formats/etcd-operations.ts';
import { HistoryParser, type ReadHistory } from '../history-parser.ts';
import type { TimeoutPolicy } from '../timed-out.ts';
import { EventImporter, type Ordering } from './normalize/event-importer.ts';
import { createFormatReader, SUPPORTED_FORMATS } from './readers/format-readers.ts';
import { detectFileFormat, type Format } from './readers/sniff.ts';
import { hasFence, removeFences } from './readers/fences.ts';
import { readPreamble } from './readers/surrounding-text.ts';
import { rejectContainer } from './readers/unsupported-containers.ts';
import type { ColumnMap } from './rows/fields.ts';
import type { ChooseReading } from '../formats/record-sink.ts';
import { readEtcdReport } from './tools/etcd-report.ts';

export { createColumnarImport } from './columnar/columnar-import.ts';
export { OutOfOrderRow } from './columnar/operation-rows.ts';
export {
  joinHistories,
  overlapInTime,
  type Part,
  rejectUnjoinable,
  shareClients,
} from './join-histories.ts';
export { chooseLineOrder } from './merged-logs.ts';
export { type Order, OutOfOrder } from './rows/reorder.ts';
export { type ColumnMap, parseColumnMap } from './rows/fields.ts';
export type { ChooseReading, Ordering };

export interface ImportOptions {
  /** Whether the file is one of several of a run, so that only the times order its events. */
  readonly isPart?: boolean;
  /** Maps fields to the columns of a table. By default, the mapping is inferred from the first row. */
  readonly map?: ColumnMap | undefined;
  /** How to interpret a failure that reports a timeout. By default, it is a definite failure. */
  readonly timedOut?: TimeoutPolicy | undefined;
  /** Decides what the file leaves open. By default, an operation overlaps those that end when it starts. */
  readonly chooseReading?: ChooseReading;
}

/** The number of bytes used to detect the format. */
const SNIFF_BYTES = 4096;

/** Returns the reader for a file that starts with this block. Throws a `UserError` if its format cannot be read. */
export function createImportReader(
  path: string,
  firstBlock: Buffer,
  options: ImportOptions,
  order: Ordering,
): FormatReader {
  const prefix = firstBlock.toString('utf8', 0, SNIFF_BYTES);
  const create = (start: string): FormatReader => createReader(path, start, prefix, options, order);
  if (!hasFence(prefix)) return create(prefix);
  let text = '';
  return {
    reads: 'whole text',
    push: (chunk) => void (text += chunk),
    countEvents: () => 0,
    reserve() {},
    finish(last) {
      const history = removeFences(text + last);
      const end = history.lastIndexOf('\n') + 1;
      const reader = create(history.trimStart().slice(0, SNIFF_BYTES));
      reader.push(history.slice(0, end));
      return reader.finish(history.slice(end));
    },
  };
}

/** `start` is the start of the history, and `prefix` that of the file. */
function createReader(
  path: string,
  start: string,
  prefix: string,
  { map, timedOut, chooseReading, isPart = false }: ImportOptions,
  order: Ordering,
): FormatReader {
  const format = detectFormat(start, path, map);
  const external = format !== 'jsonl' && format !== 'reformatted';
  // The standard fields define `time` as the order of events, so the order of the lines is not an alternative.
  const isByTime = !external || isPart;
  const ordering: Ordering = typeof order === 'function' && isByTime ? () => 'time' : order;
  const importer = new EventImporter(timedOut, ordering, isPart);
  const parser = new HistoryParser({ name: basename(path), external, importer, chooseReading });
  for (const field of readPreamble(prefix)) parser.outerField(...field);
  return createFormatReader(format, parser, map);
}

/** Returns a parser for records that a columnar reader has already extracted and ordered. */
export function createImportParser(name: string): HistoryParser {
  return new HistoryParser({ name, external: true, importer: new EventImporter() });
}

/** Reads the report of an etcd robustness test from the `operations.json` files of its clients. */
export function importEtcdReport(
  path: string,
  files: readonly string[],
  { map }: ImportOptions,
): Promise<ReadHistory> {
  rejectColumnMap(basename(path), map);
  return readEtcdReport(path, files);
}

/** Throws a `UserError` if the start of a file shows that it is not text. */
export function rejectBinary(prefix: string, path: string): void {
  rejectContainer(prefix, path);
  if (prefix.includes('\0'))
    throw new UserError(
      `${path} is a binary file, not a history.`,
      `${capitalize(SUPPORTED_FORMATS)}. UTF-16 needs a byte order mark.`,
    );
}

/** Returns the format of a file that starts with `prefix`. Throws a `UserError` if that format cannot be read. */
function detectFormat(prefix: string, path: string, map: ColumnMap | undefined): Format {
  const name = basename(path);
  rejectBinary(prefix, path);
  if (/\r./.test(prefix) && !prefix.includes('\n'))
    throw new UserError(
      `the lines of ${name} end with a carriage return; expected a line feed.`,
      String.raw`Convert the file, as in tr '\r' '\n'.`,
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
