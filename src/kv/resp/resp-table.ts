/** The supported commands, with the arity and key positions that `COMMAND` reports and a summary for `COMMAND DOCS`. */
import { COLLECTION_COMMANDS, type CollectionCommand } from './collections/collections.ts';

export interface CommandInfo {
  readonly name: string;
  /** The number of arguments including the name. A negative value is a minimum. */
  readonly arity: number;
  readonly flags: readonly string[];
  /** The positions of the first and last key (−1 for the last argument), and the step between keys. */
  readonly keys: readonly [first: number, last: number, step: number];
  readonly group: string;
  readonly summary: string;
}

type Keys = CommandInfo['keys'];
const NO_KEYS: Keys = [0, 0, 0];
const ONE_KEY: Keys = [1, 1, 1];
const ALL_KEYS: Keys = [1, -1, 1];

/** The Redis command flags of commands that a server accepts in any state, such as HELLO and QUIT. */
const ANY_STATE_FLAGS = 'noscript loading stale fast no_auth allow_busy';

type Row = readonly [name: string, arity: number, flags: string, summary: string, keys?: Keys];

const ROWS: readonly CommandInfo[] = [
  ...commands('string', ONE_KEY, [
    ['get', 2, 'readonly fast', 'Returns the value of a key.'],
    [
      'set',
      -3,
      'write denyoom',
      'Sets a key. NX, XX and IFEQ make it conditional, and GET returns the old value.',
    ],
    ['setnx', 3, 'write denyoom fast', 'Sets a key only if it does not exist.'],
    ['getset', 3, 'write denyoom fast', 'Sets a key and returns its old value.'],
    ['getdel', 2, 'write fast', 'Deletes a key and returns its value.'],
    ['delifeq', 3, 'write fast', 'Deletes a key only if it has the given value.'],
    ['delex', -2, 'write fast', 'Deletes a key; with IFEQ, only if it has the given value.'],
  ]),
  ...commands('generic', ONE_KEY, [
    ['del', -2, 'write', 'Deletes keys; each is deleted separately.', ALL_KEYS],
    ['unlink', -2, 'write fast', 'Deletes keys, like DEL.', ALL_KEYS],
    ['exists', -2, 'readonly fast', 'Returns how many of the keys exist.', ALL_KEYS],
    ['touch', -2, 'readonly fast', 'Returns how many of the keys exist, like EXISTS.', ALL_KEYS],
    [
      'type',
      2,
      'readonly fast',
      'Returns the type of a key: string, list, set, hash, zset, stream or none.',
    ],
    [
      'ttl',
      2,
      'readonly fast',
      'Returns -1 because keys never expire, or -2 if the key does not exist.',
    ],
    ['pttl', 2, 'readonly fast', 'Returns the same as TTL.'],
    ['dump', 2, 'readonly', 'Returns the value of a key of any type, in the format of this store.'],
    ['scan', -2, 'readonly', 'Iterates over the keys, with MATCH, COUNT and TYPE.', NO_KEYS],
  ]),
  ...commands('string', ONE_KEY, [
    ['incr', 2, 'write denyoom fast', 'Increments the integer value of a key by one.'],
    ['decr', 2, 'write denyoom fast', 'Decrements the integer value of a key by one.'],
    ['incrby', 3, 'write denyoom fast', 'Increments the integer value of a key by a number.'],
    ['decrby', 3, 'write denyoom fast', 'Decrements the integer value of a key by a number.'],
    ['append', 3, 'write denyoom fast', 'Appends to the value of a key.'],
    ['strlen', 2, 'readonly fast', 'Returns the length of the value of a key.'],
    ['getrange', 4, 'readonly', 'Returns a substring of the value of a key.'],
    ['mget', -2, 'readonly fast', 'Returns the values of keys; each is read separately.', ALL_KEYS],
    ['mset', -3, 'write denyoom', 'Sets keys; each is set separately, not atomically.', [1, -1, 2]],
  ]),
  ...[...COLLECTION_COMMANDS.values()].map(collectionCommandInfo),
  ...commands('connection', NO_KEYS, [
    ['ping', -1, 'fast', 'Returns PONG, or the given message.'],
    ['echo', 2, 'fast', 'Returns the given message.'],
    ['hello', -1, ANY_STATE_FLAGS, 'Selects RESP2 or RESP3 and returns server information.'],
    ['auth', -2, ANY_STATE_FLAGS, 'Authenticates the connection.'],
    ['client', -2, 'noscript loading stale', 'Names and describes connections.'],
    ['select', 2, 'loading stale fast', 'Selects the database; only database 0 exists.'],
    ['quit', -1, ANY_STATE_FLAGS, 'Closes the connection.'],
    ['reset', 1, ANY_STATE_FLAGS, 'Resets the connection to its initial state.'],
  ]),
  ...commands('server', NO_KEYS, [
    ['time', 1, 'loading stale fast', 'Returns the time at the replica.'],
    [
      'role',
      1,
      'noscript loading stale fast',
      'Returns master, because every replica accepts writes.',
    ],
    ['info', -1, 'loading stale', 'Returns information about the replica, in sections.'],
    ['command', -1, 'loading stale', 'Returns information about the commands.'],
    [
      'config',
      -2,
      'admin noscript loading stale',
      'CONFIG GET returns the few settings that client tools request.',
    ],
    ['dbsize', 1, 'readonly fast', 'Returns the number of keys that have a value at this replica.'],
    [
      'hermes',
      -2,
      'admin noscript loading stale',
      'Inspects the replica: STATUS, VIEW, PEEK key, VERBOSE 0|1|2.',
    ],
  ]),
];

function commands(group: string, defaultKeys: Keys, rows: readonly Row[]): CommandInfo[] {
  return rows.map(([name, arity, flags, summary, keys = defaultKeys]) => {
    return { name, arity, flags: flags.split(' '), keys, group, summary };
  });
}

function collectionCommandInfo({
  name,
  arity,
  kind,
  does,
  summary,
}: CollectionCommand): CommandInfo {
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

/** The commands by lower-case name. */
export const COMMANDS: ReadonlyMap<string, CommandInfo> = new Map(
  ROWS.map((info) => [info.name, info]),
);

/** The transaction commands and their arity. The host rejects them with a hint, so `COMMAND` does not list them. */
export const TRANSACTION_COMMANDS: ReadonlyMap<string, number> = new Map([
  ['multi', -1],
  ['exec', 1],
  ['discard', 1],
  ['watch', -2],
  ['unwatch', 1],
]);
