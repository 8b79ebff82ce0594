/** Raft: a leader orders all updates; any node takes requests. */
import { nodeName } from '../../../base/node-name.ts';
import type { Protocol } from '../protocol.ts';
import { type MemberCommand, MEMBER_HELP, memberCommand } from '../rsm/changes.ts';
import { showEntry } from '../rsm/entry-codec.ts';
import type { LogGhost } from '../rsm/invariants.ts';
import { ledFromStart } from '../rsm/led-model.ts';
import {
  COMPACT,
  CONFIRMED,
  LOCAL,
  LOG_PROTOCOL,
  LOG_QUIET,
  linesOf,
  newsOfLeaders,
} from '../rsm/protocol.ts';
import { RAFT_ABSTRACTION } from './abstraction.ts';
import { RAFT_BUGS } from './bugs.ts';
import { raftMachine } from './machine.ts';
import {
  type RaftMessage,
  type RaftRecord,
  EMPTY,
  raftMessages,
  raftRecords,
  showRaftMessage,
} from './messages.ts';
import { ELECTION } from './role.ts';
import type { RaftState } from './state.ts';
import { RAFT_TIMING } from './timing.ts';

export const raft: Protocol<RaftState, RaftMessage, RaftRecord, MemberCommand, LogGhost> = {
  ...LOG_PROTOCOL,
  name: 'raft',
  revision: 1,
  about: 'a leader orders all updates, a majority has them on disk (USENIX ATC 2014)',
  machine: raftMachine,
  messages: raftMessages,
  records: raftRecords,
  timing: RAFT_TIMING,
  options: {
    prevote: {
      default: true,
      about: 'ask before standing for election, and let nobody depose a leader that is heard',
    },
    compact: COMPACT,
  },
  modes: [
    CONFIRMED,
    {
      name: 'lease',
      promises: ['linearizable'],
      about: 'the leader answers for reads alone while its lease lasts; rests on clocks',
    },
    LOCAL,
  ],
  survives: { data: 'disk', clocks: 'leases' },
  admin: (words) =>
    words.length === 1 && words[0]?.toLowerCase() === 'lead' ? { f: 'lead' } : memberCommand(words),
  adminHelp: [...MEMBER_HELP, 'HERMES LEAD         take over from the leader'],
  bugs: RAFT_BUGS,
  show: showRaftMessage,
  ...newsOfLeaders('term', 'follower'),
  script: {
    lines: (s) =>
      new Map([
        ['role', roleOf(s)],
        ...(s.base.index === 0 ? [] : [forgotten(s)]),
        ...linesOf(s, 'log', 'committed', (entry) => `${entry.term} ${showEntry(entry, EMPTY)}`),
      ]),
    ...LOG_QUIET,
  },
  abstraction: RAFT_ABSTRACTION,
  // Questions before elections leave fewer ways to go wrong, and make more states.
  models: { of: (bounds) => ledFromStart(raft, bounds, ELECTION, { prevote: false }) },
};

function roleOf({ role, term, leader }: RaftState): string {
  if (role === 'leader') return `leads term ${term}`;
  if (role === 'candidate') return `stands in term ${term}`;
  return `follows ${leader === null ? 'nobody' : nodeName(leader)} in term ${term}`;
}

function forgotten({ base }: RaftState): [string, string] {
  return [`log to ${base.index}`, 'is gone, the state is kept'];
}
