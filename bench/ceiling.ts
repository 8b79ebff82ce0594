/**
 * Measures how fast plain JavaScript can parse a history into columns, as an upper bound for the real readers. Fields
 * are identified by their length and one character, and symbols by a hash of their bytes. Nothing is validated, paired
 * or checked.
 *
 *     node bench/ceiling.ts FILE      JSON Lines, or EDN with one event per line
 */
import { openSync, readSync } from 'node:fs';

/** The maximum number of events. */
const ROWS = 4_200_000;
const process_ = new Int32Array(ROWS);
const type = new Uint8Array(ROWS);
const f = new Uint8Array(ROWS);
const key = new Int32Array(ROWS);
const value = new Float64Array(ROWS);
const time = new Float64Array(ROWS);
/** The elements of all lists, concatenated. */
const inner = new Int32Array(16 * ROWS);
const words = new Map<number, number>();

const NEWLINE = 0x0a;
const MAP = 0x7b;
const CLOSE = 0x7d;
const LIST = 0x5b;
const END = 0x5d;
const HASH = 0x23;
const SPACE = 0x20;
const COMMA = 0x2c;
const COLON = 0x3a;
const QUOTE = 0x22;
const ZERO = 0x30;
const NINE = 0x39;
const LETTER_I = 0x69;
const LETTER_Y = 0x79;
/** Lookup tables for the bytes that may precede a name or value, and for those that end a token. */
const IS_SEPARATOR = new Uint8Array(256);
for (const c of Buffer.from(' ,:"')) IS_SEPARATOR[c] = 1;
const IS_TERMINATOR = new Uint8Array(256);
for (const c of Buffer.from(' ,"]}')) IS_TERMINATOR[c] = 1;
const PROCESS = 1;
const TYPE = 2;
const F = 3;
const KEY = 4;
const VALUE = 5;
const TIME = 6;
const NONE = 0;

function identifyField(b: Buffer, from: number, length: number): number {
  if (length === 4) return b[from + 1] === LETTER_Y ? TYPE : TIME;
  if (length === 5) return b[from] === LETTER_I ? NONE : VALUE;
  return length === 7 ? PROCESS : length === 1 ? F : KEY;
}

function internToken(b: Buffer, from: number, to: number): number {
  let hash = to - from;
  for (let p = from; p < to; p++) hash = (hash * 31 + (b[p] as number)) | 0;
  let tokenId = words.get(hash);
  if (tokenId === undefined) words.set(hash, (tokenId = words.size));
  return tokenId;
}

let row = 0;
let filled = 0;

/** Parses the complete lines up to `end`. */
function scan(b: Buffer, end: number): void {
  let p = 0;
  while (p < end) {
    if (b[p++] !== MAP) continue;
    for (;;) {
      let c = b[p] as number;
      while (c === SPACE || c === COMMA || c === COLON || c === QUOTE) c = b[++p] as number;
      if (c === CLOSE) break;
      const name = p;
      while (c !== SPACE && c !== QUOTE) c = b[++p] as number;
      const field = identifyField(b, name, p - name);
      while (c === SPACE || c === COLON || c === QUOTE) c = b[++p] as number;
      if (c >= ZERO && c <= NINE) {
        let x = 0;
        do x = x * 10 + c - ZERO;
        while ((c = b[++p] as number) >= ZERO && c <= NINE);
        if (field === PROCESS) process_[row] = x;
        else if (field === VALUE) value[row] = x;
        else if (field === TIME) time[row] = x;
        else if (field === KEY) key[row] = x;
      } else if (c === LIST || c === MAP || c === HASH) p = parseList(b, c === HASH ? p + 1 : p);
      else {
        const from = p;
        while (c !== SPACE && c !== COMMA && c !== QUOTE && c !== CLOSE) c = b[++p] as number;
        const id = internToken(b, from, p);
        if (field === TYPE) type[row] = id;
        else if (field === F) f[row] = id;
        else if (field === VALUE) value[row] = -id;
      }
    }
    row++;
  }
}

/** Parses a list, a map or a set, and returns the offset after it. */
function parseList(b: Buffer, from: number): number {
  let depth = 0;
  let p = from;
  do {
    let c = b[p] as number;
    if (c >= ZERO && c <= NINE) {
      let x = 0;
      do x = x * 10 + c - ZERO;
      while ((c = b[++p] as number) >= ZERO && c <= NINE);
      inner[filled++] = x;
      continue;
    }
    if (c === LIST || c === MAP) depth++;
    else if (c === END || c === CLOSE) depth--;
    else if (IS_SEPARATOR[c] === 0) {
      const begin = p;
      while (IS_TERMINATOR[b[p] as number] === 0) p++;
      inner[filled++] = -internToken(b, begin, p);
      continue;
    }
    p++;
  } while (depth > 0);
  return p;
}

const startCpu = process.cpuUsage();
const file = openSync(process.argv[2] as string, 'r');
const bytes = Buffer.allocUnsafeSlow(8 << 20);
for (let carried = 0; ;) {
  const bytesRead = readSync(file, bytes, carried, bytes.length - carried, null);
  if (bytesRead === 0) break;
  const end = carried + bytesRead;
  const last = bytes.lastIndexOf(NEWLINE, end - 1) + 1;
  scan(bytes, last);
  bytes.copy(bytes, 0, last, end);
  carried = end - last;
}
const { user, system } = process.cpuUsage(startCpu);
console.log(`${row} events, ${words.size} distinct tokens; CPU time in ms:`);
console.log((user + system) / 1000);
