/**
 * The commands that the host handles without the state machine: connection commands, the commands that Redis clients
 * and tools send at startup, and `HERMES …`. Error texts match those of Redis where possible.
 */
import { utf8Text } from '../../base/encodings.ts';
import { copyBytes } from '../../base/memory.ts';
import { Glob } from '../resp/glob.ts';
import { COMMANDS, type CommandInfo } from '../resp/resp-table.ts';
import { OK, MAX_BULK_BYTES, type Reply } from '../../cluster/wire/resp.ts';
import { toReply } from '../resp/resp-write.ts';
import {
  type HostResult,
  arityError,
  type HostRequest,
  error,
  notServing,
  type Replica,
  simple,
  unknownSubcommand,
} from './host-command.ts';
import { hermes } from './client-hermes.ts';
import { infoSections, infoText, keyCount } from './client-info.ts';
import { scan } from './client-scan.ts';
import { auth, client, hello, reset } from './connection-commands.ts';
import type { ClientSession } from './client-session.ts';
import { handleTransactionCommand } from './client-transactions.ts';

/** Handles a host command. `name` must be the lower-case name of a known command. */
export function handleHostCommand(
  replica: Replica,
  session: ClientSession,
  name: string,
  args: readonly Uint8Array[],
): HostResult {
  const handler = HANDLERS[name];
  return handler === undefined
    ? handleTransactionCommand(session, name)
    : handler({ replica, session, args, words: args.map((arg) => utf8Text(arg)) });
}

/** Some clients recognize this error by its whole text. */
const LOADING = error('Redis is loading the dataset in memory', 'LOADING');

const HANDLERS: Readonly<Record<string, (request: HostRequest) => HostResult>> = {
  ping: ({ replica, args }) => {
    if (args.length > 1) return arityError('ping');
    if (replica.isLoading()) return LOADING;
    return args[0] === undefined ? simple('PONG') : { type: 'bulk', value: copyBytes(args[0]) };
  },
  echo: ({ args }) => ({ type: 'bulk', value: copyBytes(args[0] as Uint8Array) }),
  hello,
  auth,
  client,
  select: ({ words }) => {
    if (!/^-?\d+$/.test(words[0] as string))
      return error('value is not an integer or out of range');
    return words[0] === '0' ? OK : error('DB index is out of range');
  },
  quit: () => 'close',
  reset,
  info: ({ replica, words }) =>
    toReply(infoText(infoSections(replica.status(), replica.port, replica.isLoading()), words)),
  command,
  config,
  dbsize: ({ replica }) => {
    const status = replica.status();
    return status.state === 'serving' ? toReply(keyCount(status)) : notServing(status.state);
  },
  scan,
  time: () => {
    const ms = Date.now();
    return toReply([String(Math.floor(ms / 1000)), String((ms % 1000) * 1000)]);
  },
  role: () => toReply(['master', 0, []]),
  hermes,
};

/** The settings that tools query at startup. For example, redis-benchmark reads `save` and `appendonly`. */
const SETTINGS: Readonly<Record<string, string>> = {
  save: '',
  appendonly: 'no',
  databases: '1',
  'maxmemory-policy': 'noeviction',
  'proto-max-bulk-len': String(MAX_BULK_BYTES),
  timeout: '0',
};

function config({ replica, words }: HostRequest): Reply {
  const [sub = '', ...patterns] = words;
  switch (sub.toLowerCase()) {
    case 'get': {
      if (patterns.length === 0) return arityError('config|get');
      const matches = patterns.map((pattern) => new Glob(pattern.slice(0, 128).toLowerCase()));
      const maxmemory = String(replica.status().maxMemoryBytes);
      const matchingSettings = Object.entries({ maxmemory, ...SETTINGS }).filter(([name]) =>
        matches.some((m) => m.matches(name) === true),
      );
      return toReply(Object.fromEntries(matchingSettings));
    }
    case 'resetstat':
      return OK;
    case 'set':
    case 'rewrite':
      return error(
        `CONFIG ${sub.toUpperCase()} is not supported: use the replica's command-line flags`,
      );
    case 'help':
      return toReply(['CONFIG GET pattern [pattern ...]']);
    default:
      return unknownSubcommand('CONFIG', words);
  }
}

function command({ words }: HostRequest): Reply {
  const [sub, ...names] = words;
  const selected = (): (CommandInfo | undefined)[] =>
    names.length === 0 ? [...COMMANDS.values()] : names.map((n) => COMMANDS.get(n.toLowerCase()));
  switch (sub?.toLowerCase()) {
    case undefined:
      return { type: 'array', items: [...COMMANDS.values()].map(describeCommand) };
    case 'count':
      return toReply(COMMANDS.size);
    case 'list':
      return toReply([...COMMANDS.keys()]);
    case 'info':
      return {
        type: 'array',
        items: selected().map((info) =>
          info === undefined ? { type: 'null' } : describeCommand(info),
        ),
      };
    case 'docs':
      return toReply(
        Object.fromEntries(
          selected().flatMap((info) =>
            info === undefined
              ? []
              : [[info.name, { summary: info.summary, since: '1.0.0', group: info.group }]],
          ),
        ),
      );
    case 'help':
      return toReply(['COMMAND [COUNT | LIST | INFO name ... | DOCS name ...]']);
    default:
      return unknownSubcommand('COMMAND', words);
  }
}

function describeCommand(info: CommandInfo): Reply {
  const [first, last, step] = info.keys;
  return {
    type: 'array',
    items: [
      toReply(info.name),
      toReply(info.arity),
      { type: 'set', items: info.flags.map(simple) },
      toReply(first),
      toReply(last),
      toReply(step),
      { type: 'set', items: [] },
      { type: 'array', items: [] },
      { type: 'array', items: [] },
      { type: 'array', items: [] },
    ],
  };
}
