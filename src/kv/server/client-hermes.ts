/** `HERMES …`: questions to a replica about itself, and orders to it. */
import { base64Text, exactText, latin1Text } from '../../base/encodings.ts';
import { OK, type Reply } from '../../harness/wire/resp.ts';
import { replyOf, type ReplySource } from '../resp/resp-write.ts';
import {
  type Answer,
  arity,
  type Asked,
  error,
  type Replica,
  unknownSubcommand,
} from './client-answers.ts';
import type { Verbosity } from './log.ts';

const helpOf = ({ adminHelp }: Replica): readonly string[] => [
  'HERMES WHO          name of this replica and of its cluster as a JSON document',
  'HERMES STATUS       this replica as a JSON document',
  'HERMES VIEW         epoch and members as a JSON document',
  'HERMES PEEK key     value, timestamp and state of a key here, beside the protocol',
  ...adminHelp,
  'HERMES FAULT …      for tests, with --fault-points: disturb clock or disk',
  'HERMES VERBOSE 0|1|2  what is logged: 1 changes of state, 2 every message',
  'HERMES TRACE ON|OFF  a file gets every message, change of a key and step; its name',
];

export function hermes({ replica, args, words }: Asked): Answer {
  const [sub = '', ...rest] = words;
  switch (sub.toLowerCase()) {
    case 'who':
      return replyOf(JSON.stringify({ cluster: replica.cluster, name: replica.name }));
    case 'status':
      return replyOf(JSON.stringify(replica.status()));
    case 'view': {
      const { epoch, members, copying, state, leader, acceptors } = replica.status();
      return replyOf(JSON.stringify({ epoch, state, members, copying, leader, acceptors }));
    }
    case 'peek': {
      if (rest.length !== 1) return arity('hermes|peek');
      const peeked = replica.peek(latin1Text(args[1] as Uint8Array));
      return replyOf(JSON.stringify({ ...peeked, value: valueDocument(peeked.value) }));
    }
    case 'verbose': {
      if (!/^[012]$/.test(rest[0] ?? '') || rest.length !== 1)
        return error('HERMES VERBOSE takes 0, 1 or 2');
      replica.setVerbosity(Number(rest[0]) as Verbosity);
      return OK;
    }
    case 'trace': {
      if (!/^(on|off)$/i.test(rest[0] ?? '') || rest.length !== 1)
        return error('HERMES TRACE takes ON or OFF');
      return traced(replica, rest[0]?.toLowerCase() === 'on');
    }
    case 'fault':
      return (
        replica.fault(rest) ??
        error('HERMES FAULT is for tests: start the replica with --fault-points')
      );
    case 'help':
      return replyOf([...helpOf(replica)] satisfies ReplySource);
    default:
      return replica.admin(words) ?? unknownSubcommand('HERMES', words);
  }
}

function traced(replica: Replica, on: boolean): Reply {
  try {
    return replyOf(replica.setTrace(on));
  } catch (thrown) {
    return error((thrown as Error).message);
  }
}

/** Bytes in JSON: as text if they are UTF-8, else as base64. */
function valueDocument(value: Uint8Array | null): { utf8: string } | { b64: string } | null {
  if (value === null) return null;
  const text = exactText(value);
  return text === undefined ? { b64: base64Text(value) } : { utf8: text };
}
