/**
 * The fast path for reading a history file into columns. It supports the recorder's JSON Lines, Jepsen's EDN and logs,
 * JSON and tables, each optionally gzipped. Anything else is left to the general reader.
 */
import { basename } from 'node:path';
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { HistoryEvent } from '../event.ts';
import type { Take } from '../feeding.ts';
import { CsvEvents } from '../formats/csv-events.ts';
import type { ColumnMap } from '../formats/fields.ts';
import { formatIn, isOurs } from '../formats/sniff.ts';
import type { Independent } from '../independent.ts';
import { mixesText } from '../normalize/same-text.ts';
import { eachText } from '../text-blocks.ts';
import type { TimedOut } from '../timed-out.ts';
import { EventPicker } from './event-picker.ts';
import type { EventReader } from './event-reader.ts';
import { FormReader } from './form-reader.ts';
import { JsonRowReader } from './json-row-reader.ts';
import { JsonlReader } from './jsonl-reader.ts';
import { KeyGroups } from './key-groups.ts';
import { LogReader } from './log-reader.ts';
import type { PackedHistory } from './packed-history.ts';
import { LateRow } from './operation-rows.ts';
import { Packer } from './packer.ts';
import { TableReader } from './table-reader.ts';
import { TxnBuilder } from './txn-builder.ts';
import { NIL, READ, type TxnKind, type Txns, UNKNOWN, isTxnKind } from './txns.ts';

export interface PackedOptions {
  /** See `splitKeys`. Defaults to `no` for files with a hermes header and `auto` otherwise. */
  readonly independent?: Independent | undefined;
  /** The column mapping for a table. By default it is inferred from the first row. */
  readonly map?: ColumnMap | undefined;
  /** How to interpret a failure caused by a timeout. Defaults to `failed`. */
  readonly timedOut?: TimedOut | undefined;
  /** The requested model. Defaults to the one in the header, or else is inferred from the operations. */
  readonly model?: string | undefined;
  /** Receives the parts of a history that is too large to check at once. */
  readonly parts?: Parts;
  /** The number of operation rows to buffer before emitting events, if the rows are sorted. Defaults to one million. */
  readonly rows?: number;
  /** Called with the number of bytes read so far and the size of the file. */
  readonly onRead?: ((read: number, of: number) => void) | undefined;
  /** Called when the columnar reader gives up, with the reason and, if one line is the cause, its number. */
  readonly onUnsupported?: ((reason: string, line?: number) => void) | undefined;
}

export interface Parts {
  /** Returns whether operations with this name can be checked in parts. */
  readonly knows: (f: string) => boolean;
  /**
   * Consumes a subset of the keys with all their operations. The last part is returned by `readColumnar` instead.
   */
  take(part: PackedHistory): Promise<void>;
  /** The number of operations to keep in memory. Defaults to 12 million. */
  readonly room?: number;
}

/** This many operations take about 400 MB while reading and 900 MB while checking. */
const ROOM = 12_000_000;
/** The number of parts to create for each multiple of the memory capacity. */
const PARTS = 8;
/** The memory that checking one key takes, expressed as a number of operations. */
const KEY_WEIGHT = 24;
/** Once spilling has started, operations use at most this fraction of the capacity. */
const KEPT = 1 / 32;
const ROWS = 1_000_000;

/** The number of bytes inspected to detect the format and the transaction kind. */
const SNIFFED = 1 << 16;

/** Returns undefined if the file is unsupported or unreadable. */
export async function readPacked(
  path: string,
  options: PackedOptions = {},
): Promise<PackedHistory | undefined> {
  const reading = new Reading(options, { path });
  const between = (read: number, of: number): void => {
    options.onRead?.(read, of);
    reading.expect(read / of);
  };
  try {
    const whole = (await eachText(path, reading.take, { between })) ? reading.finish() : undefined;
    return await inParts(whole, reading.groups, options.parts);
  } catch (error) {
    if (error instanceof LateRow) return await readPacked(path, { ...options, rows: Infinity });
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return undefined;
  } finally {
    reading.groups?.close();
  }
}

/** Passes all parts but the last to `parts`, and returns the last. Returns the whole history if it was not split. */
async function inParts(
  whole: PackedHistory | undefined,
  groups: KeyGroups | undefined,
  parts: Parts | undefined,
): Promise<PackedHistory | undefined> {
  if (whole === undefined || groups === undefined) return whole;
  for (let part = 0; part < groups.count - 1; part++) await parts?.take(groups.part(part, whole));
  return groups.part(groups.count - 1, whole);
}

/**
 * Rereads the operations whose invocations have the given event indices, in order. Throws a `UserError` if the file has
 * changed.
 */
export async function readEvents(
  path: string,
  events: ReadonlySet<number>,
  options: Pick<PackedOptions, 'map' | 'rows' | 'timedOut'> = {},
): Promise<readonly HistoryEvent[]> {
  const picker = new EventPicker(events, basename(path));
  const { take } = new Reading(options, { path, picker });
  const read = await eachText(path, (bytes, last) => (picker.done ? -1 : take(bytes, last))).catch(
    (error: unknown) => {
      if (error instanceof LateRow) return false;
      throw error;
    },
  );
  if (!(read || picker.done) || !picker.complete) throw changed(path);
  return picker.events();
}

/** Returns the error for a file that changed between two reads. */
export function changed(path: string): UserError {
  return new UserError(
    `${basename(path)} was modified while it was being checked.`,
    'Run the check again.',
  );
}

