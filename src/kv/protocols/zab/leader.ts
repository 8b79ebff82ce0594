/**
 * The leader role: establish a new epoch, synchronize a majority with its history, and only then serve requests (ZB-3,
 * ZB-5, ZB-6, ZB-8, ZB-10, ZB-12).
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type LogEntry, hasCommittedEntryFrom, lastIndex } from '../rsm/log.ts';
import {
  type Batch,
  addPeer,
  precedingPosition,
  isResponsive,
  newPeer,
  onAppendResult,
  onChunkAck,
  sendMissing,
} from '../rsm/replication.ts';
import type { SnapshotChunkAck } from '../rsm/snapshots.ts';
import { storeEntry } from '../rsm/member-log.ts';
import { isMajority, quorumValue } from '../rsm/members.ts';
import { commitTo, buildSnapshot } from './log.ts';
import { isBetter, startElection, ownVote } from './election.ts';
import type { Ack, AckEpoch, Follow, Propose, AckNewLeader, Session } from './messages.ts';
import type { Follower, ZabState } from './state.ts';

export function startLeading(s: ZabState): void {
  Object.assign(s, { role: 'leading', sinceUs: s.nowUs });
  chooseEpoch(s);
}

/** Handles a new or retransmitted request to follow this leader. */
export function onFollow(s: ZabState, { id }: NodeRef, m: Follow): void {
  if (s.role !== 'leading') return;
  // The follower has promised a later epoch to a candidate that failed, so a new election is needed.
  if (s.proposedEpoch !== null && m.promised > s.proposedEpoch) return startElection(s);
  const { incarnation, number, promised } = m;
  const existingPeer = s.peers.get(id);
  if (existingPeer?.session.incarnation === incarnation && existingPeer.session.number === number)
    return;
  const session = { incarnation, number };
  addPeer(s, id, { ...newPeer(1, s.nowUs), session, promised, phase: 'asks', counts: false });
  if (s.proposedEpoch === null) chooseEpoch(s);
  else sendNewEpoch(s, id);
}

/** ZB-3: chooses an epoch higher than any that a majority has promised. */
function chooseEpoch(s: ZabState): void {
  const { self } = s.config;
  if (s.proposedEpoch !== null || !isMajority(s.members, (id) => id === self || s.peers.has(id)))
    return;
  const promises = [...s.peers.values()].map(({ promised }) => promised);
  const newEpoch = Math.max(s.promised, ...promises) + 1;
  Object.assign(s, {
    proposedEpoch: newEpoch,
    promised: newEpoch,
    promisedTo: { id: self, incarnation: s.incarnation },
  });
  s.promiseLsn = s.out.append({ kind: 'promised', epoch: newEpoch });
  for (const id of s.peers.keys()) sendNewEpoch(s, id);
}

function sendNewEpoch({ proposedEpoch: epoch, peers, out }: ZabState, id: NodeId): void {
  const { session } = peers.get(id) as Follower;
  if (epoch !== null) out.send(id, { kind: 'EPOCH', ...session, epoch }, 0);
}

/** Records a response from a follower. Returns undefined if it belongs to another epoch or session. */
function recordResponse(
  s: ZabState,
  id: NodeId,
  m: Session & { readonly epoch: number },
): Follower | undefined {
  const peer = s.peers.get(id);
  if (peer === undefined || m.epoch !== s.proposedEpoch) return undefined;
  if (peer.session.incarnation !== m.incarnation || peer.session.number !== m.number)
    return undefined;
  peer.heardUs = s.nowUs;
  return peer;
}

export function onAckEpoch(s: ZabState, { id }: NodeRef, m: AckEpoch): void {
  const peer = recordResponse(s, id, m);
  if (peer === undefined) return;
  const { of: epoch, last, counts } = m;
  // ZB-5: a follower with a more recent history restarts the election, unless a majority has already acknowledged this
  // leader, which then has every committed entry.
  if (!s.chosen && isBetter(s, { epoch, last, id: -1 }, ownVote(s))) return startElection(s);
  if (peer.phase !== 'asks') return;
  Object.assign(peer, { phase: 'known', counts, next: Math.min(last.index, lastIndex(s)) + 1 });
  if (s.chosen) synchronise(s, id, peer);
  else beginSynchronising(s);
}

/** ZB-6: starts the synchronization phase once a majority has acknowledged the epoch for this leader. */
export function beginSynchronising(s: ZabState): void {
  const { proposedEpoch: newEpoch, peers, config } = s;
  if (s.role !== 'leading' || s.chosen || newEpoch === null || s.promiseLsn > s.durableLsn) return;
  if (!isMajority(s.members, (id) => id === config.self || peers.get(id)?.counts === true)) return;
  Object.assign(s, { chosen: true, begin: lastIndex(s), epoch: newEpoch });
  s.epochLsn = s.out.append({ kind: 'epoch', epoch: newEpoch });
  if (config.bugs.has('serve-before-sync')) establish(s);
  for (const [id, peer] of peers) if (peer.phase === 'known') synchronise(s, id, peer);
}

/** Sends a follower its missing entries, or a heartbeat that checks whether any are missing. */
function synchronise(s: ZabState, id: NodeId, peer: Follower): void {
  if (peer.next > lastIndex(s)) send(s, id, peer, 'BEAT');
  else replicate(s, id, peer);
}

function replicate(s: ZabState, id: NodeId, peer: Follower, sentBefore = 0): void {
  const buildMessage = (batch: Batch): Propose => ({
    kind: 'PROPOSE',
    ...buildHeader(s, peer),
    ...batch,
  });
  const source = {
    term: s.proposedEpoch as number,
    end: lastIndex(s),
    sentBefore,
    make: buildMessage,
    snapshot: () => buildSnapshot(s),
  };
  sendMissing(s, id, peer, source);
}

