/**
 * Detects and converts text encodings, including byte order marks, UTF-16 and classic Mac line endings. History readers
 * always receive UTF-8 with line feeds.
 */

/** The encoding that a file has to be converted from. */
export interface Encoding {
  /** The encoding's name for `TextDecoder`, which also strips the byte order mark. */
  readonly name: 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252';
  /** Whether lines end with a bare carriage return. */
  readonly returns: boolean;
}

/** The number of bytes inspected to detect the encoding. */
const SNIFF_BYTES = 1 << 14;
const [NEWLINE, RETURN] = [0x0a, 0x0d];

/**
 * Detects the encoding from the start of a file, or returns undefined if no conversion is needed. `legacy` means that
 * the file is known not to be UTF-8.
 */
export function detectEncoding(file: Buffer, legacy: boolean): Encoding | undefined {
  const begin = file.subarray(0, SNIFF_BYTES);
  const wide = detectUtf16Bom(begin) ?? detectBareUtf16(begin);
  if (wide !== undefined) return { name: wide, returns: hasBareCarriageReturns(begin) };
  const returns = hasBareCarriageReturns(begin);
  if (legacy) return { name: 'windows-1252', returns };
  const mark = begin[0] === 0xef && begin[1] === 0xbb && begin[2] === 0xbf;
  return mark || returns ? { name: 'utf-8', returns } : undefined;
}

function detectUtf16Bom([a, b]: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  if (a === 0xff && b === 0xfe) return 'utf-16le';
  return a === 0xfe && b === 0xff ? 'utf-16be' : undefined;
}

/**
 * Detects UTF-16 without a byte order mark. Every history starts with ASCII characters, so each is paired with a zero
 * byte.
 */
function detectBareUtf16(begin: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  const few = begin.subarray(0, Math.min(8, begin.length & ~1));
  if (few.length < 4) return undefined;
  const zero = (from: number): boolean => few.every((c, i) => i % 2 !== from || c === 0);
  const plain = (from: number): boolean =>
    few.every((c, i) => i % 2 !== from || (c > 0 && c < 128));
  if (zero(1) && plain(0)) return 'utf-16le';
  return zero(0) && plain(1) ? 'utf-16be' : undefined;
}

/** Detects bare carriage returns in both single-byte and UTF-16 text. */
function hasBareCarriageReturns(begin: Buffer): boolean {
  return begin.includes(RETURN) && !begin.includes(NEWLINE);
}

/** Returns a function that converts blocks in this encoding to UTF-8 with line feeds. */
export function createTranscoder({
  name,
  returns,
}: Encoding): (block: Buffer, last: boolean) => Buffer {
  const decoder = new TextDecoder(name);
  return (block, last) => {
    const text = decoder.decode(block, { stream: !last });
    return Buffer.from(returns ? text.replaceAll('\r', '\n') : text);
  };
}

/** Returns the end of the last complete UTF-8 character, because a block boundary may split one. */
export function lastCharacterBoundary(bytes: Buffer): number {
  const { length } = bytes;
  for (let back = 1; back <= Math.min(3, length); back++) {
    const c = bytes[length - back] as number;
    if (c < 0x80) return length;
    if (c < 0xc0) continue;
    const size = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : 2;
    return size > back ? length - back : length;
  }
  return length;
}