/** Infers the transaction kind from the first writing micro-operation. */
function kindOf(begin: string, model: string | undefined): TxnKind | undefined {
  if (model !== undefined) return isTxnKind(model) ? model : undefined;
  const [, name] = /\[(?:"|:)(append|w)"?[ ,]/.exec(begin) ?? [];
  if (name === undefined) return undefined;
  return name === 'w' ? 'rw-register' : 'list-append';
}

const MIXED_TYPES = 'the values may mix numbers and numeric strings';

const READERS = { jsonl: JsonlReader, edn: FormReader, json: FormReader, log: LogReader } as const;

interface Part {
  /** The path of the file, whose extension may identify the format. */
  readonly path?: string;
  /** If set, only the events that the picker selects are kept. */
  readonly picker?: EventPicker;
}

/** The state of one pass over a history file. */
export class Reading {
  readonly #options: PackedOptions;
  readonly #part: Part;
  /** The reader is created when the first block arrives. */
  #reader: EventReader | undefined;
  /** The spill file, which is undefined while everything fits in memory. */
  groups: KeyGroups | undefined;
  /** The number of open operations that stayed in memory after the last spill. */
  #open = 0;
  #refused = false;
  /** Whether capacity has been reserved for the whole file. */
  #expects = false;

  constructor(options: PackedOptions, part: Part = {}) {
    this.#options = options;
    this.#part = part;
  }

  /** Reserves capacity or spills to disk, given the fraction of the file read so far. */
  expect(share: number): void {
    if (!this.#expects) this.#reader?.txns?.columns.expect(share);
    this.#expects = true;
    const { parts } = this.#options;
    const packer = this.#reader?.packer;
    if (parts === undefined || packer === undefined) return;
    const { room = ROOM, knows } = parts;
    this.#refused = this.#reader?.txns === undefined && !packer.words.every(knows);
    if (this.#refused) return this.#giveUp('not all operations are register operations');
    const load = packer.size + KEY_WEIGHT * packer.keys.length;
    if (this.groups === undefined ? load < room : packer.size < 2 * this.#open + KEPT * room)
      return;
    this.groups ??= new KeyGroups(((load / room) * PARTS) / share);
    packer.putAway(this.groups);
    this.#open = packer.size;
  }

  /** Consumes a block, or returns −1 if the input is unsupported. */
  readonly take: Take = (bytes, last) => {
    if (this.#refused) return -1;
    this.#reader ??= this.#begin(bytes);
    const taken = this.#reader?.scan(bytes, last) ?? -1;
    const line = this.#reader?.packer.line ?? 1;
    if (taken < 0) this.#giveUp(`line ${line} needs the general reader`, line);
    return taken;
  };

  /** Returns the history after all input has been consumed, or undefined if it needs the general reader. */
  finish(): PackedHistory | undefined {
    const { packer, txns } = this.#reader as EventReader;
    const { header } = packer;
    if (header === undefined && !packer.foreign)
      packer.notes.push('no header line; the model and initial value are taken from the flags');
    if (packer.mayMixText) return this.#giveUp(MIXED_TYPES);
    if (packer.onlyReads) return this.#giveUp('the history contains only reads');
    if (txns === undefined) return packer.finish();
    const model = this.#options.model ?? header?.model;
    if (model !== undefined && model !== txns.columns.kind)
      return this.#giveUp('the model differs from the kind of the transactions');
    const columns = txns.finish();
    if (columns === undefined) return this.#giveUp('the transactions are irregular');
    if (header === undefined && txnsMixText(columns, txns.columns.isPlain))
      return this.#giveUp(MIXED_TYPES);
    return packer.finish(columns);
  }

  #giveUp(reason: string, line?: number): undefined {
    this.#options.onUnsupported?.(reason, line);
  }

  #begin(first: Buffer): EventReader | undefined {
    const begin = first.toString('latin1', 0, SNIFFED);
    const { model, independent, map, timedOut, rows: room = ROWS } = this.#options;
    const { path = '', picker } = this.#part;
    const format = formatIn(path, begin.slice(0, 4096), map);
    const kind = picker === undefined ? kindOf(begin, model) : undefined;
    const foreign = format !== 'jsonl';
    const packer = new Packer({ foreign, independent, timedOut });
    const isNamed = format === 'json' && (map !== undefined || !isOurs(begin));
    // Transactions in tables are rare, so they are left to the general reader.
    if (format === 'csv' || isNamed) {
      if (kind !== undefined) return undefined;
      if (isNamed) return new JsonRowReader(packer, picker, { map, room });
      return new TableReader(packer, picker, { table: (sink) => new CsvEvents(sink, map), room });
    }
    if (!(format in READERS) || map !== undefined) return undefined;
    const Reader = READERS[format as keyof typeof READERS];
    const columns = kind && new TxnBuilder(kind);
    return new Reader({
      notation: format.startsWith('json') ? 'json' : 'edn',
      packer,
      columns,
      picker,
    });
  }
}

/** Returns whether the transactions may mix numbers and numeric strings, which only the general reader reconciles. */
function txnsMixText(txns: Txns, isPlain: boolean): boolean {
  return mixesText(txns.keyNames) || (!isPlain && mixesText([...valuesOf(txns)]));
}

/** Yields every string value and, only if there is one, every numeric value. Most histories contain only numbers. */
function* valuesOf({ kind, f, v, listItems, odd, nameOf }: Txns): Iterable<Value> {
  const texts = new Set<number>();
  const writes = v.filter((_, m) => kind === 'rw-register' || f[m] !== READ);
  const all = [writes, listItems, ...odd];
  for (const values of all)
    for (const value of values) if (value < NIL && value !== UNKNOWN) texts.add(value);
  if (texts.size === 0) return;
  for (const text of texts) yield nameOf(text);
  for (const values of all) for (const value of values) if (value >= 0) yield value;
}
