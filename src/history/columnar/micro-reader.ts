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
  textEnd,
} from './characters.ts';
import { Micros } from './micros.ts';
import type { TxnBuilder } from './txn-builder.ts';
import { READ, WRITE } from './txns.ts';
import { NIL, PLAIN_MAX } from './values.ts';

/** No id of a value. */
const WRONG = 0x7fff_ffff;
const [ZERO, SPACE, LETTER_R] = [0x30, 0x20, 0x72];
const DIGITS_MAX = 15;

export class MicroReader {
  /** Those that were read last. */
  readonly micros = new Micros();
  readonly #columns: TxnBuilder;
  readonly #edn: boolean;
  readonly #isList: boolean;
  /** How a read and a write begin where programs write them, what parts their items, and nothing. */
  readonly #read: Buffer;
  readonly #write: Buffer;
  /** The first four bytes of both. */
  readonly #readWord: number;
  readonly #writeWord: number;
  readonly #comma: number;
  readonly #nil: Buffer;
  #bytes: Buffer = Buffer.alloc(0);
  /** The same, four at once: behind them there is `SLACK`. */
  #view = new DataView(this.#bytes.buffer);
  #at = 0;

  /** `columns`: where keys and values have their numbers. */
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

  /** Reads the list of micro-operations that begins there; one after its end, or 0: it is none. */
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
      if (!this.#usual() && !this.#unusual()) return 0;
      const more = this.#more();
      if (more <= 0) return more === 0 ? this.#at : 0;
    }
  }

  /** A micro-operation on small numbers as programs write it; false: it is another one. */
  #usual(): boolean {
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

  /** Any other. */
  #unusual(): boolean {
    if (!this.#enter()) return false;
    const f = this.#f();
    if (f < 0 || this.#more() !== 1) return false;
    const x = this.#natural();
    const name = x < 0 ? this.#scalar() : x;
    if (typeof name !== 'number' && typeof name !== 'string') return false;
    if (this.#more() !== 1) return false;
    const key = this.#columns.keyId(name);
    if (f === READ && this.#isList) {
      const n = this.#list();
      if (n < 0) return false;
      this.micros.add(f, key, this.micros.free, n);
    } else {
      const v = this.#item();
      if (v === WRONG) return false;
      this.micros.add(f, key, v);
    }
    return this.#more() === 0;
  }

  /** READ or WRITE, by the name that stands there; −1: it is neither. */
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

  /** Reads a list, or nil for an empty one, behind those that were read; its length, or −1: it holds something else than values. */
  #list(): number {
    if (!this.#enter()) return this.#scalar() === null ? 0 : -1;
    let n = this.#numbers();
    let more = this.#bytes[this.#at] === CLOSE_LIST ? this.#more() : 1;
    for (; more === 1; more = this.#more()) {
      const v = this.#item();
      if (v === WRONG) return -1;
      this.micros.put(n++, v);
    }
    return more === 0 ? n : -1;
  }

  /** The numbers of up to nine digits with which a list begins, as programs part them; most lists hold nothing else. */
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
        // A comma before the end is none of JSON's: it is left for whoever refuses it.
        const odd = b[from] === CLOSE_LIST && b[from - 1] === COMMA && !this.#edn;
        this.#at = odd ? from - 1 : from;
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
    return value === undefined ? WRONG : this.#columns.valueId(value);
  }

  /** Past the beginning of a list; false: there is none. */
  #enter(): boolean {
    if (this.#bytes[this.#at] !== OPEN_LIST) return false;
    this.#at++;
    this.#blank();
    return true;
  }

  /** Behind an item of a list: 1, another one follows; 0, the list ends, `at` is behind it; −1: neither. */
  #more(): number {
    this.#blank();
    const c = this.#bytes[this.#at];
    if (c === CLOSE_LIST) {
      this.#at++;
      return 0;
    }
    if (this.#edn) return 1;
    if (c !== COMMA) return -1;
    this.#at++;
    this.#blank();
    return 1;
  }

  /** Ends of lines end an event of JSON lines. */
  #blank(): void {
    const b = this.#bytes;
    let p = this.#at;
    let c = b[p];
    while (c === SPACE || c === 0x09 || (this.#edn && (c === COMMA || c === NEWLINE || c === 0x0d)))
      c = b[++p];
    this.#at = p;
  }

  /** A natural number of at most 15 digits; −1: it is none. */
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

  /** A value that is no list and no natural number; undefined: it has another form. */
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
      const end = textEnd(b, from);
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

/** Do one to nine digits stand between these places, as numbers are written? */
function isShort(b: Buffer, from: number, to: number): boolean {
  const digits = to - from;
  return digits === 1 || (digits > 1 && digits < 10 && b[from] !== ZERO);
}

/** Does this word stand between these places? */
function isWord(b: Buffer, from: number, end: number, word: string): boolean {
  if (end - from !== word.length) return false;
  for (let i = 0; i < word.length; i++) if (b[from + i] !== word.charCodeAt(i)) return false;
  return true;
}
