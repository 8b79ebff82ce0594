/**
 * The fast path for reading a history file into typed arrays (columns). It supports hermes's JSON Lines, Jepsen's EDN
 * and logs, JSON and tables, each optionally gzipped. Any other input is left to the slower general reader in
 * `read.ts`.
 */
import { basename } from 'node:path';
import type { Value } from '../base/operation.ts';
import { InvalidTextError } from '../base/decode-text.ts';
import { UserError } from '../base/user-error.ts';
import type { HistoryEvent } from './event.ts';
import type { BlockConsumer } from './block-feeder.ts';
import type { Independent } from './independent.ts';
import { limitingGaps } from './limits.ts';
import { hasMixedForms } from './conventions/canonical-text.ts';
import { HistoryParser } from './history-parser.ts';
import {
  type ColumnMap,
  createColumnarImport,
  createImportParser,
  OutOfOrderRow,
} from './import/importer.ts';
import { isRecording } from './recording.ts';
import { eachText } from './text-blocks.ts';
import type { TimeoutPolicy } from './timed-out.ts';
import { EventPicker } from './columnar/event-picker.ts';
import type { EventReader } from './columnar/event-reader.ts';
import { JsonlReader } from './columnar/jsonl-reader.ts';
import { KeyGroups } from './columnar/key-groups.ts';
import type { ColumnarHistory } from './columnar/columnar-history.ts';
import { ColumnBuilder } from './columnar/column-builder.ts';
import { TxnBuilder } from './columnar/txn-builder.ts';
import { NIL, READ, type TxnKind, type Txns, UNKNOWN, isTxnKind } from './columnar/txns.ts';

export interface ColumnarOptions {
  /**
   * Whether values are `[key value]` tuples, as in `jepsen.independent`. Defaults to `no` for files with a hermes
   * header and to `auto` otherwise.
   */
  readonly independent?: Independent | undefined;
  /** The column mapping for a table. By default it is inferred from the first row. */
  readonly map?: ColumnMap | undefined;
  /** How to interpret a failure caused by a timeout. Defaults to `failed`. */
  readonly timedOut?: TimeoutPolicy | undefined;
  /**
   * The model that the user requested. By default, the model comes from the history's header or is inferred from its
   * operations.
   */
  readonly model?: string | undefined;
  /** Receives a history that is too large to check at once in several parts, each with a subset of the keys. */
  readonly parts?: PartConsumer;
  /**
   * For a table with one row per operation, the number of rows to buffer before emitting their events in time order.
   * Defaults to one million.
   */
  readonly rows?: number;
  /** A progress callback that receives the number of bytes read so far and the size of the file. */
  readonly onRead?: ((read: number, of: number) => void) | undefined;
  /**
   * A callback for when the file needs the general reader. It receives the reason and, if one line is the cause, that
   * line's number.
   */
  readonly onUnsupported?: ((reason: string, line?: number) => void) | undefined;
}

export interface PartConsumer {
  /** Returns whether a history with operations of this name can be checked one subset of keys at a time. */
  readonly supports: (f: string) => boolean;
  /**
   * Consumes a part of the history, which is a subset of its keys with all their operations. The last part is returned
   * by `readColumnar` instead.
   */
  take(part: ColumnarHistory): Promise<void>;
  /** The number of operations to keep in memory. Defaults to 12 million. */
  readonly capacity?: number;
}

/**
 * The default number of operations to keep in memory. They take about 400 MB while reading and 900 MB while checking.
 */
const DEFAULT_CAPACITY = 12_000_000;
/** A history that is N times larger than the memory capacity is split into N times this many parts. */
const PARTS_PER_CAPACITY = 8;
/** Checking one key takes about as much memory as storing this many operations. */
const KEY_WEIGHT = 24;
/** Once operations are being spilled to disk, those in memory use at most this fraction of the capacity. */
const RETAINED_FRACTION = 1 / 32;

/** The number of bytes inspected to detect the format and the transaction kind. */
const SNIFF_BYTES = 1 << 16;

