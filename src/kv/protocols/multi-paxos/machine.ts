/**
 * Multi-Paxos (Lamport 1998; van Renesse and Altinbuken 2015). A leader proposes values for slots, and a value is
 * chosen when a majority accepts it in one ballot. The rule numbers (PX-1 …) refer to docs/store/paxos.md.
 */
import { restoreSnapshot } from '../rsm/log.ts';
import { logMachine } from '../rsm/machine.ts';
import { isMajority } from '../rsm/members.ts';
import { decodeSnapshot } from '../rsm/snapshots.ts';
import {
  ELECTION,
  HEARTBEAT,
  resetElectionTimer,
  onAccept,
  onSnapshotChunk,
  onPrepare,
} from './acceptor.ts';
import { printBallot } from './ballot.ts';
import { RECONFIGURATION, settleChange } from './changes.ts';
import { CLIENTS, onHighestSlotRequest, onConfirmed, onHighestSlotResponse } from './clients.ts';
import {
  advanceCommit,
  fillUpTo,
  onAccepted,
  onHeartbeat,
  onHigher,
  onSnapshotChunkAck,
  onPromise,
  startElection,
  becomeLeader,
} from './leader.ts';
import { SNAPSHOT_FORMAT, identifyByUpdate, recoverConfiguration } from './log.ts';
import { configurationAt, getWindow } from './members.ts';
import type { PaxosMessage, PaxosRecord } from './messages.ts';
import { type PaxosState, newState } from './state.ts';

export const paxosMachine = logMachine<PaxosState, PaxosMessage, PaxosRecord>({
  newState,
  first: { kind: 'promised', ballot: 0 },
  replayRecord(s, record) {
    if (record.kind === 'promised') s.promised = record.ballot;
    else if (record.kind === 'base')
      restoreSnapshot(s, record.place, decodeSnapshot(record.bytes, SNAPSHOT_FORMAT));
    else {
      const { index, entry } = record;
      s.entries[index - s.base.index - 1] = entry;
      if (entry.members !== undefined) s.changing = Math.max(s.changing, index);
    }
  },
  begin(s) {
    recoverConfiguration(s);
    resetElectionTimer(s);
  },

  clients: CLIENTS,
  changes: RECONFIGURATION,
  members: (s) => configurationAt(s, s.commit + 1),
  currentTerm: ({ promised }) => promised,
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
      case 'PROMISE_PART':
        return onPromise(s, from, m);
      case 'HIGHER':
        return onHigher(s, from, m);
      case 'ASK':
        return onHighestSlotRequest(s, from, m);
      case 'TOP':
        return onHighestSlotResponse(s, from, m);
      case 'FILL':
        return fillUpTo(s, m.slot);
      case 'PIECE':
        return onSnapshotChunk(s, from, m);
      case 'PIECED':
        return onSnapshotChunkAck(s, from, m);
    }
  },
  stored(s) {
    becomeLeader(s);
    advanceCommit(s);
  },
  timers: { [ELECTION]: startElection, [HEARTBEAT]: onHeartbeat },
  settle: settleChange,

  status: ({ role, promised, commit }) => ({
    role,
    facts: { ballot: printBallot(promised), chosen: commit },
  }),
  // A new leader counts as leading only after it has re-proposed all values that may have been chosen and committed any
  // configuration change among them.
  leads: ({ role, promised, proposed, begin, changing, commit }) =>
    role === 'leader' && proposed >= begin && changing <= commit ? promised : undefined,
  // A node does not know the configuration of a slot that is more than a window ahead of it.
  isMajority: (s, has, slot) =>
    slot <= s.commit + getWindow(s) && isMajority(configurationAt(s, slot), has),
  nameOf: identifyByUpdate,
  // A re-proposed value is already durable from an earlier ballot, even if the new ballot is still waiting for the
  // disk.
  isOnDisk: () => true,
});
