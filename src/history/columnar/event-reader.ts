/**
 * Reads the events of a file into columns, without an object or a string per event: where they stand the reader of
 * each notation knows, what they mean the shapes that were learned from its full parser. What cannot be packed is
 * refused, and the ordinary reader says what is wrong.
 */
import type { FinalSample, HistoryHeader } from '../event.ts';
import { isSample, isValue, liftedNote, nemesisEvent } from '../history-parser.ts';
import { timedOutNote } from '../timed-out.ts';
import { valueEnd } from './characters.ts';
import type { EventPicker } from './event-picker.ts';
import { learnShape } from './learn-shape.ts';
import { MicroReader } from './micro-reader.ts';
import { FAIL, INFO } from './operations.ts';
import type { Packer } from './packer.ts';
import { INVOKE, type Scanned, noEvent, scannedOf, stampsOf } from './scanned.ts';
import { SLACK, Shapes } from './shapes.ts';
import type { TxnBuilder } from './txn-builder.ts';
import { TxnIntake } from './txn-intake.ts';
import { NIL, NONE } from './values.ts';

/** Events that are learned from at once; after more each has to wait for as many again. */
const LEARNED_AT_ONCE = 200;

export interface ReaderOptions {
  readonly notation: 'json' | 'edn' | 'table';
  readonly packer: Packer;
  /** It is a history of transactions, which go there. */
  readonly columns?: TxnBuilder | undefined;
  /** Takes a few of the events, and nothing else is kept. */
  readonly picker: EventPicker | undefined;
}

export abstract class EventReader {
  protected readonly isEdn: boolean;
  readonly #isTable: boolean;
  readonly packer: Packer;
  /** Where the micro-operations of a history of transactions go. */
  readonly txns: TxnIntake | undefined;
  protected bytes: Buffer = Buffer.alloc(0);
  protected at = 0;
  /** Are shapes learned? */
  protected learns = true;
  /** Nanoseconds that a time counts; undefined: 1. */
  protected tick: number | undefined;
  readonly #picker: EventPicker | undefined;
  readonly #event = noEvent();
  readonly #shapes: Shapes;
  #learned = 0;
  #wait = 0;
  #lastIndex = -1;
  #lastTime = 0;
  #lifted = 0;
  #timeOuts = 0;

