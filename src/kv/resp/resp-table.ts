/**
 * The commands that a replica knows, with arity and keys as `COMMAND` reports them, and a line for `COMMAND DOCS`. Any
 * command that is not in this list is unknown.
 */
import { COLLECTION_COMMANDS, type CollectionCommand } from './collections/collections.ts';

export interface CommandInfo {
  readonly name: string;
  /** Number of arguments, the name included; negative: at least so many. */
  readonly arity: number;
  readonly flags: readonly string[];
  /** Positions of the first and the last key (−1: the last argument) and the distance between keys. */
  readonly keys: readonly [first: number, last: number, step: number];
  readonly group: string;
  readonly summary: string;
}

type Keys = CommandInfo['keys'];
const NO_KEYS: Keys = [0, 0, 0];
const ONE_KEY: Keys = [1, 1, 1];
const ALL_KEYS: Keys = [1, -1, 1];

/** Flags of commands that a server answers in any state. */
const ALWAYS = 'noscript loading stale fast no_auth allow_busy';

type Row = readonly [name: string, arity: number, flags: string, summary: string, keys?: Keys];

const ROWS: readonly CommandInfo[] = [
  ...commands('string', ONE_KEY, [
    ['get', 2, 'readonly fast', 'Answers the value of a key.'],
    [
      'set',
      -3,
      'write denyoom',
      'Sets a key; NX, XX, IFEQ make it conditional, GET answers the old value.',
    ],
    ['setnx', 3, 'write denyoom fast', 'Sets a key that does not exist.'],
    ['getset', 3, 'write denyoom fast', 'Sets a key and answers its old value.'],
  ]),
  ...commands('generic', ONE_KEY, [
    ['del', -2, 'write', 'Removes keys, each by itself.', ALL_KEYS],
    ['unlink', -2, 'write fast', 'Removes keys, as DEL does.', ALL_KEYS],
    ['exists', -2, 'readonly fast', 'Counts those of the keys that exist.', ALL_KEYS],
    ['touch', -2, 'readonly fast', 'Counts keys, as EXISTS does.', ALL_KEYS],
    ['type', 2, 'readonly fast', 'Answers string, list, set, hash, zset, stream, or none.'],
    ['ttl', 2, 'readonly fast', 'Answers -1, as no key expires, or -2: no key.'],
    ['pttl', 2, 'readonly fast', 'Answers what TTL does.'],
  ]),
  ...commands('string', ONE_KEY, [
    ['incr', 2, 'write denyoom fast', 'Adds one to the integer at a key.'],
    ['decr', 2, 'write denyoom fast', 'Takes one from the integer at a key.'],
    ['incrby', 3, 'write denyoom fast', 'Adds a number to the integer at a key.'],
    ['decrby', 3, 'write denyoom fast', 'Takes a number from the integer at a key.'],
    ['append', 3, 'write denyoom fast', 'Appends to the value of a key.'],
    ['strlen', 2, 'readonly fast', 'Answers the length of the value of a key.'],
    ['getrange', 4, 'readonly', 'Answers a part of the value of a key.'],
    ['mget', -2, 'readonly fast', 'Answers the values of keys, each read by itself.', ALL_KEYS],
    ['mset', -3, 'write denyoom', 'Sets keys, each by itself: not atomic.', [1, -1, 2]],
  ]),
  ...[...COLLECTION_COMMANDS.values()].map(onCollection),
  ...commands('connection', NO_KEYS, [
    ['ping', -1, 'fast', 'Answers PONG, or its argument.'],
    ['echo', 2, 'fast', 'Answers its argument.'],
    ['hello', -1, ALWAYS, 'Chooses RESP2 or RESP3 and tells about the server.'],
    ['auth', -2, ALWAYS, 'Accepted for the user default: replicas know no client passwords.'],
    ['client', -2, 'noscript loading stale', 'Names and describes connections.'],
    ['select', 2, 'loading stale fast', 'There is one database, 0.'],
    ['quit', -1, ALWAYS, 'Closes the connection.'],
    ['reset', 1, ALWAYS, 'Puts the connection back to its beginnings.'],
  ]),
  ...commands('server', NO_KEYS, [
    ['time', 1, 'loading stale fast', 'Answers the time at the replica.'],
    ['role', 1, 'noscript loading stale fast', 'Answers master: every replica takes writes.'],
    ['info', -1, 'loading stale', 'Tells about the replica, in sections.'],
    ['command', -1, 'loading stale', 'Tells about the commands.'],
    [
      'config',
      -2,
      'admin noscript loading stale',
      'CONFIG GET: the few settings that tools ask for.',
    ],
    ['dbsize', 1, 'readonly fast', 'Counts the keys that hold a value at this replica.'],
    [
      'hermes',
      -2,
      'admin noscript loading stale',
      'STATUS, VIEW, PEEK key, VERBOSE 0|1|2: the replica itself.',
    ],
  ]),
];

function commands(group: string, usual: Keys, rows: readonly Row[]): CommandInfo[] {
  return rows.map(([name, arity, flags, summary, keys = usual]) => {
    return { name, arity, flags: flags.split(' '), keys, group, summary };
  });
}

function onCollection({ name, arity, kind, does, summary }: CollectionCommand): CommandInfo {
  const flags = { reads: ['readonly'], adds: ['write', 'denyoom'], removes: ['write'] }[does];
  return {
    name,
    arity,
    flags,
    keys: ONE_KEY,
    group: kind === 'zset' ? 'sorted-set' : kind,
    summary,
  };
}

/** By name, in lower case. */
export const COMMANDS: ReadonlyMap<string, CommandInfo> = new Map(
  ROWS.map((info) => [info.name, info]),
);

/**
 * The commands of transactions, with their arity. The host refuses them and says what to do instead, so `COMMAND` does
 * not list them.
 */
export const TRANSACTION_WORDS: ReadonlyMap<string, number> = new Map([
  ['multi', -1],
  ['exec', 1],
  ['discard', 1],
  ['watch', -2],
  ['unwatch', 1],
]);