/** Reads a history file into columns. Returns undefined if the file is unreadable or needs the general reader. */
export async function readColumnar(
  path: string,
  options: ColumnarOptions = {},
): Promise<ColumnarHistory | undefined> {
  const columnarRead = new ColumnarRead(options, { path });
  const onProgress = (read: number, of: number): void => {
    options.onRead?.(read, of);
    columnarRead.expect(read / of);
  };
  try {
    const wholeHistory = (await eachText(path, columnarRead.take, onProgress))
      ? columnarRead.finish()
      : undefined;
    return await deliverParts(wholeHistory, columnarRead.groups, options.parts);
  } catch (error) {
    if (error instanceof OutOfOrderRow)
      return await readColumnar(path, { ...options, rows: Infinity });
    if (error instanceof InvalidTextError) return undefined;
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return undefined;
  } finally {
    columnarRead.groups?.close();
  }
}

/**
 * Passes each part of a spilled history except the last to `parts`, and returns the last part. A history that fit in
 * memory is returned whole.
 */
async function deliverParts(
  wholeHistory: ColumnarHistory | undefined,
  groups: KeyGroups | undefined,
  parts: PartConsumer | undefined,
): Promise<ColumnarHistory | undefined> {
  if (wholeHistory === undefined || groups === undefined) return wholeHistory;
  for (let part = 0; part < groups.count - 1; part++)
    await parts?.take(groups.part(part, wholeHistory));
  return groups.part(groups.count - 1, wholeHistory);
}

/**
 * Rereads the operations whose invocations have the given event indices, in order. Throws a `UserError` if the file has
 * changed.
 */
export async function readEvents(
  path: string,
  events: ReadonlySet<number>,
  options: Pick<ColumnarOptions, 'map' | 'rows' | 'timedOut'> = {},
): Promise<readonly HistoryEvent[]> {
  const picker = new EventPicker(events);
  const read = new ColumnarRead(options, { path, picker });
  const reachedEnd = await eachText(path, (bytes, last) =>
    picker.done ? -1 : read.take(bytes, last),
  ).catch((error: unknown) => {
    if (error instanceof OutOfOrderRow) return false;
    throw error;
  });
  if (!(reachedEnd || picker.done) || !picker.complete) throw fileChangedError(path);
  const name = basename(path);
  return picker.events(read.isRecording ? createExcerptParser(name) : createImportParser(name));
}

/** Returns a parser that takes events literally, but accepts the gaps that the other operations leave in the indices. */
function createExcerptParser(name: string): HistoryParser {
  const parser = new HistoryParser({ name, external: true });
  parser.record({ hermes: 1 }, '', 1);
  return parser;
}

/** Returns the error for a file that changed between two reads. */
export function fileChangedError(path: string): UserError {
  return new UserError(
    `${basename(path)} was modified while it was being checked.`,
    'Run the check again.',
  );
}

/**
 * Determines whether a history is list-append or rw-register, from the requested model or else from its first write.
 */
