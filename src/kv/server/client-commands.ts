/**
 * The commands that the host handles without the state machine: connection commands, the commands that Redis clients
 * and tools send at startup, and `HERMES …`. Error texts match those of Redis where possible.
 */
import { utf8Text } from '../../base/encodings.ts';
import { keep } from '../../base/memory.ts';
import { COMMANDS, type CommandInfo } from '../resp/resp-table.ts';
import { OK, MAX_BULK_BYTES, type Reply } from '../../harness/wire/resp.ts';
import { replyOf } from '../resp/resp-write.ts';
import {
  type Answer,
  arity,
  type Asked,
  error,
  type Replica,
  simple,
  unknownSubcommand,
} from './client-answers.ts';
import { hermes } from './client-hermes.ts';
import { infoSections, infoText, keyCount } from './client-info.ts';
import { auth, client, hello, reset } from './client-itself.ts';
import type { ClientSession } from './client-session.ts';
import { answerTransaction } from './client-transactions.ts';

/** Handles a host command. `name` must be the lower-case name of a known command. */
export function answerCommand(
  replica: Replica,
  session: ClientSession,
  name: string,
  args: readonly Uint8Array[],
): Answer {
  const answer = ANSWERS[name];
  return answer === undefined
    ? answerTransaction(session, name)
    : answer({ replica, session, args, words: args.map((arg) => utf8Text(arg)) });
}

const ANSWERS: Readonly<Record<string, (asked: Asked) => Answer>> = {
  ping: ({ args }) => {
    if (args.length > 1) return arity('ping');
    return args[0] === undefined ? simple('PONG') : { type: 'bulk', value: keep(args[0]) };
  },
  echo: ({ args }) => ({ type: 'bulk', value: keep(args[0] as Uint8Array) }),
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
    replyOf(infoText(infoSections(replica.status(), replica.port), words)),
  command,
  config,
  dbsize: ({ replica }) => {
    const status = replica.status();
    if (status.state === 'serving') return replyOf(keyCount(status));
    return error(`this replica is ${status.state}: try another one`, 'NOTSERVING');
  },
  time: () => {
    const ms = Date.now();
    return replyOf([String(Math.floor(ms / 1000)), String((ms % 1000) * 1000)]);
  },
  role: () => replyOf(['master', 0, []]),
  hermes,
};

/** The settings that tools query at startup. For example, redis-benchmark reads `save` and `appendonly`. */
const SETTINGS: Readonly<Record<string, string>> = {
  save: '',
  appendonly: 'no',
  databases: '1',
  maxmemory: '0',
  'maxmemory-policy': 'noeviction',
  'proto-max-bulk-len': String(MAX_BULK_BYTES),
  timeout: '0',
};

function config({ words }: Asked): Reply {
  const [sub = '', ...patterns] = words;
  switch (sub.toLowerCase()) {
    case 'get': {
      if (patterns.length === 0) return arity('config|get');
      const matches = patterns.map(globOf);
      const found = Object.entries(SETTINGS).filter(([name]) => matches.some((m) => m.test(name)));
      return replyOf(Object.fromEntries(found));
    }
    case 'resetstat':
      return OK;
    case 'set':
    case 'rewrite':
      return error(
        `CONFIG ${sub.toUpperCase()} is not supported: use the replica's command-line flags`,
      );
    case 'help':
      return replyOf(['CONFIG GET pattern [pattern ...]']);
    default:
      return unknownSubcommand('CONFIG', words);
  }
}

function globOf(pattern: string): RegExp {
  const source = pattern
    .slice(0, 128)
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replace(/\*+/g, '.*')
    .replace(/\?/g, '.');
  return new RegExp(`^${source}$`, 'i');
}

function command({ words }: Asked): Reply {
  const [sub, ...names] = words;
  const chosen = (): (CommandInfo | undefined)[] =>
    names.length === 0 ? [...COMMANDS.values()] : names.map((n) => COMMANDS.get(n.toLowerCase()));
  switch (sub?.toLowerCase()) {
    case undefined:
      return { type: 'array', items: [...COMMANDS.values()].map(describeCommand) };
    case 'count':
      return replyOf(COMMANDS.size);
    case 'list':
      return replyOf([...COMMANDS.keys()]);
    case 'info':
      return {
        type: 'array',
        items: chosen().map((info) =>
          info === undefined ? { type: 'null' } : describeCommand(info),
        ),
      };
    case 'docs':
      return replyOf(
        Object.fromEntries(
          chosen().flatMap((info) =>
            info === undefined
              ? []
              : [[info.name, { summary: info.summary, since: '1.0.0', group: info.group }]],
          ),
        ),
      );
    case 'help':
      return replyOf(['COMMAND [COUNT | LIST | INFO name ... | DOCS name ...]']);
    default:
      return unknownSubcommand('COMMAND', words);
  }
}

function describeCommand(info: CommandInfo): Reply {
  const [first, last, step] = info.keys;
  return {
    type: 'array',
    items: [
      replyOf(info.name),
      replyOf(info.arity),
      { type: 'set', items: info.flags.map(simple) },
      replyOf(first),
      replyOf(last),
      replyOf(step),
      { type: 'set', items: [] },
      { type: 'array', items: [] },
      { type: 'array', items: [] },
      { type: 'array', items: [] },
    ],
  };
}