  constructor({ notation, packer, columns, picker }: ReaderOptions) {
    this.isEdn = notation === 'edn';
    this.#isTable = notation === 'table';
    this.packer = packer;
    this.#picker = picker;
    const micros = columns && new MicroReader(this.isEdn, columns);
    this.txns = columns && micros && new TxnIntake(columns, micros);
    this.#shapes = new Shapes(
      packer,
      micros ? (b, from) => micros.read(b, from) : valueEnd,
      !this.#isTable,
    );
  }

  /** Number of the event that was taken last. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /**
   * Takes what is whole of these bytes and answers how many they were; −1: refused. `last`: nothing
   * follows; an event that is not whole then is a torn end.
   */
  scan(given: Buffer, last: boolean): number {
    const bytes = withSlack(given);
    this.bytes = bytes;
    this.#shapes.look(bytes);
    this.at = 0;
    const taken = this.events(last);
    if (taken < 0) return -1;
    if (last && this.#lifted > 0) this.packer.notes.push(liftedNote(this.#lifted));
    if (last && this.#timeOuts > 0)
      this.packer.notes.push(timedOutNote(this.#timeOuts, this.packer.timedOut));
    return taken;
  }

  protected abstract events(last: boolean): number;

  /** The full parser of the notation; undefined: it is no event. */
  protected abstract parse(text: string): Record<string, unknown> | undefined;

  protected torn(line: number): void {
    this.packer.notes.push(
      `line ${line} is torn (the recorder was stopped while writing it) and was left out`,
    );
  }

  /** Takes the event that begins here, if its shape is known: the ends of lines in it. −1: it is not; −2: it cannot be packed. */
  protected known(): number {
    const from = this.at;
    const end = this.#shapes.match(from, this.#event);
    if (end < 0) return -1;
    this.at = end;
    return this.take(this.#event, from) ? this.#shapes.lines : -2;
  }

  /** Takes the event between these places by the full parser; false: it cannot be packed. */
  protected unknown(from: number, to: number): boolean {
    this.at = to;
    const record = this.parse(this.bytes.toString('utf8', from, to));
    return record !== undefined && this.record(record, from, to);
  }

  /** The same of one that was parsed. */
  protected record(record: Record<string, unknown>, from: number, to: number): boolean {
    const { process, value = null } = record;
    if (process === 'nemesis' || process === 'final') return this.#other(record);
    // Micro-operations are read where they stand, and nobody asks the picker for values.
    const apart =
      (this.#picker !== undefined && !this.#isTable) || (this.txns !== undefined && value !== null);
    const event = scannedOf(apart ? { ...record, value: null } : record, this.packer, this.packer);
    if (event === undefined) return false;
    if (apart && this.txns !== undefined) {
      this.at = from;
      return this.#learn(from, to, event) && this.known() >= 0;
    }
    const same = { ...event };
    if (!this.take(event, from)) return false;
    if (this.learns && this.#wait-- <= 0) {
      this.#learn(from, to, same);
      this.#wait = Math.max(0, ++this.#learned - LEARNED_AT_ONCE);
    }
    return true;
  }

  #learn(from: number, to: number, event: Scanned): boolean {
    const shape = learnShape(this.bytes.subarray(from, to), event, {
      txns: !this.#isTable && (this.txns !== undefined || this.#picker !== undefined),
      isTable: this.#isTable,
      parse: (text) => this.parse(text),
      scanned: (record, numbering) => scannedOf(record, numbering, this.packer),
    });
    return shape !== undefined && this.#shapes.add(shape);
  }

  /** An event is complete; false: it cannot be packed. */
  protected take(event: Scanned, from: number): boolean {
    if (!this.#stamp(event.index, event.time)) return false;
    const { txns, packer } = this;
    if (event.timedOut && event.type === FAIL && packer.header === undefined) {
      if (packer.words[event.f] !== 'read') this.#timeOuts++;
      if (packer.timedOut === 'unknown') event.type = INFO;
    }
    if (this.#picker !== undefined) return this.#pick(this.#picker, event, from);
    if (txns === undefined) return packer.add(event, this.#lastIndex);
    const named = event.f >= 0 || event.type === INVOKE;
    if ((named && packer.words[event.f] !== 'txn') || event.key >= 0) return false;
    if (event.value !== NONE && event.value !== NIL) return false;
    return txns.add(event, this.#lastIndex);
  }

  /** The record of the event that was read from there. */
  protected recordAt(from: number, _event: Scanned): Record<string, unknown> | undefined {
    return this.parse(this.bytes.toString('utf8', from, this.at));
  }

  #pick(picker: EventPicker, event: Scanned, from: number): boolean {
    if (!picker.wants(event, this.#lastIndex)) return true;
    const record = this.recordAt(from, event);
    if (record === undefined) return false;
    if (event.type === INFO) record['type'] = 'info';
    picker.take(record, this.#lastIndex, this.#time, this.packer.line);
    return true;
  }

  /** That of the last event, in nanoseconds. */
  get #time(): number {
    return this.#lastTime * (this.tick ?? 1);
  }

  /** Number and time, as the ordinary reader takes them. */
  #stamp(index: number, time: number): boolean {
    const { foreign } = this.packer;
    if (index > this.#lastIndex) this.#lastIndex = index;
    else if (index === -1 || foreign) this.#lastIndex++;
    else return false;
    if (time >= this.#lastTime) this.#lastTime = time;
    else if (!Number.isNaN(time)) {
      // Where the times of a table go back its events are put in order.
      if (!foreign || this.#isTable) return false;
      this.#lifted++;
    }
    return true;
  }

  /** What the nemesis did, or what a replica held at the end. */
  #other(json: Record<string, unknown>): boolean {
    const stamps = stampsOf(json, this.packer.foreign, this.packer.longTimes);
    if (stamps === undefined || !this.#stamp(...stamps) || isSample(json)) return false;
    const stamped = { ...json, index: this.#lastIndex, time: this.#time };
    if (json['process'] === 'nemesis') {
      const event = nemesisEvent(stamped);
      if (event !== undefined) this.packer.nemesis.push(event);
      return event !== undefined;
    }
    const { type, node, key, value = null } = json;
    if (typeof node !== 'string' || (typeof key !== 'string' && !Number.isSafeInteger(key)))
      return false;
    if ((type !== 'ok' && type !== 'fail') || !isValue(value)) return false;
    this.packer.final.push({ ...stamped, value, f: 'peek' } as unknown as FinalSample);
    return true;
  }

  /** The first line of a file of ours; false: it is no such line, or stands elsewhere. */
  protected header(json: Record<string, unknown>): boolean {
    if (this.packer.line !== 1 || json['hermes'] !== 1) return false;
    if ('initial' in json && !isValue(json['initial'])) return false;
    this.packer.header = json as unknown as HistoryHeader;
    return true;
  }
}

function withSlack(bytes: Buffer): Buffer {
  const behind = bytes.buffer.byteLength - bytes.byteOffset - bytes.length;
  return behind >= SLACK
    ? bytes
    : Buffer.concat([bytes, Buffer.alloc(SLACK)]).subarray(0, bytes.length);
}
