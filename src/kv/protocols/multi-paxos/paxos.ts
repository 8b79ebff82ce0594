/** Multi-Paxos: slots that a leader fills, and reads that need none. */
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
  about: 'slots that a leader fills; reads from a majority need none (TOCS 1998, HotStorage 2019)',
  machine: paxosMachine,
  messages: paxosMessages,
  records: paxosRecords,
  timing: PAXOS_TIMING,
  options: {
    compact: { ...COMPACT, about: 'slots after which the state is written down in their place' },
    window: {
      default: WINDOW,
      about: 'slots that may be open at a time, and after which a change of members counts',
    },
  },
  modes: [
    CONFIRMED,
    {
      name: 'quorum',
      promises: ['linearizable'],
      about: 'reads from a majority, without a leader',
    },
    LOCAL,
  ],
  survives: { data: 'disk', clocks: 'free' },
  bugs: PAXOS_BUGS,
  show: showPaxosMessage,
  notice: ({ type, detail }) =>
    type === 'leads'
      ? `leads by ballot ${printBallot(detail as number)}`
      : type === 'steps down'
        ? 'leads no more'
        : undefined,
  tell(event) {
    const { type, detail } = event;
    if (type === 'leads')
      return { type: 'role', text: `leader by ballot ${printBallot(detail as number)}` };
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
  if (role === 'leader') return `leads by ballot ${ballot}`;
  if (role === 'candidate') return `wants to lead by ballot ${ballot}`;
  return `promised ${ballot}${leader === null ? '' : `, follows ${nodeName(leader)}`}`;
}
