/**
 * The server's mapping of RESP requests to state machine commands, and of their results to replies. A multi-key request
 * is split into one command per key; each is atomic, but the request as a whole is not.
 */
import { latin1Text } from '../../base/encodings.ts';
import { parseInt64 } from '../../base/int64.ts';
import { copyBytes } from '../../base/memory.ts';
import type { Command, Key } from '../../base/operation.ts';
import { isCollection, RESERVED_PREFIX_MESSAGE } from '../codec/value-kind.ts';
import { COLLECTION_COMMANDS } from './collections/collections.ts';
import { unknownCommand } from './resp-unsupported.ts';
import {
  asOkIfAllDone,
  asCollection,
  asDelexReply,
  asDone,
  asDump,
  asFlag,
  asInteger,
  asLength,
  asNoExpiry,
  asRange,
  asPresentCount,
  asString,
  asStrings,
  asSum,
  asType,
  type WriteResult,
  type WriteResults,
} from './resp-results.ts';
import { MAX_BULK_BYTES } from '../../cluster/wire/resp.ts';
import { parseSetOptions } from './resp-set.ts';
import { COMMANDS, TRANSACTION_COMMANDS } from './resp-table.ts';

export type InterpretedRequest =
  /** With `replacesCollection`, the command is a `setxx` that must also succeed on a collection. */
  | {
      readonly kind: 'one';
      readonly command: Command;
      readonly write: WriteResult;
      readonly replacesCollection?: boolean;
    }
  | { readonly kind: 'many'; readonly commands: readonly Command[]; readonly write: WriteResults }
  /** A collection update. `args` are the arguments after the key, which `packEdit` copies. */
  | {
      readonly kind: 'edit';
      readonly name: string;
      readonly key: Key;
      readonly args: readonly Uint8Array[];
    }
  /** A command that the host handles itself. `name` is in lower case and is not part of `args`. */
  | { readonly kind: 'host'; readonly name: string; readonly args: readonly Uint8Array[] }
  /** A rejected request. The message starts with its error prefix. */
  | { readonly kind: 'error'; readonly message: string };

type Interpret = (args: readonly Uint8Array[]) => InterpretedRequest;

/** Interprets a request, copying any data that must outlive the receive buffer. */
export function interpret(args: readonly Uint8Array[]): InterpretedRequest {
  const name = latin1Text(args[0] as Uint8Array);
  const entry = lookUpCommand(name);
  if (entry === undefined) return reject(unknownCommand(args));
  const { arity } = entry;
  if (arity > 0 ? args.length !== arity : args.length < -arity)
    return reject(`ERR wrong number of arguments for '${entry.name}' command`);
  return entry.interpret(args);
}

/** Reports whether a full replica must reject the request. As in Redis, that depends only on the command's name. */
export function mayAddData(args: readonly Uint8Array[]): boolean {
  return hasFlag(args, 'denyoom');
}

export function requiresLogin(args: readonly Uint8Array[]): boolean {
  return !hasFlag(args, 'no_auth');
}

function hasFlag([name]: readonly Uint8Array[], flag: string): boolean {
  return COMMANDS.get(latin1Text(name as Uint8Array).toLowerCase())?.flags.includes(flag) === true;
}

const KEY_DELETIONS: ReadonlySet<string> = new Set(['del', 'unlink', 'getdel', 'delifeq', 'delex']);

/** Reports whether the request may write a whole value, as even a removal from a collection does. */
export function mayWriteValue([name]: readonly Uint8Array[]): boolean {
  const command = latin1Text(name as Uint8Array).toLowerCase();
  return COMMANDS.get(command)?.flags.includes('write') === true && !KEY_DELETIONS.has(command);
}

interface Entry {
  readonly name: string;
  readonly arity: number;
  readonly interpret: Interpret;
}

/** A cache of known commands, keyed by each spelling that clients have used. */
const entries = new Map<string, Entry>();

