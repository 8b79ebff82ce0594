/**
 * Commands of Redis that a replica does not have, each with the reason, so that users do not look for a mistake of
 * their own. For a command that Redis does not know either, the error is that of Redis.
 */
import { latin1Text } from '../../base/encodings.ts';
import type { Kind } from '../codec/value-kind.ts';
import { COLLECTION_COMMANDS } from './collections/collections.ts';

const REASONS: readonly (readonly [why: string, names: string])[] = [
  [only('list'), 'lpushx rpushx lset linsert lrem lpos'],
  [only('set'), 'smismember srandmember sscan'],
  [only('hash'), 'hmset hincrbyfloat hsetnx hstrlen hscan hrandfield'],
  [
    only('zset'),
    `zrangebyscore zrangebylex zrevrange zrevrangebyscore zrank zrevrank zmscore zcount zlexcount zincrby
    zremrangebyrank zremrangebyscore zremrangebylex zrandmember zscan`,
  ],
  [
    only('stream'),
    'xread xreadgroup xrevrange xdel xtrim xgroup xack xclaim xautoclaim xpending xinfo',
  ],
  [
    'no command waits here: pop without B, and ask again',
    'blpop brpop blmove blmpop brpoplpush bzpopmin bzpopmax bzmpop',
  ],
  [
    'keys hold strings, lists, sets, hashes, sorted sets and streams here',
    'geoadd geopos geodist geosearch geohash georadius pfadd pfcount pfmerge',
  ],
  [
    'keys do not expire here',
    'expire pexpire expireat pexpireat expiretime pexpiretime persist setex psetex getex',
  ],
  [
    'there are no scripts here. SET key new IFEQ old changes a key only if it still holds what you read',
    'eval evalsha eval_ro evalsha_ro script fcall fcall_ro function',
  ],
  [
    'there are no channels here, and nobody is told of changed keys',
    'subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe publish spublish pubsub monitor',
  ],
  ['a replica does not list its keys: ask for each by its name', 'keys scan randomkey'],
  [
    'how a replica keeps a value is not told: GET reads it, SET writes it',
    'object memory dump restore migrate',
  ],
  [
    'an empty store comes with hermes cluster down, then hermes cluster up',
    'flushall flushdb swapdb',
  ],
  [
    'a command changes one key at a time here, or each by itself',
    `msetnx rename renamenx copy move bitop lcs lmove lmpop rpoplpush smove sinter sunion sdiff sinterstore
    sunionstore sdiffstore sintercard zmpop zunion zinter zdiff zunionstore zinterstore zdiffstore zrangestore
    sort sort_ro`,
  ],
  [
    'GET the value, and write the new one with SET key new IFEQ old',
    'getdel setrange incrbyfloat setbit getbit bitcount bitpos bitfield bitfield_ro',
  ],
  [
    'every replica of the view has a write before it is acknowledged',
    'wait waitaof replicaof slaveof psync sync failover',
  ],
];

function only(kind: Kind): string {
  const known = [...COLLECTION_COMMANDS.values()].filter((command) => command.kind === kind);
  return `a ${kind} has ${known.map(({ name }) => name.toUpperCase()).join(', ')} here`;
}

const WHY: ReadonlyMap<string, string> = new Map(
  REASONS.flatMap(([why, names]) => names.split(/\s+/).map((name) => [name, why] as const)),
);

/** Commands of Redis Cluster. They get the answer of a Redis with cluster support off. */
const CLUSTER: ReadonlySet<string> = new Set(['cluster', 'readonly', 'readwrite', 'asking']);

/** The error for an unknown command, with its prefix. `args` begin with the command's name as it was sent. */
export function unknownCommand(args: readonly Uint8Array[]): string {
  const name = latin1Text((args[0] as Uint8Array).subarray(0, 128));
  const lower = name.toLowerCase();
  if (CLUSTER.has(lower)) return 'ERR This instance has cluster support disabled';
  const why = WHY.get(lower);
  return why === undefined
    ? printable(`ERR unknown command '${name}', with args beginning with: ${beginning(args)}`)
    : `ERR unknown command '${name}': ${why}`;
}

/** The arguments as Redis shows them, 128 bytes at most. */
function beginning(args: readonly Uint8Array[]): string {
  let shown = '';
  for (const arg of args.slice(1)) {
    if (shown.length >= 128) break;
    shown += `'${latin1Text(arg.subarray(0, 128 - shown.length))}' `;
  }
  return shown;
}

function printable(text: string): string {
  return text.replace(/[^ -~]/g, '?');
}
