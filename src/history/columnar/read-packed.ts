/**
 * Reads a history file into columns, fast, where it is of a usual form: JSON lines as the recorder writes
 * them, Jepsen's EDN, its logs, JSON, tables, each also gzipped. Anything else is left to the ordinary reader.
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
  /** As in `splitKeys`. Default: no where a header of ours stands, else auto. */
  readonly independent?: Independent | undefined;
  /** A table: which column is what. Default: by its first row. */
  readonly map?: ColumnMap | undefined;
  /** What a failure by time-out says. Default: that it failed. */
  readonly timedOut?: TimedOut | undefined;
  /** The model asked for; default: the header's, else by the operations. */
  readonly model?: string | undefined;
  /** A history that is too large to be judged at once is handed out in parts. */
  readonly parts?: Parts;
  /** Rows with whole operations that are held before some are handed on, if they stand in order. Default: a million. */
  readonly rows?: number;
  /** Told how many bytes of the file were read, and how many it has. */
  readonly onRead?: ((read: number, of: number) => void) | undefined;
  /** Told the line that is not of a usual form. */
  readonly onOdd?: ((line: number) => void) | undefined;
}

export interface Parts {
  /** Can operations of that name be judged so? */
  readonly knows: (f: string) => boolean;
  /**
   * Takes some of the keys, with all their operations; the last part is the answer of `readPacked`. False: it is none
   * that can be judged so.
   */
  take(part: PackedHistory): Promise<boolean>;
  /** Operations that are kept in memory. Default: 12 million. */
  readonly room?: number;
}

/** Some 400 MB as they are read, and 900 MB while they are judged. */
const ROOM = 12_000_000;
/** How many parts a history has for each time that it fills the room. */
const PARTS = 8;
/** A key takes as much memory as so many operations while it is judged. */
const KEY_WEIGHT = 24;
/** Once operations are put away they fill no more than this share of the room. */
const KEPT = 1 / 32;
const ROWS = 1_000_000;

/** Bytes that tell the format and the kind of transactions. */
const SNIFFED = 1 << 16;

/** Undefined: this file is not of a usual form (or cannot be read at all). */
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

/** Hands out all parts but the last, which is the answer, if there are any. */
async function inParts(
  whole: PackedHistory | undefined,
  groups: KeyGroups | undefined,
  parts: Parts | undefined,
): Promise<PackedHistory | undefined> {
  if (whole === undefined || groups === undefined) return whole;
  for (let part = 0; part < groups.count - 1; part++)
    if ((await parts?.take(groups.part(part, whole))) === false) return undefined;
  return groups.part(groups.count - 1, whole);
}

/**
 * Of a history that was packed, the operations with these event numbers (of their invocations), in order.
 * Throws a `UserError` if the file is another one by now.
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

/** The file is another one than it was. */
export function changed(path: string): UserError {
  return new UserError(`${basename(path)} was changed while it was checked.`, 'Check it again.');
}

/** The kind of transactions, by the first micro-operation that writes. */
function kindOf(begin: string, model: string | undefined): TxnKind | undefined {
  if (model !== undefined) return isTxnKind(model) ? model : undefined;
  const [, name] = /\[(?:"|:)(append|w)"?[ ,]/.exec(begin) ?? [];
  if (name === undefined) return undefined;
  return name === 'w' ? 'rw-register' : 'list-append';
}

const READERS = { jsonl: JsonlReader, edn: FormReader, json: FormReader, log: LogReader } as const;

interface Part {
  /** The file may tell its format by its name. */
  readonly path?: string;
  /** Takes a few of the events, and nothing else is kept. */
  readonly picker?: EventPicker;
}

/** A history from its first bytes to its last. */
export class Reading {
  readonly #options: PackedOptions;
  readonly #part: Part;
  /** Undefined: nothing was read yet. */
  #reader: EventReader | undefined;
  /** Undefined: memory has room for all. */
  groups: KeyGroups | undefined;
  /** Operations that were open, and stayed, when others were put away last. */
  #open = 0;
  #refused = false;
  /** Was room made for the whole file? */
  #expects = false;

  constructor(options: PackedOptions, part: Part = {}) {
    this.#options = options;
    this.#part = part;
  }

  /** So large a share of the file was taken: makes room for the rest. */
  expect(share: number): void {
    if (!this.#expects) this.#reader?.txns?.columns.expect(share);
    this.#expects = true;
    const { parts } = this.#options;
    const packer = this.#reader?.packer;
    if (parts === undefined || packer === undefined) return;
    const { room = ROOM, knows } = parts;
    this.#refused = this.#reader?.txns === undefined && !packer.words.every(knows);
    if (this.#refused) return;
    const load = packer.size + KEY_WEIGHT * packer.keys.length;
    if (this.groups === undefined ? load < room : packer.size < 2 * this.#open + KEPT * room)
      return;
    this.groups ??= new KeyGroups(((load / room) * PARTS) / share);
    packer.putAway(this.groups);
    this.#open = packer.size;
  }

  /** −1: it is not of a usual form. */
  readonly take: Take = (bytes, last) => {
    if (this.#refused) return -1;
    this.#reader ??= this.#begin(bytes);
    const taken = this.#reader?.scan(bytes, last) ?? -1;
    if (taken < 0) this.#options.onOdd?.(this.#reader?.packer.line ?? 1);
    return taken;
  };

  /** Everything was taken. Undefined: its columns would be of another model. */
  finish(): PackedHistory | undefined {
    const { packer, txns } = this.#reader as EventReader;
    const { header } = packer;
    if (header === undefined && !packer.foreign)
      packer.notes.push('no header line; model and initial value come from the flags');
    if (packer.mayMixText || packer.onlyReads) return undefined;
    if (txns === undefined) return packer.finish();
    const model = this.#options.model ?? header?.model;
    const columns = model === undefined || model === txns.columns.kind ? txns.finish() : undefined;
    return columns && !(header === undefined && txnsMixText(columns, txns.columns.isPlain))
      ? packer.finish(columns)
      : undefined;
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
    // Transactions are rare in tables.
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

/** Do texts stand for numbers in them? Then they are for the ordinary reader. */
function txnsMixText(txns: Txns, isPlain: boolean): boolean {
  return mixesText(txns.keyNames) || (!isPlain && mixesText([...valuesOf(txns)]));
}

/** Every text, and if there is one the numbers: most histories have numbers alone. */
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
