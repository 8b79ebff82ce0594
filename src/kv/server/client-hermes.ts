/** The `HERMES …` commands, which inspect and control a replica. */
import { exactText, latin1Text } from '../../base/encodings.ts';
import { nodeName } from '../../base/node-name.ts';
import { OK, type Reply } from '../../cluster/wire/resp.ts';
import { toReply, type ReplySource } from '../resp/resp-write.ts';
import { session } from './client-exactly-once.ts';
import {
  type HostResult,
  arityError,
  type HostRequest,
  error,
  type Replica,
  unknownSubcommand,
} from './host-command.ts';
import type { Verbosity } from './log.ts';

const helpLines = ({ adminHelp }: Replica): readonly string[] => [
  'HERMES WHO          the names of this replica and its cluster, as JSON',
  'HERMES STATUS       the status of this replica, as JSON',
  'HERMES VIEW         the epoch and members, as JSON',
  'HERMES PEEK key     the local value, timestamp and state of a key, bypassing the protocol',
  'HERMES ORDER ON|OFF  with OFF, the pipelined commands of this connection take effect in any order',
  ...adminHelp,
  'HERMES SESSION …    the exactly-once commands of connect(); requires a replica started by serve()',
  'HERMES FAULT …      inject clock or disk faults for testing; requires --fault-points',
  'HERMES VERBOSE 0|1|2  set the log level: 1 logs state changes, 2 logs every message',
  'HERMES TRACE ON|OFF  record every message, key change and transition; returns the file name',
];

export function hermes(request: HostRequest): HostResult {
  const { replica, args, words } = request;
  const [sub = '', ...rest] = words;
  switch (sub.toLowerCase()) {
    case 'who':
      return toReply(JSON.stringify({ cluster: replica.cluster, name: replica.name }));
    case 'status':
      return toReply(JSON.stringify(replica.status()));
    case 'view':
      return toReply(JSON.stringify(describeView(replica)));
    case 'peek': {
      if (rest.length !== 1) return arityError('hermes|peek');
      const keyState = replica.peek(latin1Text(args[1] as Uint8Array));
      return toReply(JSON.stringify({ ...keyState, value: valueDocument(keyState.value) }));
    }
    case 'verbose': {
      if (!/^[012]$/.test(rest[0] ?? '') || rest.length !== 1)
        return error('HERMES VERBOSE expects 0, 1 or 2');
      replica.setVerbosity(Number(rest[0]) as Verbosity);
      return OK;
    }
    case 'trace': {
      if (!/^(on|off)$/i.test(rest[0] ?? '') || rest.length !== 1)
        return error('HERMES TRACE expects ON or OFF');
      return setTracing(replica, rest[0]?.toLowerCase() === 'on');
    }
    case 'order': {
      if (!/^(on|off)$/i.test(rest.join(' '))) return error('HERMES ORDER expects ON or OFF');
      request.session.isOrdered = rest[0]?.toLowerCase() === 'on';
      return OK;
    }
    case 'session':
      return session(request);
    case 'fault':
      return (
        replica.fault(rest) ??
        error('HERMES FAULT is disabled: start the replica with --fault-points')
      );
    case 'help':
      return toReply([...helpLines(replica)] satisfies ReplySource);
    default:
      return (
        replica.admin(words, request.session.ended.promise) ?? rejectSubcommand(replica, words)
      );
  }
}

/** The names come first, because the ids start at 0, whereas the names that commands expect start at n1. */
function describeView(replica: Replica): object {
  const { epoch, members, copying, state, leader, acceptors } = replica.status();
  const names = {
    memberNames: members.map(({ id }) => nodeName(id)),
    copyingNames: copying?.map(nodeName),
    leaderName: typeof leader === 'number' ? nodeName(leader) : leader,
    acceptorNames: acceptors?.map(nodeName),
  };
  return { ...names, epoch, state, members, copying, leader, acceptors };
}

function rejectSubcommand({ adminHelp }: Replica, words: readonly string[]): Reply {
  const prefix = `HERMES ${words[0]?.toUpperCase()} `;
  const usage = adminHelp.find((line) => line.startsWith(prefix))?.split(/ {2,}/)[0];
  return usage === undefined
    ? unknownSubcommand('HERMES', words)
    : error(`invalid arguments: expected ${usage}`);
}

function setTracing(replica: Replica, on: boolean): Reply {
  try {
    return toReply(replica.setTrace(on));
  } catch (thrown) {
    return error((thrown as Error).message);
  }
}

/** Represents bytes in JSON: as text if they are valid UTF-8, and otherwise as base64. */
function valueDocument(value: Uint8Array | null): { utf8: string } | { b64: string } | null {
  if (value === null) return null;
  const text = exactText(value);
  return text === undefined ? { b64: value.toBase64() } : { utf8: text };
}
