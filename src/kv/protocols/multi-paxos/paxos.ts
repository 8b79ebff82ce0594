/** Multi-Paxos: a leader orders updates into slots, and quorum reads bypass the leader. */
import { nodeName } from '../../../base/node-name.ts';
import type { Protocol } from '../protocol.ts';
import type { MemberCommand } from '../rsm/changes.ts';
import { showEntry } from '../rsm/entry-codec.ts';
import type { LogGhost } from '../rsm/invariants.ts';
import { ledFromStart } from '../rsm/led-model.ts';
import { type LogEntry, tellOfLog } from '../rsm/log.ts';
import { COMPACT, CONFIRMED, LOCAL, LOG_PROTOCOL, LOG_QUIET, linesOf } from '../rsm/protocol.ts';
import { ELECTION } from './acceptor.ts';
import { PAXOS_BUGS } from './bugs.ts';
import { paxosMachine } from './machine.ts';
import { WINDOW } from './members.ts';
import {
  type PaxosMessage,
  type PaxosRecord,
  paxosMessages,
  paxosRecords,
  showPaxosMessage,
} from './messages.ts';
import type { PaxosState } from './state.ts';
import { printBallot } from './ballot.ts';
import { PAXOS_TIMING } from './timing.ts';

export const paxos: Protocol<PaxosState, PaxosMessage, PaxosRecord, MemberCommand, LogGhost> = {
  ...LOG_PROTOCOL,
  name: 'paxos',
  revision: 1,
  about:
    'a leader orders updates into slots; quorum reads bypass the leader (TOCS 1998, HotStorage 2019)',
  machine: paxosMachine,
  messages: paxosMessages,
  records: paxosRecords,
  timing: PAXOS_TIMING,
  options: {
    compact: {
      ...COMPACT,
      about: 'number of slots after which the log is compacted into a snapshot',
    },
    window: {
      default: WINDOW,
      about:
        'maximum number of slots in flight, and the delay before a membership change takes effect',
    },
  },
  modes: [
    CONFIRMED,
    {
      name: 'quorum',
      promises: ['linearizable'],
      about: 'quorum reads that bypass the leader',
    },
    LOCAL,
  ],
  survives: { data: 'disk', clocks: 'free' },
  bugs: PAXOS_BUGS,
  show: showPaxosMessage,
  notice: ({ type, detail }) =>
    type === 'leads'
      ? `became leader with ballot ${printBallot(detail as number)}`
      : type === 'steps down'
        ? 'stepped down'
        : undefined,
  tell(event) {
    const { type, detail } = event;
    if (type === 'leads')
      return { type: 'role', text: `leader with ballot ${printBallot(detail as number)}` };
    return type === 'steps down' ? { type: 'role', text: 'acceptor' } : tellOfLog(event);
  },
  script: {
    lines: (s) => new Map([['role', roleOf(s)], ...linesOf(s, 'slot', 'chosen to', showSlot)]),
    ...LOG_QUIET,
  },
  models: { of: (bounds) => ledFromStart(paxos, bounds, ELECTION, {}) },
};

function showSlot(entry: LogEntry): string {
  return `${showEntry(entry)}, ballot ${printBallot(entry.term)}`;
}

function roleOf({ role, promised, leader }: PaxosState): string {
  const ballot = printBallot(promised);
  if (role === 'leader') return `leader with ballot ${ballot}`;
  if (role === 'candidate') return `candidate with ballot ${ballot}`;
  return `promised ${ballot}${leader === null ? '' : `, follows ${nodeName(leader)}`}`;
}
