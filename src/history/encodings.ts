/**
 * Detects and converts text encodings, including byte order marks, UTF-16 and classic Mac line endings. History readers
 * always receive UTF-8 with line feeds.
 */

/** A text encoding that must be converted to UTF-8 with line feeds before a history can be read. */
export interface Encoding {
  /** The encoding's name for `TextDecoder`, which also strips the byte order mark. */
  readonly name: 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252';
  /** Whether lines end with a bare carriage return. */
  readonly returns: boolean;
}

/** The number of bytes inspected to detect the encoding. */
const SNIFF_BYTES = 1 << 14;
const NEWLINE = 0x0a;
const RETURN = 0x0d;

/**
 * Detects the encoding from the start of a file, or returns undefined if no conversion is needed. `legacy` is true if
 * the file is already known not to be valid UTF-8.
 */
export function detectEncoding(file: Buffer, legacy: boolean): Encoding | undefined {
  const prefix = file.subarray(0, SNIFF_BYTES);
  const utf16 = detectUtf16Bom(prefix) ?? detectBareUtf16(prefix);
  if (utf16 !== undefined) return { name: utf16, returns: hasBareCarriageReturns(prefix) };
  const hasBareReturns = hasBareCarriageReturns(prefix);
  if (legacy) return { name: 'windows-1252', returns: hasBareReturns };
  const hasByteOrderMark = prefix[0] === 0xef && prefix[1] === 0xbb && prefix[2] === 0xbf;
  return hasByteOrderMark || hasBareReturns
    ? { name: 'utf-8', returns: hasBareReturns }
    : undefined;
}

function detectUtf16Bom([a, b]: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  if (a === 0xff && b === 0xfe) return 'utf-16le';
  return a === 0xfe && b === 0xff ? 'utf-16be' : undefined;
}

/**
 * Detects UTF-16 without a byte order mark. Every history starts with ASCII characters, and in UTF-16 each of them is
 * paired with a zero byte.
 */
function detectBareUtf16(prefix: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  const firstBytes = prefix.subarray(0, Math.min(8, prefix.length & ~1));
  if (firstBytes.length < 4) return undefined;
  const isZeroAtParity = (parity: number): boolean =>
    firstBytes.every((c, i) => i % 2 !== parity || c === 0);
  const isAsciiAtParity = (parity: number): boolean =>
    firstBytes.every((c, i) => i % 2 !== parity || (c > 0 && c < 128));
  if (isZeroAtParity(1) && isAsciiAtParity(0)) return 'utf-16le';
  return isZeroAtParity(0) && isAsciiAtParity(1) ? 'utf-16be' : undefined;
}

/** Returns whether lines end with a carriage return alone. The test works for both single-byte and UTF-16 text. */
function hasBareCarriageReturns(prefix: Buffer): boolean {
  return prefix.includes(RETURN) && !prefix.includes(NEWLINE);
}

/** Returns a function that converts blocks in this encoding to UTF-8 with line feeds. */
export function createTranscoder({
  name,
  returns: hasBareReturns,
}: Encoding): (block: Buffer, last: boolean) => Buffer {
  const decoder = new TextDecoder(name);
  return (block, last) => {
    const text = decoder.decode(block, { stream: !last });
    return Buffer.from(hasBareReturns ? text.replaceAll('\r', '\n') : text);
  };
}

/** Returns the end of the last complete UTF-8 character, because a block boundary may split one. */
export function lastCharacterBoundary(bytes: Buffer): number {
  const { length } = bytes;
  for (let fromEnd = 1; fromEnd <= Math.min(3, length); fromEnd++) {
    const c = bytes[length - fromEnd] as number;
    if (c < 0x80) return length;
    if (c < 0xc0) continue;
    const characterBytes = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : 2;
    return characterBytes > fromEnd ? length - fromEnd : length;
  }
  return length;
}
