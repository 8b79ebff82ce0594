/**
 * Recognizes the field names of events by their bytes. An entry covers a name together with the punctuation around it,
 * such as `, :process ` or `"process":`, so that the value can be read next.
 */

/** The fields that an event stores directly. The position of a name is its code. */
const CORE_FIELDS = ['process', 'type', 'f', 'value', 'time', 'index', 'key', 'result'];
export const PROCESS = 0;
export const TYPE = 1;
export const F = 2;
export const VALUE = 3;
export const TIME = 4;
export const INDEX = 5;
export const KEY = 6;
export const RESULT = 7;

export function fieldCode(name: string): number {
  return CORE_FIELDS.indexOf(name);
}

const SLOT_BITS = 8;
/** An entry is identified by its first, middle and last four bytes, which may overlap. */
const WORD_BYTES = 4;
const ENTRY_BYTES_MAX = 3 * WORD_BYTES;

/** The layout of an entry. */
const LENGTH = 0;
const CODE = 1;
const FIRST = 2;
const MIDDLE = 3;
const LAST = 4;
const ENTRY_BITS = 3;

export class FieldNames {
  readonly #entries = new Int32Array(1 << (SLOT_BITS + ENTRY_BITS));
  readonly #names = Array.from({ length: 1 << SLOT_BITS }, () => '');

  /** Returns the entry for the text at an offset, or −1 if there is none. */
  find(words: DataView, at: number): number {
    const entries = this.#entries;
    const entry = entryFor(words, at);
    const last = (entries[entry + LENGTH] as number) - WORD_BYTES;
    return last >= 0 &&
      entries[entry + FIRST] === words.getInt32(at, true) &&
      entries[entry + MIDDLE] === words.getInt32(at + (last >> 1), true) &&
      entries[entry + LAST] === words.getInt32(at + last, true)
      ? entry
      : -1;
  }

  lengthOf(entry: number): number {
    return this.#entries[entry + LENGTH] as number;
  }

  codeOf(entry: number): number {
    return this.#entries[entry + CODE] as number;
  }

  nameOf(entry: number): string {
    return this.#names[entry >> ENTRY_BITS] as string;
  }

  /** Adds the text in a range, unless it is too short or too long to be identified. */
  add(words: DataView, from: number, to: number, name: string): void {
    const last = to - from - WORD_BYTES;
    if (last < 0 || to - from > ENTRY_BYTES_MAX) return;
    const entries = this.#entries;
    const entry = entryFor(words, from);
    entries[entry + LENGTH] = to - from;
    entries[entry + CODE] = fieldCode(name);
    entries[entry + FIRST] = words.getInt32(from, true);
    entries[entry + MIDDLE] = words.getInt32(from + (last >> 1), true);
    entries[entry + LAST] = words.getInt32(from + last, true);
    this.#names[entry >> ENTRY_BITS] = name;
  }
}

/** The first two bytes are usually separators, which do not distinguish the names. */
function entryFor(words: DataView, at: number): number {
  return (Math.imul(words.getInt32(at + 2, true), 0x9e37_79b1) >>> (32 - SLOT_BITS)) << ENTRY_BITS;
}
