/**
 * Multi-Paxos (Lamport 1998; van Renesse and Altinbuken 2015). A leader proposes values for slots, and a value is
 * chosen when a majority accepts it in one ballot. The rule numbers (PX-1 …) refer to docs/internals/paxos.md.
 */
import { recallState } from '../rsm/log.ts';
import { logMachine } from '../rsm/machine.ts';
import { isMajority } from '../rsm/members.ts';
import { stateOf } from '../rsm/snapshots.ts';
import { ELECTION, HEARTBEAT, awaitLeader, onAccept, onPieceOf, onPrepare } from './acceptor.ts';
import { printBallot } from './ballot.ts';
import { CHANGES, settleChange } from './changes.ts';
import { CLIENTS, onAsk, onConfirmed, onTop } from './clients.ts';
import {
  advance,
  fill,
  onAccepted,
  onHeartbeat,
  onHigher,
  onPiecedBy,
  onPromise,
  stand,
  takeOver,
} from './leader.ts';
import { CHANGE, byUpdate } from './log.ts';
import { membersOf } from './members.ts';
import type { PaxosMessage, PaxosRecord } from './messages.ts';
import { type PaxosState, newState } from './state.ts';

export const paxosMachine = logMachine<PaxosState, PaxosMessage, PaxosRecord>({
  newState,
  first: { kind: 'promised', ballot: 0 },
  recall(s, record) {
    if (record.kind === 'promised') s.promised = record.ballot;
    else if (record.kind === 'base')
      recallState(s, record.place, stateOf(record.bytes, CHANGE.read));
    else {
      const { index, entry } = record;
      s.entries[index - s.base.index - 1] = entry;
      if (entry.members !== undefined) s.changing = Math.max(s.changing, index);
    }
  },
  begin: awaitLeader,

  clients: CLIENTS,
  changes: CHANGES,
  members: (s) => membersOf(s, s.commit + 1),
  termOf: ({ promised }) => promised,
  receive(s, from, m) {
    switch (m.kind) {
      case 'ACCEPT':
      case 'BEAT':
        return onAccept(s, from, m);
      case 'ACCEPTED':
      case 'HEARD':
        onAccepted(s, from, m);
        return onConfirmed(s);
      case 'PREPARE':
        return onPrepare(s, from, m);
      case 'PROMISE':
        return onPromise(s, from, m);
      case 'HIGHER':
        return onHigher(s, m);
      case 'ASK':
        return onAsk(s, from, m);
      case 'TOP':
        return onTop(s, from, m);
      case 'FILL':
        return fill(s, m.slot);
      case 'PIECE':
        return onPieceOf(s, from, m);
      case 'PIECED':
        return onPiecedBy(s, from, m);
    }
  },
  stored(s) {
    takeOver(s);
    advance(s);
  },
  timers: { [ELECTION]: stand, [HEARTBEAT]: onHeartbeat },
  settle: settleChange,

  status: ({ role, promised, commit }) => ({
    role,
    facts: { ballot: printBallot(promised), chosen: commit },
  }),
  // Until then, it is still re-proposing values that may have been chosen, which may include a configuration change.
  leads: ({ role, promised, proposed, begin, changing, commit }) =>
    role === 'leader' && proposed >= begin && changing <= commit ? promised : undefined,
  isMajority: (s, has, slot) => isMajority(membersOf(s, slot), has),
  nameOf: byUpdate,
  // A re-proposed value is already durable from an earlier ballot, even if the new ballot is still waiting for the
  // disk.
  isOnDisk: () => true,
});
