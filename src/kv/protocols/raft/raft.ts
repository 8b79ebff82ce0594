/** Raft: a leader orders all updates, and any node accepts requests. */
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
  about: 'a leader orders all updates and replicates them to a majority of disks (USENIX ATC 2014)',
  machine: raftMachine,
  messages: raftMessages,
  records: raftRecords,
  timing: RAFT_TIMING,
  options: {
    prevote: {
      default: true,
      about:
        'run a pre-vote before each election, and ignore vote requests while the leader is alive',
    },
    compact: COMPACT,
  },
  modes: [
    CONFIRMED,
    {
      name: 'lease',
      promises: ['linearizable'],
      about:
        'the leader serves reads without a quorum while its lease lasts; requires bounded clock drift',
    },
    LOCAL,
  ],
  survives: { data: 'disk', clocks: 'leases' },
  admin: (words) =>
    words.length === 1 && words[0]?.toLowerCase() === 'lead' ? { f: 'lead' } : memberCommand(words),
  adminHelp: [...MEMBER_HELP, 'HERMES LEAD         transfer leadership to this replica'],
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
  // Pre-vote is disabled because it removes interesting behaviours and adds states.
  models: { of: (bounds) => ledFromStart(raft, bounds, ELECTION, { prevote: false }) },
};

function roleOf({ role, term, leader }: RaftState): string {
  if (role === 'leader') return `leader in term ${term}`;
  if (role === 'candidate') return `candidate in term ${term}`;
  return `follows ${leader === null ? 'no leader' : nodeName(leader)} in term ${term}`;
}

function forgotten({ base }: RaftState): [string, string] {
  return [`log to ${base.index}`, 'compacted into a snapshot'];
}
