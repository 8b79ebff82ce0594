/** Supplies every history reader with the text of a file in blocks of UTF-8. */
import { isUtf8 } from 'node:buffer';
import { basename } from 'node:path';
import { createLineDecoder, findMarkedEncoding } from '../base/decode-text.ts';
import { type ReadProgress, type BlockConsumer, backingOff, createFeeder } from './block-feeder.ts';
import { eachBlock } from './blocks.ts';

/** Passes the text of a file to `take`. Throws a `UserError` that names the line of the first invalid byte. */
export async function eachText(
  path: string,
  take: BlockConsumer,
  onProgress?: ReadProgress,
): Promise<boolean> {
  let consumer: BlockConsumer | undefined;
  const decode: BlockConsumer = (bytes, last) =>
    (consumer ??= decodingConsumer(findMarkedEncoding(bytes), take))(bytes, last);
  try {
    return await eachBlock(path, decode, onProgress);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_ENCODING_INVALID_ENCODED_DATA')
      await rejectInvalidLine(path);
    throw error;
  }
}

/** The decoder is never flushed, because a truncated last line may end within a character. */
function decodingConsumer(encoding: string | undefined, take: BlockConsumer): BlockConsumer {
  // The readers work on UTF-8, so a file without a byte order mark is only validated, which avoids two copies.
  if (encoding === undefined)
    return backingOff((bytes, last) => {
      if (!isUtf8(bytes)) new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true });
      return take(bytes, last);
    });
  const decoder = new TextDecoder(encoding, { fatal: true });
  const feed = createFeeder(backingOff(take));
  return (bytes, last) =>
    feed(Buffer.from(decoder.decode(bytes, { stream: true })), last) ? bytes.length : -1;
}

/** Reads the file again, because counting lines would slow down the reading of every valid file. */
async function rejectInvalidLine(path: string): Promise<void> {
  let decode: ((block: Buffer) => string) | undefined;
  await eachBlock(path, (bytes) => {
    (decode ??= createLineDecoder(bytes, basename(path)))(bytes);
    return bytes.length;
  });
}

/**
 * Returns the start of a file, which is enough to recognize it. If the file is longer, the text ends with a whole line
 * or, in a single line, with a whole object. Invalid bytes are replaced.
 */
export async function readHead(path: string, maxBytes = 1 << 16): Promise<string> {
  let text = '';
  await eachBlock(path, (bytes, last) => {
    if (bytes.length < maxBytes && !last) return 0;
    text = new TextDecoder(findMarkedEncoding(bytes)).decode(bytes.subarray(0, maxBytes));
    if (bytes.length >= maxBytes)
      text = text.slice(0, text.lastIndexOf('\n') + 1 || text.lastIndexOf('}') + 1 || text.length);
    return -1;
  });
  return text;
}
