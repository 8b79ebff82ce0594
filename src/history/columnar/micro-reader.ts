/**
 * Reads the micro-operations of transactions: `[append k v]`, `[w k v]`, `[r k list]`, `[r k v]`, in JSON or EDN.
 */
import type { Value } from '../../base/operation.ts';
import {
  CLOSE_LIST,
  COLON,
  COMMA,
  DELIMITER,
  MINUS,
  NEWLINE,
  OPEN_LIST,
  QUOTE,
  stringEnd,
} from './characters.ts';
import { Micros } from './micros.ts';
import type { TxnBuilder } from './txn-builder.ts';
import { READ, WRITE } from './txns.ts';
import { NIL, PLAIN_MAX } from './values.ts';

/** A sentinel that is not a valid value ID. */
const INVALID_ID = 0x7fff_ffff;
const [ZERO, SPACE, LETTER_R] = [0x30, 0x20, 0x72];
const DIGITS_MAX = 15;

export class MicroReader {
  /** The micro-operations that were read last. */
  readonly micros = new Micros();
  readonly #columns: TxnBuilder;
  readonly #edn: boolean;
  readonly #isList: boolean;
  /** The usual byte sequences for the start of a read, the start of a write, the separator and nil. */
  readonly #read: Buffer;
  readonly #write: Buffer;
  /** The first four bytes of the read and write prefixes. */
  readonly #readWord: number;
  readonly #writeWord: number;
  readonly #comma: number;
  readonly #nil: Buffer;
  #bytes: Buffer = Buffer.alloc(0);
  /** A view of `#bytes` for reading four bytes at once. It may read up to `SLACK` bytes past the end. */
  #view = new DataView(this.#bytes.buffer);
  #at = 0;