function lookUpCommand(name: string): Entry | undefined {
  const cachedEntry = entries.get(name);
  if (cachedEntry !== undefined) return cachedEntry;
  const lower = name.toLowerCase();
  const arity = COMMANDS.get(lower)?.arity ?? TRANSACTION_COMMANDS.get(lower);
  if (arity === undefined) return undefined;
  const entry: Entry = {
    name: lower,
    arity,
    interpret:
      KEY_COMMANDS[lower] ??
      collectionInterpreter(lower) ??
      ((args) => ({ kind: 'host', name: lower, args: args.slice(1) })),
  };
  entries.set(name, entry);
  return entry;
}

const KEY_COMMANDS: Readonly<Record<string, Interpret>> = {
  get: (args) => read(args, asString),
  set: interpretSet,
  setnx: (args) => singleCommand({ f: 'cas', expected: null, ...pairAt(args, 1) }, asFlag),
  getset: (args) => singleCommand({ f: 'getset', ...pairAt(args, 1) }, asString),
  dump: (args) => read(args, asDump),
  strlen: (args) => read(args, asLength),
  append: (args) => singleCommand({ f: 'append', ...pairAt(args, 1) }, asInteger),
  incr: (args) => add(args, 1n),
  decr: (args) => add(args, -1n),
  incrby: (args) => addArgument(args, 1n),
  decrby: (args) => addArgument(args, -1n),
  del: remove,
  unlink: remove,
  getdel: (args) =>
    singleCommand({ f: 'delete', key: keyAt(args, 1), returnsValue: true }, asString),
  delifeq: (args) => removeIfEqual(args, asInteger),
  delex: interpretDelex,
  exists: countPresent,
  touch: countPresent,
  type: (args) => read(args, asType),
  ttl: (args) => read(args, asNoExpiry),
  pttl: (args) => read(args, asNoExpiry),
  getrange: interpretGetRange,
  mget: (args) => ({ kind: 'many', commands: eachKey(args, 'get'), write: asStrings }),
  mset: interpretMset,
};

function collectionInterpreter(name: string): Interpret | undefined {
  const command = COLLECTION_COMMANDS.get(name);
  if (command === undefined) return undefined;
  return (request) => {
    const args = request.slice(2);
    if (command.does === 'reads') {
      const copies = args.map((arg) => copyBytes(arg));
      return read(request, asCollection(command, copies));
    }
    if (args.reduce((sum, { length }) => sum + length, 0) > MAX_BULK_BYTES)
      return reject(
        `ERR the arguments of '${name}' exceed the limit of ${MAX_BULK_BYTES} bytes in total`,
      );
    return { kind: 'edit', name, key: keyAt(request, 1), args: command.normalize?.(args) ?? args };
  };
}

function keyAt(args: readonly Uint8Array[], at: number): Key {
  return latin1Text(args[at] as Uint8Array);
}

/** Reads a key and the following value. The value is copied because it outlives the receive buffer. */
function pairAt(args: readonly Uint8Array[], at: number): { key: Key; value: Uint8Array } {
  return { key: keyAt(args, at), value: copyBytes(args[at + 1] as Uint8Array) };
}

function singleCommand(command: Command, write: WriteResult): InterpretedRequest {
  return writesMagicPrefix(command)
    ? reject(`ERR ${RESERVED_PREFIX_MESSAGE}`)
    : { kind: 'one', command, write };
}

/** Reports whether the command would write a string that looks like a collection. */
function writesMagicPrefix(command: Command): boolean {
  return 'value' in command && isCollection(command.value);
}

function eachKey(args: readonly Uint8Array[], f: 'get' | 'delete'): Command[] {
  return args.slice(1).map((key) => ({ f, key: latin1Text(key) }));
}

function read(args: readonly Uint8Array[], write: WriteResult): InterpretedRequest {
  return singleCommand({ f: 'get', key: keyAt(args, 1) }, write);
}

function remove(args: readonly Uint8Array[]): InterpretedRequest {
  return args.length === 2
    ? singleCommand({ f: 'delete', key: keyAt(args, 1) }, asInteger)
    : { kind: 'many', commands: eachKey(args, 'delete'), write: asSum };
}

