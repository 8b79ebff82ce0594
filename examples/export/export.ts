/**
 * Saves all keys of the built-in store as Redis commands, which `redis-cli --pipe` loads. The file is no snapshot while
 * clients write. See docs/store/replica.md.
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
/** A reply with a million elements would stall the replica for long enough to be evicted. */
const PAGE_ELEMENTS = 10_000;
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
  const commands = await exportCollection(key, await call<string>('TYPE', key));
  return commands.length === 0 ? [] : [['DEL', key], ...commands];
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

async function exportCollection(key: string, type: string): Promise<Command[]> {
  switch (type) {
    case 'list':
      return toBatches('RPUSH', key, await readRanks('LRANGE', key, 1));
    case 'set':
      return toBatches('SADD', key, split(await call('SMEMBERS', key), 1));
    case 'hash':
      return toBatches('HSET', key, split(await call('HGETALL', key), 2));
    case 'zset': {
      const pairs = await readRanks('ZRANGE', key, 2, 'WITHSCORES');
      return toBatches(
        'ZADD',
        key,
        pairs.map((pair) => pair.toReversed()),
      );
    }
    case 'stream': {
      const items = await readAll<[string, string[]]>((read) =>
        call('XRANGE', key, `(${read.at(-1)?.[0] ?? '0-0'}`, '+', 'COUNT', String(PAGE_ELEMENTS)),
      );
      return items.map(([id, fields]) => ['XADD', key, id, ...fields]);
    }
    case 'none':
      return [];
    default:
      throw new Error(`the type of the key ${JSON.stringify(key)} has changed to ${type}`);
  }
}

/** Reads the elements of a list or a sorted set, each of which has `width` strings. */
function readRanks(
  name: string,
  key: string,
  width: number,
  ...options: string[]
): Promise<string[][]> {
  return readAll(async ({ length }) => {
    const last = length + PAGE_ELEMENTS - 1;
    return split(await call(name, key, String(length), String(last), ...options), width);
  });
}

async function readAll<T>(readNext: (read: readonly T[]) => Promise<T[]>): Promise<T[]> {
  const elements: T[] = [];
  for (;;) {
    const page = await readNext(elements);
    elements.push(...page);
    if (page.length < PAGE_ELEMENTS) return elements;
  }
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
