/**
 * The browser substitute for `node:buffer`. Long strings are decoded with `TextDecoder`, which is many times faster
 * than the polyfill.
 */
import { Buffer } from 'buffer/';

const MIN_DECODER_BYTES = 64;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
const strict = new TextDecoder('utf-8', { fatal: true });
const { toString } = Buffer.prototype;

Buffer.prototype.toString = function (
  this: Buffer,
  encoding = 'utf8',
  start = 0,
  end = this.length,
) {
  const isLongUtf8 = end - start > MIN_DECODER_BYTES && /^utf-?8$/i.test(encoding);
  return isLongUtf8
    ? utf8.decode(this.subarray(start, end))
    : toString.call(this, encoding, start, end);
};

export { Buffer };

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strict.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

export function isAscii(bytes: Uint8Array): boolean {
  for (let i = 0; i < bytes.length; i++) if ((bytes[i] as number) > 0x7f) return false;
  return true;
}
