/**
 * Decides from the first operations with annotations (see `isAnnotation`) whether the fast path may disregard them. The
 * sample says nothing about an annotation that has not varied yet, or about a kind of operation that has not occurred.
 */
import { isAnnotation, isClockName, isEmpty, statesCondition } from '../conventions/field-roles.ts';
import { isRead } from '../conventions/vocabulary.ts';

type Json = Readonly<Record<string, unknown>>;

/** The values of one annotation in the events of one type. */
interface Column {
  readonly cells: Set<unknown>;
  /** The combinations of a cell and the value that was written or read. */
  readonly withValues: Set<string>;
  isRepeated: boolean;
  updates: number;
}

const SAMPLE_SIZE = 200;
/** A date or a Unix time that this many updates share is too coarse to be their version. */
const UPDATES_PER_TICK_MIN = 8;
const UNIX_TIME_MIN = 1e9;

export class AnnotationSample {
  /** Whether an annotation groups operations, as a part of the key or an outcome would. */
  formsGroups = false;
  readonly #names = new Set<string>();
  /** The annotations that evidently hold the time of each event. */
  readonly #clocks = new Set<string>();
  readonly #columns = new Map<string, Column>();
  readonly #operationNames = new Set<unknown>();
  #successes = 0;

  /** Whether events must still be parsed without templates. */
  get isOpen(): boolean {
    return this.#names.size > 0 && this.#successes < SAMPLE_SIZE;
  }

  /** Returns the annotations that templates must match literally, so that `add` sees their first change. */
  constants(type: unknown): string[] {
    return [...this.#names].filter((name) => this.#column(type, name).cells.size === 1);
  }

  /** Returns false if an annotation may be a condition, a version or a previous value. */
  add(record: Json): boolean {
    const { type, f } = record;
    if (!this.#addNames(record)) return false;
    if (type !== 'ok' && type !== 'invoke') return true;
    const isSampled = this.#successes < SAMPLE_SIZE;
    if (type === 'ok') this.#successes++;
    if (isSampled) this.#operationNames.add(f);
    for (const name of this.#names) {
      if (type === 'invoke' && record[name] === undefined) continue;
      if (!(isSampled ? this.#sample(record, name) : this.#fitsSample(record, name))) return false;
    }
    return true;
  }

  #addNames(record: Json): boolean {
    const { type, f } = record;
    for (const name in record) {
      if (!isAnnotation(name, record[name], f) || this.#clocks.has(name)) continue;
      if (f === 'txn' || statesCondition(name, record[name])) return false;
      // Unlike a version, a time is known when a read is invoked.
      if (type === 'invoke' && isRead(f) && isClockName(name) && !isEmpty(record[name])) {
        this.#markClock(name);
        continue;
      }
      // Templates that were learned earlier would bypass the sample.
      if (!this.#names.has(name) && this.#successes > 0) return false;
      this.#names.add(name);
    }
    return true;
  }

  #sample({ type, f, value, ...annotations }: Json, name: string): boolean {
    const cell = annotations[name];
    const column = this.#column(type, name);
    const { cells, withValues } = column;
    column.isRepeated ||= cells.has(cell);
    cells.add(cell);
    const isMissing = isRead(f) && isEmpty(cell);
    if (isClockName(name)) {
      // A coarse clock repeats too, but only a version repeats together with the value.
      const withValue = JSON.stringify([cell, [value].flat(2).at(-1)]);
      column.isRepeated = withValues.has(withValue);
      withValues.add(withValue);
      if (!isRead(f)) column.updates++;
      const isCoarse = cells.size === 1 && column.updates >= UPDATES_PER_TICK_MIN;
      if (isCoarse && isWallTime(cell)) this.#markClock(name);
      return cells.size === 1 || !(column.isRepeated || isMissing);
    }
    this.formsGroups ||= column.isRepeated;
    const mayBeData = /^\d+$/.test(String(cell)) || (isRead(f) && cell === value);
    return cells.size === 1 || !((column.isRepeated && mayBeData) || isMissing);
  }

  #fitsSample(record: Json, name: string): boolean {
    const { cells } = this.#column(record['type'], name);
    return cells.size === 1 ? cells.has(record[name]) : this.#operationNames.has(record['f']);
  }

  #markClock(name: string): void {
    this.#clocks.add(name);
    this.#names.delete(name);
  }

  #column(type: unknown, name: string): Column {
    return this.#columns.getOrInsertComputed(`${String(type)} ${name}`, () => ({
      cells: new Set(),
      withValues: new Set(),
      isRepeated: false,
      updates: 0,
    }));
  }
}

function isWallTime(cell: unknown): boolean {
  return Number(cell) >= UNIX_TIME_MIN || /\d:\d\d/.test(String(cell));
}
