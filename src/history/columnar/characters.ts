/** The characters that both notations are made of, as bytes. */
export const BLANK = 0x20;
export const POINT = 0x2e;
export const MINUS = 0x2d;
export const QUOTE = 0x22;
export const BACKSLASH = 0x5c;
export const OPEN_LIST = 0x5b;
export const CLOSE_LIST = 0x5d;
export const OPEN_MAP = 0x7b;
export const CLOSE_MAP = 0x7d;
export const NEWLINE = 0x0a;
export const COMMA = 0x2c;
export const COLON = 0x3a;
export const SEMICOLON = 0x3b;
export const BAR = 0x7c;

/** What ends a word of EDN, and a number in both: 1. */
export const DELIMITER = new Uint8Array(256);
for (const c of Buffer.from(' ,\t\r\n()[]{}";')) DELIMITER[c] = 1;

/**
 * One after the text between quotes that begins there; 0: it has escapes, does not end, or begins with a colon,
 * which some take for that of a keyword.
 */
export function textEnd(b: Buffer, from: number): number {
  if (b[from + 1] === COLON) return 0;
  for (let p = from + 1; ; p++) {
    const c = b[p];
    if (c === QUOTE) return p + 1;
    if (c === BACKSLASH || c === undefined || c < 0x20) return 0;
  }
}

/** What a label is made of. An e does not count as a letter: numbers have it too. */
const [MARK, DIGIT, LETTER] = [1, 2, 4];
const IN_LABEL = Uint8Array.from({ length: 256 }, (_, code) => {
  const c = String.fromCharCode(code);
  return /[-_:/.e]/i.test(c) ? MARK : /\d/.test(c) ? DIGIT : /[a-z]/i.test(c) ? LETTER : 0;
});

/**
 * One after the label that begins there, as `k12`, `user:7` or a UUID; 0: there is none. With letters and digits both
 * it is no number, and no word that means something.
 */
export function labelEnd(b: Buffer, from: number): number {
  let [p, met] = [from, MARK];
  for (; p < b.length && IN_LABEL[b[p] as number] !== 0; p++)
    met |= IN_LABEL[b[p] as number] as number;
  return met === (MARK | DIGIT | LETTER) && b[from] !== COLON ? p : 0;
}

export function isDigit(c: number | undefined): boolean {
  return c !== undefined && c >= 0x30 && c <= 0x39;
}

/** One after the point that stands there and its digits; the same place if there are none. */
export function fractionEnd(b: Buffer, from: number): number {
  let p = from + 1;
  while (b[from] === POINT && isDigit(b[p])) p++;
  return p > from + 1 ? p : from;
}

/** One after the end of the list, or of what has other brackets, that begins there; 0: it does not end. */
export function valueEnd(
  bytes: Buffer,
  from: number,
  open = OPEN_LIST,
  close = CLOSE_LIST,
): number {
  const { length } = bytes;
  let depth = 0;
  for (let p = from; p < length; p++) {
    const c = bytes[p];
    if (c === open) depth++;
    else if (c === close) {
      if (--depth === 0) return p + 1;
    } else if (c === QUOTE)
      for (p++; p < length && bytes[p] !== QUOTE; p++) if (bytes[p] === BACKSLASH) p++;
  }
  return 0;
}
