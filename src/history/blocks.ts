/**
 * Reads a file block by block, decompressing it if it is gzipped. The next block is read while the current one is
 * processed.
 */
import { createReadStream, fstatSync, openSync, closeSync, read, readFileSync } from 'node:fs';
import { createGunzip, gunzipSync } from 'node:zlib';
import { type Between, EMPTY, type Take, feeding } from './feeding.ts';

/** The block size, which is small enough to stay in the CPU cache. */
const BLOCK = 1 << 20;
/** The space before each block for the unconsumed tail of the previous one. */
const ROOM = 1 << 16;
/** The space after each block, for readers that load several bytes at once. */
const SLACK = 8;
/** Files up to this size are read in one call. */
const AT_ONCE = 1 << 22;

/** Returns false if `take` stopped early. File system and zlib errors, which have a `code`, propagate. */
export async function eachBlock(path: string, take: Take, between?: Between): Promise<boolean> {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    if (size > 0 && size <= AT_ONCE) {
      const bytes = readFileSync(file);
      return take(isGzip(bytes) ? gunzipSync(bytes) : bytes, true) >= 0;
    }
    return await eachRead(file, path, take, (read) => between?.(read, size));
  } finally {
    closeSync(file);
  }
}

async function eachRead(
  file: number,
  path: string,
  take: Take,
  between: (read: number) => void,
): Promise<boolean> {
  const room = (): Buffer => Buffer.allocUnsafeSlow(ROOM + BLOCK + SLACK);
  let [here, there] = [room(), room()];
  let rest: Buffer = EMPTY;
  let reading = readInto(file, here);
  let read = 0;
  try {
    for (let first = true; ; first = false) {
      const length = await reading;
      const block = here.subarray(ROOM, ROOM + length);
      if (first && isGzip(block)) return await eachUnpacked(path, take, between);
      const bytes = inFront(rest, block);
      if (length === 0) return take(bytes, true) >= 0;
      reading = readInto(file, there);
      const taken = take(bytes, false);
      if (taken < 0) return false;
      rest = bytes.subarray(taken);
      [here, there] = [there, here];
      between((read += length));
    }
  } finally {
    await reading.catch(() => {}); // The file must not be closed during a read.
  }
}

/** Prepends the unconsumed tail of the previous block, using the block's headroom if it fits. */
function inFront(rest: Buffer, block: Buffer): Buffer {
  if (rest.length > ROOM) return Buffer.concat([rest, block]);
  const from = block.byteOffset - rest.length;
  const bytes = Buffer.from(block.buffer, from, rest.length + block.length);
  rest.copy(bytes);
  return bytes;
}

function readInto(file: number, buffer: Buffer): Promise<number> {
  return new Promise((resolve, reject) => {
    read(file, buffer, ROOM, BLOCK, null, (error, length) =>
      error === null ? resolve(length) : reject(error),
    );
  });
}

async function eachUnpacked(
  path: string,
  take: Take,
  between: (read: number) => void,
): Promise<boolean> {
  const unpacked = createGunzip({ chunkSize: BLOCK });
  const stream = createReadStream(path, { highWaterMark: BLOCK });
  stream.on('error', (error) => unpacked.destroy(error));
  const feed = feeding(take);
  for await (const block of stream.pipe(unpacked) as AsyncIterable<Buffer>) {
    if (!feed(block, false)) return false;
    between(stream.bytesRead);
  }
  return feed(EMPTY, true);
}

function isGzip(begin: Buffer): boolean {
  return begin[0] === 0x1f && begin[1] === 0x8b;
}
