/**
 * The Redis commands that replicas do not support, each with a reason, so that users do not suspect a mistake of their
 * own. A command that Redis does not know either gets Redis's usual error.
 */
import { latin1Text } from '../../base/encodings.ts';
import type { Kind } from '../codec/value-kind.ts';
import { COLLECTION_COMMANDS } from './collections/collections.ts';

const REASONS: readonly (readonly [why: string, names: string])[] = [
  [supportedCommands('list'), 'lpushx rpushx lset linsert lrem lpos'],
  [supportedCommands('set'), 'smismember srandmember sscan'],
  [supportedCommands('hash'), 'hmset hincrbyfloat hsetnx hstrlen hscan hrandfield'],
  [
    supportedCommands('zset'),
    `zrangebyscore zrangebylex zrevrange zrevrangebyscore zrank zrevrank zmscore zcount zlexcount zincrby
    zremrangebyrank zremrangebyscore zremrangebylex zrandmember zscan`,
  ],
  [
    supportedCommands('stream'),
    'xread xreadgroup xrevrange xdel xtrim xgroup xack xclaim xautoclaim xpending xinfo',
  ],
  [
    'blocking commands are not supported: poll with the non-blocking variant',
    'blpop brpop blmove blmpop brpoplpush bzpopmin bzpopmax bzmpop',
  ],
  [
    'only strings, lists, sets, hashes, sorted sets and streams are supported',
    'geoadd geopos geodist geosearch geohash georadius pfadd pfcount pfmerge',
  ],
  [
    'key expiry is not supported',
    'expire pexpire expireat pexpireat expiretime pexpiretime persist setex psetex getex',
  ],
  [
    'scripting is not supported; SET key new IFEQ old and DELIFEQ key old change a key only if it still has the value you read',
    'eval evalsha eval_ro evalsha_ro script fcall fcall_ro function',
  ],
  [
    'pub/sub and keyspace notifications are not supported',
    'subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe publish spublish pubsub monitor',
  ],
  ['list the keys with SCAN, which the protocols hermes and craq support', 'keys randomkey'],
  ['internal value encodings are not exposed: use GET and SET', 'object memory'],
  [
    'there is no RDB or AOF format; with the protocols hermes and craq, examples/export/export.ts saves all keys for redis-cli --pipe (see docs/store/replica.md)',
    'save bgsave bgrewriteaof lastsave restore migrate',
  ],
  [
    'to empty the store, run hermes cluster reset or, for replicas that you started manually, stop all and start them with --bootstrap, empty data directories and a new --cluster name',
    'flushall flushdb swapdb',
  ],
  [
    'atomic commands on multiple keys are not supported',
    `msetnx rename renamenx copy move bitop lcs lmove lmpop rpoplpush smove sinter sunion sdiff sinterstore
    sunionstore sdiffstore sintercard zmpop zunion zinter zdiff zunionstore zinterstore zdiffstore zrangestore
    sort sort_ro`,
  ],
  [
    'GET the value and write the new one with SET key new IFEQ old',
    'setrange incrbyfloat setbit getbit bitcount bitpos bitfield bitfield_ro',
  ],
  [
    'replication is automatic: a write is acknowledged only after it has been replicated',
    'wait waitaof replicaof slaveof psync sync failover',
  ],
];

function supportedCommands(kind: Kind): string {
  const commandsOfKind = [...COLLECTION_COMMANDS.values()].filter(
    (command) => command.kind === kind,
  );
  return `the supported ${kind} commands are ${commandsOfKind.map(({ name }) => name.toUpperCase()).join(', ')}`;
}

const REASON_BY_COMMAND: ReadonlyMap<string, string> = new Map(
  REASONS.flatMap(([reason, names]) => names.split(/\s+/).map((name) => [name, reason] as const)),
);

/** The Redis Cluster commands, which get the same error as in a Redis without cluster support. */
const CLUSTER: ReadonlySet<string> = new Set(['cluster', 'readonly', 'readwrite', 'asking']);

/**
 * Returns the error for an unknown command, including its prefix. `args` starts with the command name as it was sent.
 */
export function unknownCommand(args: readonly Uint8Array[]): string {
  const name = latin1Text((args[0] as Uint8Array).subarray(0, 128));
  const lower = name.toLowerCase();
  if (CLUSTER.has(lower)) return 'ERR This instance has cluster support disabled';
  const reason = REASON_BY_COMMAND.get(lower);
  return reason === undefined
    ? printable(
        `ERR unknown command '${name}', with args beginning with: ${formatArgsPrefix(args)}`,
      )
    : `ERR unknown command '${name}': ${reason}`;
}

/** Formats the first 128 bytes of the arguments as Redis does. */
function formatArgsPrefix(args: readonly Uint8Array[]): string {
  let prefix = '';
  for (const arg of args.slice(1)) {
    if (prefix.length >= 128) break;
    prefix += `'${latin1Text(arg.subarray(0, 128 - prefix.length))}' `;
  }
  return prefix;
}

function printable(text: string): string {
  return text.replace(/[^ -~]/g, '?');
}
