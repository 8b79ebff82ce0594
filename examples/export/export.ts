/**
 * Saves all keys of the built-in store as Redis commands, which `redis-cli --pipe` loads. Each key is read atomically, but
 * at a different time. As for redis-cli, REDISCLI_AUTH holds the password. See docs/store/replica.md.
 *
 *     npx node examples/export/export.ts 127.0.0.1:7401 keys.resp
 */
import { createWriteStream, rmSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis, ReplyError } from 'ioredis';

/** Keys and values are Latin-1 strings here, which represent any bytes. */
type Command = readonly string[];

const PAGE_KEYS = 200;
const MAX_BATCH_BYTES = 4 * 1024 * 1024;
const MAX_BATCH_ELEMENTS = 1000;
/** A replica limits the product of a command's new members and the collection's size, to five million for a hash. */
const MAX_COMPARISONS = 2_000_000;
/** A replica counts this many bytes for each element, besides its contents, against the size limit of a collection. */
const ELEMENT_BYTES = 10;
/** A replica on a busy machine may lose its lease for a while, and then copy the data again. */
const TRANSIENT_ERROR = /^(?:NOTSERVING|NOTMEMBER|OVERLOAD|EXPIRED|UNKNOWN|ABORTED)\b/;
const RETRY_DELAY_MS = 200;
const MAX_SCANS = 3;
/** In the reply to `DUMP`, a collection has this prefix, the index of its type, a count of four bytes, and its entries. */
const COLLECTION_PREFIX = '\xf8=\xb1\t\xe2^\x87\x1c\xcbp\x05\x9aG\xee\xa3';
const COLLECTION_TYPES = ['list', 'set', 'hash', 'zset', 'stream'];

const [address, path, retrySeconds = '30'] = process.argv.slice(2);
const retryLimitMs = 1000 * Number(retrySeconds);
if (address === undefined || path === undefined || !(retryLimitMs >= 0)) {
  console.error('Usage: export.ts HOST:PORT FILE [RETRY_SECONDS]');
  process.exit(2);
}
// A replica closes a pipelined connection after a transient error. Only an address that never responded is not retried.
let hasConnected = false;
const redis = new Redis(address, {
  protocol: 2,
  password: process.env['REDISCLI_AUTH'],
  enableReadyCheck: false,
  retryStrategy: () => (hasConnected ? RETRY_DELAY_MS : null),
  // Pending reads fail when the connection closes, so that `call` decides how long to retry them.
  maxRetriesPerRequest: 0,
  socketTimeout: 60_000,
});
let connectionError = 'the replica closed the connection';
redis.on('ready', () => (hasConnected = true));
redis.on('error', (error: Error) => (connectionError = error.message));

let keyCount = 0;
const temporary = `${path}.${process.pid}.partial`;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.once(signal, () => {
    rmSync(temporary, { force: true });
    process.kill(process.pid, signal);
  });
try {
  await writeFile(temporary);
  await rename(temporary, path);
  console.log(`Exported ${keyCount} keys to ${path}`);
} catch (error) {
  console.error(`The export failed, and ${path} is unchanged: ${(error as Error).message}`);
  process.exitCode = 1;
  await rm(temporary, { force: true });
} finally {
  redis.disconnect();
}

/** Starts again if the replica has replaced its data meanwhile, which invalidates the cursor. */
async function writeFile(name: string): Promise<void> {
  for (let scan = 1; ; scan++) {
    keyCount = 0;
    // The file holds all data, and may replace one that only its owner can read.
    const file = createWriteStream(name, { encoding: 'latin1', flush: true, mode: 0o600 });
    try {
      return await pipeline(exportPages, file);
    } catch (error) {
      if (scan === MAX_SCANS || !(error as Error).message.includes('invalid cursor')) throw error;
      // A pending write of the old stream must not reach the new file.
      await rm(name, { force: true });
    }
  }
}

async function* exportPages(): AsyncGenerator<string, void> {
  let cursor = '0';
  do {
    const page = await call<[string, string[]]>('SCAN', cursor, 'COUNT', String(PAGE_KEYS));
    // Corking sends the reads of a page in one system call.
    redis.stream.cork();
    const reads = page[1].map(exportKey);
    redis.stream.uncork();
    const keys = (await Promise.all(reads)).filter(({ length }) => length > 0);
    keyCount += keys.length;
    for (const commands of keys) yield commands.map(encode).join('');
    cursor = page[0];
  } while (cursor !== '0');
}

/** Returns the commands that replace a key with its current value, or none if it has just been deleted. */
async function exportKey(key: string): Promise<Command[]> {
  try {
    return writeString(key, await call<string | null>('GET', key));
  } catch (error) {
    if (!(error as Error).message.startsWith('WRONGTYPE')) throw error;
  }
  // Pages would miss elements that move, and one reply with a million elements would get the replica evicted.
  const dump = await call<string | null>('DUMP', key);
  if (dump?.startsWith(COLLECTION_PREFIX) !== true) return writeString(key, dump);
  return [['DEL', key], ...writeCollection(key, dump)];
}