/** The last argument is only compared, so it may begin with the prefix of a collection. */
function removeIfEqual(args: readonly Uint8Array[], write: WriteResult): InterpretedRequest {
  const value = copyBytes(args.at(-1) as Uint8Array);
  return { kind: 'one', command: { f: 'delete', key: keyAt(args, 1), value }, write };
}

/** Interprets `DELEX key [IFEQ value]`. */
function interpretDelex(args: readonly Uint8Array[]): InterpretedRequest {
  if (args.length === 2) return remove(args);
  if (args.length !== 4) return reject("ERR wrong number of arguments for 'delex' command");
  const condition = latin1Text(args[2] as Uint8Array).toUpperCase();
  if (condition === 'IFEQ') return removeIfEqual(args, asDelexReply);
  return ['IFNE', 'IFDEQ', 'IFDNE'].includes(condition)
    ? reject(`ERR ${condition} is not supported: use IFEQ`)
    : reject('ERR Invalid condition. Use IFEQ');
}

function countPresent(args: readonly Uint8Array[]): InterpretedRequest {
  return { kind: 'many', commands: eachKey(args, 'get'), write: asPresentCount };
}

/** Interprets `GETRANGE key start end`. Both ends are inclusive, and negative indexes count from the end. */
function interpretGetRange(args: readonly Uint8Array[]): InterpretedRequest {
  const [start, end] = args.slice(2).map(parseInt64);
  if (start === undefined || end === undefined) return reject(NOT_INTEGER);
  return read(args, asRange(Number(start), Number(end)));
}

function interpretMset(args: readonly Uint8Array[]): InterpretedRequest {
  if (args.length % 2 === 0) return reject("ERR wrong number of arguments for 'mset' command");
  const commands: Command[] = [];
  for (let at = 1; at < args.length; at += 2) commands.push({ f: 'set', ...pairAt(args, at) });
  if (commands.some(writesMagicPrefix)) return reject(`ERR ${RESERVED_PREFIX_MESSAGE}`);
  // The commands run concurrently, so only the last value of a repeated key is written.
  const lastByKey = new Map(commands.map((command) => [command.key, command]));
  return { kind: 'many', commands: [...lastByKey.values()], write: asOkIfAllDone };
}

/**
 * Interprets `SET key value [NX | XX | IFEQ expected] [GET] [KEEPTTL]`. Keys never expire, so KEEPTTL has no effect. An
 * unsupported option is rejected without writing anything.
 */
function interpretSet(args: readonly Uint8Array[]): InterpretedRequest {
  if (args.length === 3) return singleCommand({ f: 'set', ...pairAt(args, 1) }, asDone);
  const options = parseSetOptions(args);
  if (typeof options === 'string') return reject(options);
  const { condition, expected, get } = options;
  const pair = pairAt(args, 1);
  const write = get ? asString : asDone;
  if (condition === undefined) return singleCommand({ f: get ? 'getset' : 'set', ...pair }, write);
  if (condition !== 'xx') return singleCommand({ f: 'cas', expected, ...pair }, write);
  const request = singleCommand({ f: 'setxx', ...pair }, write);
  return request.kind === 'one' ? { ...request, replacesCollection: !get } : request;
}

const NOT_INTEGER = 'ERR value is not an integer or out of range';
const MIN_INT64 = -(2n ** 63n);

function add(args: readonly Uint8Array[], delta: bigint): InterpretedRequest {
  return singleCommand({ f: 'add', key: keyAt(args, 1), delta }, asInteger);
}

function addArgument(args: readonly Uint8Array[], sign: bigint): InterpretedRequest {
  const amount = parseInt64(args[2] as Uint8Array);
  if (amount === undefined) return reject(NOT_INTEGER);
  if (sign < 0n && amount === MIN_INT64) return reject('ERR decrement would overflow');
  return add(args, sign * amount);
}

function reject(message: string): InterpretedRequest {
  return { kind: 'error', message };
}