/** Builds the header of a message to a follower. Its `up` flag allows the follower to serve requests (ZB-9). */
function buildHeader(s: ZabState, { session, phase }: Follower) {
  const { proposedEpoch: newEpoch, commit, round, leader } = s;
  const mayServe = leader !== null && phase === 'ready';
  return { ...session, epoch: newEpoch as number, commit, round, up: mayServe };
}

function send(s: ZabState, id: NodeId, peer: Follower, kind: 'COMMIT' | 'BEAT'): void {
  const before = precedingPosition(s, peer);
  s.out.send(id, { kind, ...buildHeader(s, peer), before, entries: [] }, 0);
}

/** Handles a follower's acknowledgement, or its report of where the two histories diverge. */
export function onAck(s: ZabState, { id }: NodeRef, m: Ack): void {
  const peer = recordResponse(s, id, m);
  if (peer === undefined || !s.chosen) return;
  const sentBefore = peer.next;
  onAppendResult(peer, m, m.kind === 'ACK');
  sendNewLeaderIfSynced(s, id, peer);
  advanceCommit(s);
  replicate(s, id, peer, sentBefore);
}

function sendNewLeaderIfSynced(s: ZabState, id: NodeId, peer: Follower): void {
  if (peer.phase === 'known' && peer.match >= s.begin)
    s.out.send(id, { kind: 'NEWLEADER', ...peer.session, epoch: s.proposedEpoch as number }, 0);
}

export function onSnapshotChunkAck(s: ZabState, { id }: NodeRef, m: SnapshotChunkAck): void {
  const peer = s.peers.get(id);
  if (peer === undefined || !s.chosen || m.term !== s.proposedEpoch) return;
  peer.heardUs = s.nowUs;
  if (onChunkAck(peer, m) === 'old') return;
  sendNewLeaderIfSynced(s, id, peer);
  replicate(s, id, peer);
}

export function onReady(s: ZabState, { id }: NodeRef, m: AckNewLeader): void {
  const peer = recordResponse(s, id, m);
  if (peer === undefined || !s.chosen) return;
  peer.phase = 'ready';
  if (s.leader === null) return establish(s);
  advanceCommit(s);
  send(s, id, peer, 'COMMIT');
}

/** ZB-8: once a majority has the whole history, it is committed and the leader starts serving. */
export function establish(s: ZabState): void {
  const { config, peers, epochLsn, durableLsn, chosen, begin } = s;
  if (!chosen || s.leader !== null) return;
  const isReady = (id: NodeId): boolean =>
    id === config.self ? epochLsn <= durableLsn : peers.get(id)?.phase === 'ready';
  if (!isMajority(s.members, isReady) && !config.bugs.has('serve-before-sync')) return;
  Object.assign(s, { leader: config.self, settled: -1 });
  s.out.event({ type: 'leads', detail: s.proposedEpoch });
  commitTo(s, begin);
  for (const [id, peer] of peers) if (peer.phase === 'ready') send(s, id, peer, 'COMMIT');
}

/** ZB-10: appends entries to the local history and sends them in parallel to all followers past discovery. */
export function propose(s: ZabState, entries: readonly LogEntry[]): void {
  for (const entry of entries) storeEntry(s, lastIndex(s) + 1, entry);
  for (const [id, peer] of s.peers) if (peer.phase !== 'asks') replicate(s, id, peer);
  advanceCommit(s);
}

/** ZB-12: commits what is durable on a majority, counting only followers that have adopted the epoch. */
export function advanceCommit(s: ZabState): void {
  const { self, bugs } = s.config;
  if (s.role !== 'leading' || s.leader === null) return;
  const counts = ({ phase }: Follower): boolean =>
    phase === 'ready' || bugs.has('ack-before-ready');
  const index = quorumValue(s.members, (id) => {
    const peer = s.peers.get(id);
    return id === self ? s.written : peer !== undefined && counts(peer) ? peer.match : 0;
  });
  if (index <= s.commit) return;
  const previousCommit = s.commit;
  commitTo(s, index);
  // Notify followers whose clients wait for these entries. The others learn of them from the next message.
  for (const [id, peer] of s.peers)
    if (peer.next > lastIndex(s) && hasCommittedEntryFrom(s, previousCommit, id))
      send(s, id, peer, 'COMMIT');
}

/** Starts a new heartbeat round and returns its number. */
export function broadcastHeartbeat(s: ZabState): number {
  s.round++;
  s.rounds.push([s.round, s.nowUs]);
  for (const [id, peer] of s.peers) if (peer.phase !== 'asks') send(s, id, peer, 'BEAT');
  return s.round;
}

/** Runs on every heartbeat. ZB-15: a leader that has lost its majority starts a new election. */
export function onLeaderHeartbeat(s: ZabState): void {
  const isLate = s.nowUs - s.sinceUs >= s.config.timing.electionUs;
  if (isLate && !isMajority(s.members, (id) => isSupporter(s, id))) return startElection(s);
  for (const [id, peer] of s.peers)
    if (peer.phase === 'asks' || !s.chosen) sendNewEpoch(s, id);
    else sendNewLeaderIfSynced(s, id, peer);
  if (s.chosen) broadcastHeartbeat(s);
}

/** A follower whose acknowledgement of the epoch did not count (ZB-4) still responds, but cannot end the discovery. */
function isSupporter(s: ZabState, id: NodeId): boolean {
  const peer = s.peers.get(id);
  const isExcluded = !s.chosen && peer?.phase === 'known' && !peer.counts;
  return isResponsive(s, id) && !isExcluded;
}
