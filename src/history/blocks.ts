/**
 * Reads a file block by block, decompressing it if it is gzipped. The next block is read while the current one is
 * processed.
 */
import { createReadStream, fstatSync, openSync, closeSync, read, readFileSync } from 'node:fs';
import {
  type ReadProgress,
  EMPTY,
  type BlockConsumer,
  appendBlock,
  createFeeder,
} from './block-feeder.ts';

/** The number of bytes read at a time, which is small enough for a block to stay in the CPU cache. */
const BLOCK_BYTES = 1 << 20;
/** The number of bytes reserved before each block for the unconsumed end of the previous block. */
const HEADROOM_BYTES = 1 << 16;
/** The number of spare bytes after each block, which lets readers load several bytes at once without a bounds check. */
const PADDING_BYTES = 8;
/** Files up to this many bytes are read with a single system call. */
const SINGLE_READ_MAX = 1 << 22;

/**
 * Passes the contents of a file to `take` in blocks, and returns false if `take` stopped early. File system and zlib
 * errors are propagated.
 */
export async function eachBlock(
  path: string,
  take: BlockConsumer,
  onProgress?: ReadProgress,
): Promise<boolean> {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    if (size > 0 && size <= SINGLE_READ_MAX) {
      const bytes = readFileSync(file);
      const contents = isGzip(bytes) ? await gunzipIfSmall(bytes) : bytes;
      if (contents !== undefined) return take(contents, true) >= 0;
      return await eachGzipBlock(path, take, (read) => onProgress?.(read, size));
    }
    return await eachStreamedBlock(file, path, take, (read) => onProgress?.(read, size));
  } finally {
    closeSync(file);
  }
}

/**
 * Decompresses a gzip file in memory. Returns undefined if the output would exceed `SINGLE_READ_MAX`, because a small
 * file can expand a thousandfold.
 */
async function gunzipIfSmall(bytes: Buffer): Promise<Buffer | undefined> {
  const { gunzipSync } = await import('node:zlib');
  try {
    return gunzipSync(bytes, { maxOutputLength: SINGLE_READ_MAX });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') return undefined;
    throw error;
  }
}

async function eachStreamedBlock(
  file: number,
  path: string,
  take: BlockConsumer,
  onProgress: (read: number) => void,
): Promise<boolean> {
  const allocateBuffer = (): Buffer =>
    Buffer.allocUnsafeSlow(HEADROOM_BYTES + BLOCK_BYTES + PADDING_BYTES);
  let current = allocateBuffer();
  let next = allocateBuffer();
  let rest: Buffer = EMPTY;
  let pendingRead = readInto(file, current);
  let read = 0;
  try {
    for (let first = true; ; first = false) {
      const length = await pendingRead;
      const block = current.subarray(HEADROOM_BYTES, HEADROOM_BYTES + length);
      if (first && isGzip(block)) return await eachGzipBlock(path, take, onProgress);
      const bytes = prependTail(rest, block);
      if (length === 0) return take(bytes, true) >= 0;
      pendingRead = readInto(file, next);
      const consumed = take(bytes, false);
      if (consumed < 0) return false;
      rest = bytes.subarray(consumed);
      [current, next] = [next, current];
      onProgress((read += length));
    }
  } finally {
    await pendingRead.catch(() => {}); // Any read that is still in flight must finish before the caller closes the file.
  }
}

/** Prepends the unconsumed end of the previous block, using the space reserved before the block if that suffices. */
function prependTail(rest: Buffer, block: Buffer): Buffer {
  if (rest.length > HEADROOM_BYTES) return appendBlock(rest, block);
  const from = block.byteOffset - rest.length;
  const bytes = Buffer.from(block.buffer, from, rest.length + block.length);
  rest.copy(bytes);
  return bytes;
}

function readInto(file: number, buffer: Buffer): Promise<number> {
  return new Promise((resolve, reject) => {
    read(file, buffer, HEADROOM_BYTES, BLOCK_BYTES, null, (error, length) =>
      error === null ? resolve(length) : reject(error),
    );
  });
}

async function eachGzipBlock(
  path: string,
  take: BlockConsumer,
  onProgress: (read: number) => void,
): Promise<boolean> {
  const { createGunzip } = await import('node:zlib');
  const gunzip = createGunzip({ chunkSize: BLOCK_BYTES });
  const stream = createReadStream(path, { highWaterMark: BLOCK_BYTES });
  stream.on('error', (error) => gunzip.destroy(error));
  const feed = createFeeder(take);
  try {
    for await (const block of stream.pipe(gunzip) as AsyncIterable<Buffer>) {
      if (!feed(block, false)) return false;
      onProgress(gunzip.bytesWritten);
    }
  } finally {
    stream.destroy();
  }
  return feed(EMPTY, true);
}

function isGzip(prefix: Buffer): boolean {
  return prefix[0] === 0x1f && prefix[1] === 0x8b;
}
