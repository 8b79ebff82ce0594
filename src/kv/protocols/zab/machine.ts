/**
 * ZAB (Junqueira, Reed and Serafini 2011) as ZooKeeper implements it: election, discovery, synchronization and then
 * broadcast. The rule numbers (ZB-1 …) refer to docs/store/zab.md.
 */
import { restoreSnapshot } from '../rsm/log.ts';
import { logMachine } from '../rsm/machine.ts';
import { recomputeMembers, isMajorityForEntry, membersAt, replayEntry } from '../rsm/member-log.ts';
import { decodeSnapshot } from '../rsm/snapshots.ts';
import { RECONFIGURATION, settleChange } from './changes.ts';
import { CLIENTS, onConfirmed } from './clients.ts';
import {
  startFollowing,
  onNewEpoch,
  onNewLeader,
  onSnapshotChunk,
  onPropose,
  waitForLeader,
} from './follower.ts';
import {
  advanceCommit,
  beginSynchronising,
  establish,
  onLeaderHeartbeat,
  startLeading,
  onAck,
  onAckEpoch,
  onFollow,
  onSnapshotChunkAck,
  onReady,
} from './leader.ts';
import {
  HEARTBEAT,
  hasAgreed,
  isUnreachable,
  startElection,
  onNotification,
  onProspectiveFollower,
  shouldSupport,
} from './election.ts';
import { SNAPSHOT_FORMAT } from './log.ts';
import type { ZabMessage, ZabRecord } from './messages.ts';
import { type ZabState, newState } from './state.ts';

export const zabMachine = logMachine<ZabState, ZabMessage, ZabRecord>({
  newState,
  first: { kind: 'promised', epoch: 0 },
  replayRecord(s, record) {
    if (record.kind === 'entry') replayEntry(s, record);
    else if (record.kind === 'base')
      restoreSnapshot(s, record.place, decodeSnapshot(record.bytes, SNAPSHOT_FORMAT));
    else s[record.kind] = record.epoch;
  },
  begin(s) {
    recomputeMembers(s);
    startElection(s);
  },

  clients: CLIENTS,
  changes: RECONFIGURATION,
  members: (s) => membersAt(s, s.commit),
  // ZAB reports a constant term, so that pending client requests are resent only when the leader changes.
  currentTerm: () => 0,
  receive(s, from, m) {
    switch (m.kind) {
      case 'PROPOSE':
      case 'COMMIT':
      case 'BEAT':
        return onPropose(s, from, m);
      case 'ACK':
      case 'HEARD':
        onAck(s, from, m);
        return onConfirmed(s);
      case 'NOTE':
        if (shouldSupport(s, from, m)) return startFollowing(s, from.id);
        return onNotification(s, from, m);
      case 'NAMED':
        if (s.role !== 'looking' || (m.leader !== from.id && isUnreachable(s, m.leader))) return;
        if (m.leader !== s.config.self) return startFollowing(s, m.leader);
        return onProspectiveFollower(s, from.id);
      case 'FOLLOW':
        if (s.role === 'looking') return onProspectiveFollower(s, from.id);
        return onFollow(s, from, m);
      case 'EPOCH':
        return onNewEpoch(s, from, m);
      case 'EPOCHOK':
        return onAckEpoch(s, from, m);
      case 'NEWLEADER':
        return onNewLeader(s, from, m);
      case 'READY':
        return onReady(s, from, m);
      case 'PIECE':
        return onSnapshotChunk(s, from, m);
      case 'PIECED':
        return onSnapshotChunkAck(s, from, m);
    }
  },
  stored(s) {
    beginSynchronising(s);
    establish(s);
    advanceCommit(s);
  },
  timers: { [HEARTBEAT]: onHeartbeat },
  settle: settleChange,

  status: (s) => ({
    role: ROLES[s.leader === s.config.self ? 'established' : s.role],
    facts: { 'in epoch': s.epoch, phase: currentPhase(s), commit: s.commit },
  }),
  leads: ({ role, leader, proposedEpoch }) =>
    role === 'leading' && leader !== null && proposedEpoch !== null ? proposedEpoch : undefined,
  isMajority: isMajorityForEntry,
});

/**
 * The role names in status reports. A prospective leader is reported as a candidate until a majority has its history.
 */
const ROLES = {
  established: 'leader',
  leading: 'candidate',
  following: 'follower',
  looking: 'looking',
} as const;

/** Returns the current phase, named as in the paper. */
function currentPhase({
  role,
  leader,
  chosen,
  proposedEpoch,
  promisedTo,
  prospectiveLeader,
}: ZabState): string {
  if (role === 'looking') return 'election';
  if (leader !== null) return 'broadcast';
  const hasEpoch =
    role === 'leading' ? chosen && proposedEpoch !== null : promisedTo?.id === prospectiveLeader;
  return hasEpoch ? 'synchronisation' : 'discovery';
}

function onHeartbeat(s: ZabState): void {
  s.out.setTimer(HEARTBEAT, s.config.timing.heartbeatUs);
  if (s.role === 'leading') return onLeaderHeartbeat(s);
  if (s.role === 'following') return waitForLeader(s);
  if (!hasAgreed(s)) return;
  if (s.vote.id === s.config.self) startLeading(s);
  else startFollowing(s, s.vote.id);
}
