/** The follower role in the discovery, synchronization and broadcast phases (ZB-4, ZB-7, ZB-9, ZB-11, ZB-13). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { lastIndex, positionAt, durableLsnFor } from '../rsm/log.ts';
import { appendBatch } from '../rsm/member-log.ts';
import { receiveChunk, findConflict } from '../rsm/replication.ts';
import type { SnapshotChunk } from '../rsm/snapshots.ts';
import { commitTo, SNAPSHOT_FORMAT, installSnapshot } from './log.ts';
import { abandonLeader } from './election.ts';
import type { NewEpoch, NewLeader, Propose, Session } from './messages.ts';
import type { ZabState } from './state.ts';

export function startFollowing(s: ZabState, leaderId: NodeId): void {
  s.follows++;
  Object.assign(s, {
    role: 'following',
    prospectiveLeader: leaderId,
    heardUs: s.nowUs,
    agreed: 0,
    arriving: null,
  });
  sendFollow(s);
}

function sendFollow(s: ZabState): void {
  const { prospectiveLeader, promised, promiseLsn } = s;
  if (prospectiveLeader !== null)
    s.out.send(prospectiveLeader, { kind: 'FOLLOW', ...currentSession(s), promised }, promiseLsn);
}

function currentSession({ incarnation, follows }: ZabState): Session {
  return { incarnation, number: follows };
}

/**
 * Runs at a follower on every heartbeat tick. It starts an election if the leader has timed out, and otherwise repeats
 * FOLLOW until synchronization is complete.
 */
export function waitForLeader(s: ZabState): void {
  if (s.nowUs - s.heardUs >= s.config.timing.electionUs)
    abandonLeader(s, s.prospectiveLeader as NodeId);
  else if (s.leader === null) sendFollow(s);
}

/** Records a message from the leader. Returns false if it is from another node or an earlier session. */
function isCurrentSession(s: ZabState, from: NodeRef, m: Session): boolean {
  const { prospectiveLeader, role, incarnation, follows } = s;
  if (role !== 'following' || prospectiveLeader !== from.id) return false;
  if (m.incarnation !== incarnation || m.number !== follows) return false;
  s.heardUs = s.nowUs;
  return true;
}

/** ZB-4: handles NEWEPOCH by promising not to follow any leader of an earlier epoch. */
export function onNewEpoch(s: ZabState, from: NodeRef, m: NewEpoch): void {
  const { epoch } = m;
  if (!isCurrentSession(s, from, m) || epoch < s.promised) return;
  const { epoch: currentEpoch } = s;
  if (epoch > s.promised) {
    Object.assign(s, { promised: epoch, promisedTo: { id: from.id, incarnation: from.inc } });
    s.promiseLsn = s.out.append({ kind: 'promised', epoch });
    if (s.config.bugs.has('epoch-first')) adoptEpoch(s, epoch);
  }
  // Two prospective leaders may have chosen the same epoch. The acknowledgement counts toward a quorum only for the
  // leader that first received this node's promise.
  const promisedToSender = s.promisedTo?.id === from.id && s.promisedTo.incarnation === from.inc;
  const history = { of: currentEpoch, last: positionAt(s, lastIndex(s)), counts: promisedToSender };
  const requiredLsn = Math.max(s.promiseLsn, durableLsnFor(s, lastIndex(s)));
  s.out.send(from.id, { kind: 'EPOCHOK', ...currentSession(s), epoch, ...history }, requiredLsn);
}

function adoptEpoch(s: ZabState, epoch: number): void {
  s.epoch = epoch;
  s.epochLsn = s.out.append({ kind: 'epoch', epoch });
}

/** ZB-7: adopts the new epoch, which is persisted only after the leader's whole history. */
export function onNewLeader(s: ZabState, from: NodeRef, m: NewLeader): void {
  const { epoch } = m;
  if (!isCurrentSession(s, from, m) || epoch !== s.promised) return;
  if (s.epoch !== epoch) adoptEpoch(s, epoch);
  const requiredLsn = s.config.bugs.has('ready-before-disk') ? 0 : s.epochLsn;
  s.out.send(from.id, { kind: 'READY', ...currentSession(s), epoch }, requiredLsn);
}

/** ZB-11 (ZB-9, ZB-13): accepts the leader's proposals from the point where the two histories diverge. */
export function onPropose(s: ZabState, from: NodeRef, m: Propose): void {
  const { epoch, before, round } = m;
  if (!isCurrentSession(s, from, m) || epoch !== s.promised) return;
  const kind = m.kind === 'PROPOSE' ? 'ACK' : 'HEARD';
  const respond = (ok: boolean, index: number, after: number): void =>
    s.out.send(from.id, { kind, ...currentSession(s), epoch, ok, index, round }, after);
  const conflictIndex = findConflict(s, before);
  if (conflictIndex !== undefined) return respond(false, conflictIndex, 0);
  const last = appendBatch(s, m);
  s.agreed = Math.max(s.agreed, last);
  if (m.up) {
    s.leader = s.prospectiveLeader;
    commitTo(s, Math.min(m.commit, s.agreed));
    s.current ||= s.commit >= m.commit;
  }
  const isEarly = s.config.bugs.has('ready-before-disk') && !m.up;
  respond(true, last, isEarly ? 0 : durableLsnFor(s, last));
}

export function onSnapshotChunk(s: ZabState, from: NodeRef, m: SnapshotChunk): void {
  if (s.role !== 'following' || s.prospectiveLeader !== from.id || m.term !== s.promised) return;
  s.heardUs = s.nowUs;
  receiveChunk(s, from.id, m, SNAPSHOT_FORMAT, installSnapshot);
}
