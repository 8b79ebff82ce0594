/** Converts between text and bytes, identically in Node and in the browser. */
import { allocate, sameBytes } from './memory.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const utf16Decoder = new TextDecoder('utf-16le', { ignoreBOM: true });

/** For strings up to this length, a loop is faster than a native call. */
const MAX_LOOP_LENGTH = 32;

export function utf8Bytes(text: string): Uint8Array {
  const bytes = allocate(text.length);
  // If the text does not fit in one byte per character, it is not pure ASCII and needs a larger buffer.
  return encoder.encodeInto(text, bytes).read === text.length ? bytes : encoder.encode(text);
}

/** Decodes UTF-8. Invalid bytes become U+FFFD. */
export function utf8Text(bytes: Uint8Array): string {
  const isPlain = bytes.length <= MAX_LOOP_LENGTH && isAscii(bytes);
  return isPlain ? latin1Text(bytes) : decoder.decode(bytes);
}

/** Decodes UTF-8, or returns undefined if the bytes are not valid UTF-8. */
export function exactText(bytes: Uint8Array): string | undefined {
  const text = utf8Text(bytes);
  return sameBytes(utf8Bytes(text), bytes) ? text : undefined;
}

/** Encodes each character as one byte. All character codes must be below 256. */
export function latin1Bytes(text: string): Uint8Array {
  const bytes = allocate(text.length);
  // For ASCII, UTF-8 yields the same bytes, and the native encoder is faster.
  if (text.length > MAX_LOOP_LENGTH && encoder.encodeInto(text, bytes).read === text.length)
    return bytes;
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** One scratch array per length, reused by `latin1Text`. */
const CODES = Array.from({ length: MAX_LOOP_LENGTH + 1 }, (_, length) =>
  Array<number>(length).fill(0),
);

/** Decodes each byte of `bytes[start … end)` as one character. */
export function latin1Text(bytes: Uint8Array, start = 0, end = bytes.length): string {
  if (end - start > MAX_LOOP_LENGTH) {
    const run = bytes.subarray(start, end);
    // `TextDecoder` treats "latin1" as windows-1252. Widening the bytes to UTF-16 yields the correct characters.
    return isAscii(run) ? decoder.decode(run) : utf16Decoder.decode(new Uint16Array(run));
  }
  // Build the string in one call, because repeated concatenation would produce a rope.
  const codes = CODES[end - start] as number[];
  for (let i = start; i < end; i++) codes[i - start] = bytes[i] as number;
  return String.fromCharCode.apply(null, codes);
}

function isAscii(bytes: Uint8Array): boolean {
  for (let i = 0; i < bytes.length; i++) if ((bytes[i] as number) > 0x7f) return false;
  return true;
}