function inferTxnKind(prefix: string, model: string | undefined): TxnKind | undefined {
  if (model !== undefined) return isTxnKind(model) ? model : undefined;
  const [, name] = /\[(?:"|:)(append|w)"?[ ,]/.exec(prefix) ?? [];
  if (name === undefined) return undefined;
  return name === 'w' ? 'rw-register' : 'list-append';
}

const MIXED_TYPES_REASON = 'the values may mix numbers and numeric strings';

interface ReadTarget {
  /** The path of the file, whose extension may identify the format. */
  readonly path?: string;
  /** With a picker, the reader keeps only the events that the picker selects and builds no columns. */
  readonly picker?: EventPicker;
}

/** The state of one pass over a history file. */
export class ColumnarRead {
  readonly #options: ColumnarOptions;
  readonly #target: ReadTarget;
  /** The reader for the file's format, which is detected from the first block. */
  #reader: EventReader | undefined;
  /**
   * The operations that were spilled to disk, grouped by key. The field is undefined while all operations fit in
   * memory.
   */
  groups: KeyGroups | undefined;
  /** Whether the file is read without the importer. This is known after the first block. */
  isRecording = false;
  /** The number of open operations that stayed in memory when operations were last spilled to disk. */
  #open = 0;
  #declined = false;
  /** Whether the transaction columns have been sized for the whole file. */
  #reserved = false;
  /** Consumes a block, or returns −1 if the input is unsupported. Throws a `UserError` if it exceeds a limit. */
  readonly take: BlockConsumer;

  constructor(options: ColumnarOptions, part: ReadTarget = {}) {
    this.#options = options;
    this.#target = part;
    this.take = limitingGaps((bytes, last) => this.#scan(bytes, last), {
      name: basename(part.path ?? 'the history'),
      countEvents: () => this.#reader?.count ?? 0,
    });
  }

  /**
   * Estimates the size of the history from the fraction of the file read so far, and reserves memory or spills
   * operations to disk accordingly.
   */
  expect(fractionRead: number): void {
    if (!this.#reserved) this.#reader?.txns?.columns.expect(fractionRead);
    this.#reserved = true;
    const { parts } = this.#options;
    const builder = this.#reader?.builder;
    if (parts === undefined || builder === undefined) return;
    const { capacity = DEFAULT_CAPACITY, supports } = parts;
    this.#declined = this.#reader?.txns === undefined && !builder.words.every(supports);
    if (this.#declined) return this.#giveUp('not all operations are register operations');
    const estimatedSize = builder.size + KEY_WEIGHT * builder.keys.length;
    if (
      this.groups === undefined
        ? estimatedSize < capacity
        : builder.size < 2 * this.#open + RETAINED_FRACTION * capacity
    )
      return;
    this.groups ??= new KeyGroups(((estimatedSize / capacity) * PARTS_PER_CAPACITY) / fractionRead);
    builder.spill(this.groups);
    this.#open = builder.size;
  }

  #scan(bytes: Buffer, last: boolean): number {
    if (this.#declined) return -1;
    this.#reader ??= this.#createReader(bytes);
    const consumed = this.#reader?.scan(bytes, last) ?? -1;
    const line = this.#reader?.builder.line ?? 1;
    if (consumed < 0) this.#giveUp(`line ${line} needs the general reader`, line);
    return consumed;
  }

  /** Returns the history after all input has been consumed, or undefined if it needs the general reader. */
  finish(): ColumnarHistory | undefined {
    const { builder, txns } = this.#reader as EventReader;
    const { header } = builder;
    if (header === undefined && !builder.external)
      builder.notes.push('no header line; the model and initial value are taken from the flags');
    if (builder.mayMixText) return this.#giveUp(MIXED_TYPES_REASON);
    if (builder.onlyReads) return this.#giveUp('the history contains only reads');
    if (txns === undefined) return builder.finish();
    const model = this.#options.model ?? header?.model;
    if (model !== undefined && model !== txns.columns.kind)
      return this.#giveUp('the model differs from the kind of the transactions');
    const columns = txns.finish();
    if (columns === undefined)
      return this.#giveUp('the transactions could not be converted to columns');
    if (header === undefined && txnsMixText(columns, txns.columns.isPlain))
      return this.#giveUp(MIXED_TYPES_REASON);
    return builder.finish(columns);
  }

  #giveUp(reason: string, line?: number): undefined {
    this.#options.onUnsupported?.(reason, line);
  }

  #createReader(first: Buffer): EventReader | undefined {
    const prefix = first.toString('latin1', 0, SNIFF_BYTES);
    const { model, independent, map, timedOut } = this.#options;
    const { path = '', picker } = this.#target;
    const kind = picker === undefined ? inferTxnKind(prefix, model) : undefined;
    const columns = kind && new TxnBuilder(kind);
    this.isRecording = map === undefined && isRecording(path, first);
    if (!this.isRecording)
      return createColumnarImport(path, prefix, { ...this.#options, columns, picker });
    const builder = new ColumnBuilder({ external: false, independent, timedOut });
    return new JsonlReader({ notation: 'json', builder, columns, picker });
  }
}

/** Returns whether the transactions may mix numbers and numeric strings, which only the general reader reconciles. */
function txnsMixText(txns: Txns, isPlain: boolean): boolean {
  return hasMixedForms(txns.keyNames) || (!isPlain && hasMixedForms([...valuesOf(txns)]));
}

/**
 * Yields the string values in the transactions and, only if there are any, the numeric values too. Most histories
 * contain only numbers.
 */
function* valuesOf({ kind, f, v, listItems, divergent, nameOf }: Txns): Iterable<Value> {
  const internedIds = new Set<number>();
  const writes = v.filter((_, m) => kind === 'rw-register' || f[m] !== READ);
  const valueColumns = [writes, listItems, ...divergent];
  for (const values of valueColumns)
    for (const value of values) if (value < NIL && value !== UNKNOWN) internedIds.add(value);
  if (internedIds.size === 0) return;
  for (const id of internedIds) yield nameOf(id);
  for (const values of valueColumns) for (const value of values) if (value >= 0) yield value;
}