/** A string can be longer than one argument. */
function writeString(key: string, value: string | null): Command[] {
  if (value === null) return [];
  if (value.length <= MAX_BATCH_BYTES) return [['SET', key, value]];
  // No argument may begin with the prefix that marks a collection, so the split avoids its first two bytes.
  const at = MAX_BATCH_BYTES + Number(value.startsWith('\xf8=', MAX_BATCH_BYTES));
  return [
    ['SET', key, value.slice(0, at)],
    ['APPEND', key, value.slice(at)],
  ];
}

function writeCollection(key: string, dump: string): Command[] {
  const entries = parseEntries(dump);
  switch (COLLECTION_TYPES[dump.charCodeAt(COLLECTION_PREFIX.length)]) {
    case 'list':
      return toBatches('RPUSH', key, split(entries, 1));
    case 'set':
      return toBatches('SADD', key, split(entries, 1));
    case 'hash':
      return toBatches('HSET', key, split(entries, 2));
    case 'zset':
      return toBatches('ZADD', key, split(entries, 2).map(parseScoredMember));
    case 'stream':
      return entries.map((entry) => ['XADD', key, ...parseStreamItem(entry)]);
    default:
      throw new Error(`the key ${JSON.stringify(key)} has an unknown type`);
  }
}

/** Each entry lies between two copies of its length, which is one byte, or 255 and four more bytes. */
function parseEntries(dump: string): string[] {
  const bytes = Buffer.from(dump, 'latin1');
  const entries: string[] = [];
  for (let at = COLLECTION_PREFIX.length + 5; at < bytes.length;) {
    const isLong = bytes[at] === 255;
    const length = isLong ? bytes.readUInt32LE(at + 1) : bytes.readUInt8(at);
    const margin = isLong ? 5 : 1;
    entries.push(dump.slice(at + margin, at + margin + length));
    at += length + 2 * margin;
  }
  return entries;
}

function parseScoredMember([member = '', bytes = '']: readonly string[]): string[] {
  const score = Buffer.from(bytes, 'latin1').readDoubleLE();
  return [String(score).replace('Infinity', 'inf'), member];
}

/** An item has the two parts of its ID, and then each field and value behind its length. All numbers are LEB128. */
function parseStreamItem(entry: string): string[] {
  let at = 0;
  const readNumber = (): number => {
    const byte = entry.charCodeAt(at++);
    return byte >= 128 ? byte - 128 + 128 * readNumber() : byte;
  };
  const args = [`${readNumber()}-${readNumber()}`];
  while (at < entry.length) {
    const length = readNumber();
    args.push(entry.slice(at, (at += length)));
  }
  return args;
}

/** Distributes the elements of a collection over commands that stay within the limits of a replica. */
function toBatches(name: string, key: string, elements: readonly string[][]): Command[] {
  const sizes = elements.map((args) =>
    args.reduce((sum, arg) => sum + arg.length + ELEMENT_BYTES, 0),
  );
  const isLarge = sizes.reduce((sum, size) => sum + size, 0) > MAX_BATCH_BYTES;
  const commands: Command[] = [];
  for (let start = 0, end = 0; start < elements.length; start = end) {
    let limit = Math.min(MAX_BATCH_ELEMENTS, elements.length - start);
    if (name !== 'RPUSH') limit = Math.min(limit, MAX_COMPARISONS / (start + limit));
    // A replica overestimates the size of new elements, so the last batches of a nearly full collection must be small.
    if (isLarge) limit = Math.min(limit, (elements.length - start) / 8);
    let bytes = sizes[end++] as number;
    while (end - start < limit && (bytes += sizes[end] as number) <= MAX_BATCH_BYTES) end++;
    // A replica executes consecutive changes of a key in one step, which could outlast its lease. A read separates them.
    if (name !== 'RPUSH' && start > 0) commands.push(['EXISTS', key]);
    commands.push([name, key, ...elements.slice(start, end).flat()]);
  }
  return commands;
}

function split(items: readonly string[], width: number): string[][] {
  return Array.from({ length: items.length / width }, (_, i) =>
    items.slice(i * width, (i + 1) * width),
  );
}

/** All commands of the export only read, so they are safe to repeat. */
async function call<T = string[]>(name: string, ...args: string[]): Promise<T> {
  const buffers = args.map((arg) => Buffer.from(arg, 'latin1'));
  const deadline = performance.now() + retryLimitMs;
  for (;;) {
    try {
      return decode(await redis.callBuffer(name, ...buffers)) as T;
    } catch (error) {
      const isReply = error instanceof ReplyError;
      const { message } = error as Error;
      const isTransient = isReply ? TRANSIENT_ERROR.test(message) : redis.status !== 'end';
      if (!isTransient || performance.now() > deadline)
        throw new Error(isReply ? message : connectionError, { cause: error });
      await sleep(RETRY_DELAY_MS);
    }
  }
}

function decode(reply: unknown): unknown {
  if (Array.isArray(reply)) return reply.map(decode);
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
}

function encode(command: Command): string {
  return `*${command.length}\r\n${command.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;
}
