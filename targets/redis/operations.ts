/** The operations of the workloads as Redis commands, and the classification of error replies. */
import {
  Definite,
  type Op,
  type Outcome,
  type RespReply,
  Unavailable,
  type Value,
} from '../../src/cluster/target-api.ts';
import { decodeValue } from '../shared/decode-value.ts';

/** `processCommand` in Redis' `server.c` returns these errors in place of executing the command. */
const UNAVAILABLE: ReadonlySet<string> = new Set([
  'ASK',
  'BUSY',
  'CLUSTERDOWN',
  'LOADING',
  'MASTERDOWN',
  'MISCONF',
  'MOVED',
  'NOREPLICAS',
  'OOM',
  'READONLY',
]);

/** Redis checks permissions and the type of a key before it writes, and EXECABORT discards the whole transaction. */
const REJECTED: ReadonlySet<string> = new Set(['NOAUTH', 'NOPERM', 'WRONGTYPE', 'EXECABORT']);

const WAIT_MS = 1_000;

/** The part of a connection that the operations use. */
export interface Commands {
  request(args: readonly string[]): Promise<RespReply>;
  close(): void;
}

/** Runs the commands of one operation on the server that has its key. */
export type RunCommands = <T>(use: (commands: Commands) => Promise<T>) => Promise<T>;

export async function invoke(client: Commands, key: string, { f, value }: Op): Promise<Outcome> {
  if (f === 'read') return { type: 'ok', value: await read(client, key) };
  if (f === 'cas') {
    await compareAndSet(client, key, value as readonly [Value, Value]);
    return { type: 'ok', value };
  }
  const text = JSON.stringify(value);
  if (f === 'getset')
    return { type: 'ok', value, result: decode(await request(client, ['SET', key, text, 'GET'])) };
  const command = { write: 'SET', add: 'INCRBY', append: 'RPUSH' }[f as 'write'];
  const reply = await request(client, [command, key, text]);
  return { type: 'ok', value, ...(f === 'add' && { result: decode(reply) }) };
}

/** Reads a register, a counter or a list. */
export async function read(client: Commands, key: string): Promise<Value> {
  const reply = await client.request(['GET', key]);
  const isList = reply.type === 'error' && reply.code === 'WRONGTYPE';
  return decode(
    isList ? await request(client, ['LRANGE', key, '0', '-1']) : throwIfError(client, reply),
  );
}

/**
 * Implements compare-and-set with WATCH, because a Lua script would stay in the server's script cache after the run.
 */
async function compareAndSet(
  client: Commands,
  key: string,
  [expected, next]: readonly [Value, Value],
): Promise<void> {
  await request(client, ['WATCH', key]);
  const current = await read(client, key);
  if (current !== expected) {
    await request(client, ['UNWATCH']);
    throw new Definite('mismatch', current);
  }
  await request(client, ['MULTI']);
  await request(client, ['SET', key, JSON.stringify(next)]);
  const replies = await request(client, ['EXEC']);
  if (replies.type !== 'array') throw new Definite('mismatch');
  for (const reply of replies.items) throwIfError(client, reply);
}

/**
 * Waits until a replica has the client's writes. The primary has already applied them, so any error is indeterminate.
 */
export async function awaitReplica(client: Commands): Promise<void> {
  const reply = await client.request(['WAIT', '1', String(WAIT_MS)]);
  if (reply.type === 'error') throw new Error(`WAIT failed: ${reply.code} ${reply.message}`);
  if (decode(reply) === 0)
    throw new Error(`no replica acknowledged the write within ${WAIT_MS} ms`);
}

export async function deleteMatching(client: Commands, pattern: string): Promise<void> {
  let cursor = '0';
  do {
    const page = await request(client, ['SCAN', cursor, 'MATCH', pattern, 'COUNT', '1000']);
    const [next = '0', ...keys] = flattenReply(page);
    if (keys.length > 0) await request(client, ['DEL', ...keys]);
    cursor = next;
  } while (cursor !== '0');
}

/** Sends a command. Rejects if the reply is an error, with `Definite` if the command certainly had no effect. */
export async function request(client: Commands, args: readonly string[]): Promise<RespReply> {
  return throwIfError(client, await client.request(args));
}

function throwIfError(client: Commands, reply: RespReply): RespReply {
  if (reply.type !== 'error') return reply;
  // Closing the connection discards an open transaction and makes the client look up the primary again.
  client.close();
  const message = `${reply.code} ${reply.message}`.replace(/\.$/, '');
  if (UNAVAILABLE.has(reply.code)) throw new Unavailable(message);
  throw REJECTED.has(reply.code) ? new Definite(message) : new Error(message);
}

/** Returns the memory that is left below `maxmemory`, or Infinity if the server has no limit. */
export async function readFreeMemory(client: Commands): Promise<number> {
  const [info = ''] = flattenReply(await request(client, ['INFO', 'memory']));
  const field = (name: string): number =>
    Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1] ?? 0);
  return field('maxmemory') > 0 ? field('maxmemory') - field('used_memory') : Infinity;
}

/** Flattens a reply into its strings and integers. */
export function flattenReply(reply: RespReply): readonly string[] {
  if (reply.type === 'array') return reply.items.flatMap(flattenReply);
  if (reply.type === 'integer') return [String(reply.value)];
  return reply.type === 'bulk' ? [Buffer.from(reply.value).toString()] : [];
}

function decode(reply: RespReply): Value {
  if (reply.type === 'array') return reply.items.map(decode);
  const [text] = flattenReply(reply);
  return text === undefined ? null : decodeValue(text);
}
