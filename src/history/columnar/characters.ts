/** Byte constants and scanning helpers shared by the JSON and EDN readers. */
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

/** A lookup table that is 1 for the bytes that end an EDN symbol, or a number in either format. */
export const DELIMITER = new Uint8Array(256);
for (const c of Buffer.from(' ,\t\r\n()[]{}";')) DELIMITER[c] = 1;

/**
 * Returns the offset after the quoted string that starts at `from`. Returns 0 if the string needs the full parser: it
 * has escapes, is unterminated, or starts with a colon and may therefore represent an EDN keyword.
 */
export function stringEnd(b: Buffer, from: number): number {
  if (b[from + 1] === COLON) return 0;
  for (let p = from + 1; ; p++) {
    const c = b[p];
    if (c === QUOTE) return p + 1;
    if (c === BACKSLASH || c === undefined || c < 0x20) return 0;
  }
}

/**
 * The classes of characters in an unquoted identifier such as `k12`. The letter e counts as punctuation, because
 * numbers such as `1e5` contain it.
 */
const PUNCTUATION = 1;
const DIGIT = 2;
const LETTER = 4;
const LABEL_CHARACTER_CLASS = Uint8Array.from({ length: 256 }, (_, code) => {
  const c = String.fromCharCode(code);
  return /[-_:/.e]/i.test(c) ? PUNCTUATION : /\d/.test(c) ? DIGIT : /[a-z]/i.test(c) ? LETTER : 0;
});

/**
 * Returns the offset after the label (an identifier such as `k12`, `user:7` or a UUID) at `from`, or 0 if there is
 * none. A label has both letters and digits, so it is neither a number nor a reserved word.
 */
export function labelEnd(b: Buffer, from: number): number {
  let p = from;
  let classes = PUNCTUATION;
  for (; p < b.length && LABEL_CHARACTER_CLASS[b[p] as number] !== 0; p++)
    classes |= LABEL_CHARACTER_CLASS[b[p] as number] as number;
  return classes === (PUNCTUATION | DIGIT | LETTER) && b[from] !== COLON ? p : 0;
}

export function isDigit(c: number | undefined): boolean {
  return c !== undefined && c >= 0x30 && c <= 0x39;
}

/** Returns the offset after the decimal point and digits at `from`, or `from` if there are none. */
export function fractionEnd(b: Buffer, from: number): number {
  let p = from + 1;
  while (b[from] === POINT && isDigit(b[p])) p++;
  return p > from + 1 ? p : from;
}

/** Returns the offset after the bracketed value at `from`, or 0 if it is unterminated. */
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
