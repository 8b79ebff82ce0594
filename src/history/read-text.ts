/** Reads a file as UTF-8 text, whatever its encoding and compression. */
import { LegacyEncodingError, eachText } from './text-blocks.ts';

/** The start of a file is enough to recognize it, and takes the same time to read for any history. */
const HEAD_BYTES = 1 << 16;

/** Reads the whole text, or stops at the first block that reaches `maxBytes`. */
export async function readText(path: string, maxBytes = Infinity, legacy = false): Promise<Buffer> {
  const blocks: Buffer[] = [];
  let size = 0;
  const take = (bytes: Buffer, last: boolean): number => {
    // A block may end within a character, so only whole lines are taken from it.
    const isLast = last || size + bytes.length >= maxBytes;
    const length = isLast ? bytes.length : bytes.lastIndexOf('\n') + 1;
    blocks.push(Buffer.from(bytes.subarray(0, length)));
    size += length;
    return size >= maxBytes ? -1 : length;
  };
  try {
    await eachText(path, take, { legacy });
  } catch (error) {
    if (error instanceof LegacyEncodingError) return readText(path, maxBytes, true);
    throw error;
  }
  return Buffer.concat(blocks);
}

/** Returns the start of a file. If the file is longer, that ends with a whole line or, in a single line, with a whole object. */
export async function readHead(path: string): Promise<{ text: string; isWhole: boolean }> {
  const bytes = await readText(path, HEAD_BYTES);
  const text = bytes.toString('utf8', 0, HEAD_BYTES);
  if (bytes.length < HEAD_BYTES) return { text, isWhole: true };
  const end = text.lastIndexOf('\n') + 1 || text.lastIndexOf('}') + 1;
  return { text: text.slice(0, end), isWhole: false };
}