  /** `columns` assigns the IDs of keys and values. */
  constructor(edn: boolean, columns: TxnBuilder) {
    this.#columns = columns;
    this.#edn = edn;
    this.#isList = columns.kind === 'list-append';
    const write = this.#isList ? 'append' : 'w';
    const [read, written] = ['r', write].map((name) =>
      Buffer.from(edn ? `[:${name} ` : `["${name}",`),
    ) as [Buffer, Buffer];
    this.#read = read;
    this.#write = written;
    [this.#readWord, this.#writeWord] = [read.readInt32LE(), written.readInt32LE()];
    this.#comma = edn ? SPACE : COMMA;
    this.#nil = Buffer.from(edn ? 'nil' : 'null');
  }

  /** Reads the list of micro-operations at `at`. Returns the offset after it, or 0 if it is not such a list. */
  read(bytes: Buffer, at: number): number {
    if (this.#bytes !== bytes) {
      this.#bytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset);
    }
    this.#at = at;
    this.micros.clear();
    if (!this.#enter()) return 0;
    if (bytes[this.#at] === CLOSE_LIST) return this.#at + 1;
    for (;;) {
      if (!this.#readFast() && !this.#readSlow()) return 0;
      const more = this.#nextItem();
      if (more <= 0) return more === 0 ? this.#at : 0;
    }
  }

  /**
   * The fast path for a micro-operation on small integers in the usual formatting. Returns false if it does not apply.
   */
  #readFast(): boolean {
    const b = this.#bytes;
    const start = this.#at;
    let p = start;
    const f = b[p + 2] === LETTER_R ? READ : WRITE;
    const head = f === READ ? this.#read : this.#write;
    if (this.#view.getInt32(p, true) !== (f === READ ? this.#readWord : this.#writeWord))
      return false;
    p += 4;
    for (let i = 4; i < head.length; i++) if (b[p++] !== head[i]) return false;
    let from = p;
    let key = 0;
    let c = (b[p] as number) - ZERO;
    while (c >= 0 && c <= 9) {
      key = key * 10 + c;
      c = (b[++p] as number) - ZERO;
    }
    if (!isShort(b, from, p) || b[p] !== this.#comma) return false;
    from = ++p;
    let v = 0;
    let length = 0;
    c = (b[p] as number) - ZERO;
    while (c >= 0 && c <= 9) {
      v = v * 10 + c;
      c = (b[++p] as number) - ZERO;
    }
    if (p > from) {
      if (!isShort(b, from, p) || (f === READ && this.#isList)) return false;
    } else if (f === WRITE) return false;
    else if (b[p] === OPEN_LIST && this.#isList) {
      this.#at = p;
      length = this.#list();
      p = this.#at;
      this.#at = start;
      if (length < 0) return false;
      v = this.micros.free;
    } else {
      for (let i = 0; i < this.#nil.length; i++) if (b[p++] !== this.#nil[i]) return false;
      v = this.#isList ? this.micros.free : NIL;
    }
    if (b[p] !== CLOSE_LIST) return false;
    this.micros.add(f, this.#columns.keyId(key), v, length);
    this.#at = p + 1;
    return true;
  }

  /** The slow path for any other micro-operation. */
  #readSlow(): boolean {
    if (!this.#enter()) return false;
    const f = this.#f();
    if (f < 0 || this.#nextItem() !== 1) return false;
    const x = this.#natural();
    const name = x < 0 ? this.#scalar() : x;
    if (typeof name !== 'number' && typeof name !== 'string') return false;
    if (this.#nextItem() !== 1) return false;
    const key = this.#columns.keyId(name);
    if (f === READ && this.#isList) {
      const n = this.#list();
      if (n < 0) return false;
      this.micros.add(f, key, this.micros.free, n);
    } else {
      const v = this.#item();
      if (v === INVALID_ID) return false;
      this.micros.add(f, key, v);
    }
    return this.#nextItem() === 0;
  }

  /** Reads the function name and returns READ or WRITE, or −1 if it is neither. */
  #f(): number {
    const b = this.#bytes;
    if (b[this.#at] !== (this.#edn ? COLON : QUOTE)) return -1;
    const f = b[this.#at + 1] === LETTER_R ? READ : WRITE;
    const name = f === READ ? 'r' : this.#isList ? 'append' : 'w';
    const end = this.#at + 1 + name.length;
    if (!isWord(b, this.#at + 1, end, name)) return -1;
    if (this.#edn ? DELIMITER[b[end] as number] !== 1 : b[end] !== QUOTE) return -1;
    this.#at = this.#edn ? end : end + 1;
    return f;
  }

  /**
   * Appends a list to the item buffer, treating nil as empty. Returns its length, or −1 if it contains anything but
   * scalars.
   */
  #list(): number {
    if (!this.#enter()) return this.#scalar() === null ? 0 : -1;
    let n = this.#numbers();
    let more = this.#bytes[this.#at] === CLOSE_LIST ? this.#nextItem() : 1;
    for (; more === 1; more = this.#nextItem()) {
      const v = this.#item();
      if (v === INVALID_ID) return -1;
      this.micros.put(n++, v);
    }
    return more === 0 ? n : -1;
  }

  /**
   * Reads the leading integers of up to nine digits from a list in the usual formatting. Most lists contain nothing
   * else.
   */
  #numbers(): number {
    const b = this.#bytes;
    let from = this.#at;
    for (let n = 0; ;) {
      let p = from;
      let x = 0;
      let c = (b[p] as number) - ZERO;
      while (c >= 0 && c <= 9) {
        x = x * 10 + c;
        c = (b[++p] as number) - ZERO;
      }
      const ends = c === CLOSE_LIST - ZERO;
      if (!isShort(b, from, p) || !(ends || c === this.#comma - ZERO)) {
        // A trailing comma is invalid in JSON, so leave it for the caller to reject.
        const trailingComma = b[from] === CLOSE_LIST && b[from - 1] === COMMA && !this.#edn;
        this.#at = trailingComma ? from - 1 : from;
        return n;
      }
      this.micros.put(n++, x);
      from = ends ? p : p + 1;
    }
  }

  #item(): number {
    const x = this.#natural();
    if (x >= 0) return x <= PLAIN_MAX ? x : this.#columns.valueId(x);
    const value = this.#scalar();
    return value === undefined ? INVALID_ID : this.#columns.valueId(value);
  }

  /** Skips the opening bracket of a list. Returns false if there is none. */
  #enter(): boolean {
    if (this.#bytes[this.#at] !== OPEN_LIST) return false;
    this.#at++;
    this.#skipWhitespace();
    return true;
  }

  /**
   * Skips the separator after a list item. Returns 1 if another item follows, 0 after consuming the end of the list,
   * and −1 otherwise.
   */
  #nextItem(): number {
    this.#skipWhitespace();
    const c = this.#bytes[this.#at];
    if (c === CLOSE_LIST) {
      this.#at++;
      return 0;
    }
    if (this.#edn) return 1;
    if (c !== COMMA) return -1;
    this.#at++;
    this.#skipWhitespace();
    return 1;
  }

  /** Skips whitespace. In JSON Lines a newline ends the event, so it is not skipped. */
  #skipWhitespace(): void {
    const b = this.#bytes;
    let p = this.#at;
    let c = b[p];
    while (c === SPACE || c === 0x09 || (this.#edn && (c === COMMA || c === NEWLINE || c === 0x0d)))
      c = b[++p];
    this.#at = p;
  }

  /** Reads a non-negative integer of at most 15 digits, or returns −1. */
  #natural(): number {
    const b = this.#bytes;
    const from = this.#at;
    let p = from;
    let x = 0;
    let c = (b[p] as number) - ZERO;
    while (c >= 0 && c <= 9) {
      x = x * 10 + c;
      c = (b[++p] as number) - ZERO;
    }
    const digits = p - from;
    if (digits === 0 || digits > DIGITS_MAX || (digits > 1 && b[from] === ZERO)) return -1;
    if (DELIMITER[b[p] as number] !== 1) return -1;
    this.#at = p;
    return x;
  }

  /** Reads a value other than a list or a non-negative integer. Returns undefined if its syntax is unsupported. */
  #scalar(): Value | undefined {
    const b = this.#bytes;
    const from = this.#at;
    const c = b[from];
    if (c === MINUS) {
      this.#at++;
      const x = this.#natural();
      return x < 0 ? undefined : -x;
    }
    if (c === QUOTE) {
      const end = stringEnd(b, from);
      this.#at = end;
      return end === 0 ? undefined : b.toString('utf8', from + 1, end - 1);
    }
    let end = from;
    while (DELIMITER[b[end] as number] === 0) end++;
    this.#at = end;
    if (isWord(b, from, end, this.#edn ? 'nil' : 'null')) return null;
    const word = this.#edn ? b.toString('latin1', from, end) : '';
    return /^:[\w-]+$/.test(word) ? word.slice(1) : undefined;
  }
}

/** Returns whether the range holds one to nine digits without a leading zero. */
function isShort(b: Buffer, from: number, to: number): boolean {
  const digits = to - from;
  return digits === 1 || (digits > 1 && digits < 10 && b[from] !== ZERO);
}

/** Returns whether the range holds exactly this word. */
function isWord(b: Buffer, from: number, end: number, word: string): boolean {
  if (end - from !== word.length) return false;
  for (let i = 0; i < word.length; i++) if (b[from + i] !== word.charCodeAt(i)) return false;
  return true;
}
