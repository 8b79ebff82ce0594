/**
 * The leader role: a candidate learns which values may have been chosen and proposes them again (PX-1, PX-4, PX-6,
 * PX-8, PX-9).
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type LogEntry, hasCommittedEntryFrom } from '../rsm/log.ts';
import { isMajority } from '../rsm/members.ts';
import {
  type Batch,
  type Peer,
  addPeer,
  precedingPosition,
  isResponsive,
  newPeer,
  onAppendResult,
  onChunkAck,
  sendMissing,
} from '../rsm/replication.ts';
import { type SnapshotChunkAck, decodeSnapshot } from '../rsm/snapshots.ts';
import {
  ELECTION,
  HEARTBEAT,
  promise,
  buildPromise,
  resetElectionTimer,
  stepDown,
} from './acceptor.ts';
import { accept, commitTo, SNAPSHOT_FORMAT, installSnapshot, buildSnapshot } from './log.ts';
import {
  acceptedTo,
  hasActiveQuorum,
  isActiveVoter,
  otherMembers,
  settledAt,
  lastOldConfigSlot,
  getWindow,
} from './members.ts';
import type { Accept, Accepted, Preempted, Promise } from './messages.ts';
import type { PaxosState } from './state.ts';
import { PRE_VOTE, nextBallot } from './ballot.ts';

/** PX-13: handles the election timeout. The node starts with a pre-vote, which changes no ballot. */
export function startElection(s: PaxosState): void {
  if (s.role === 'leader') return;
  s.leader = null;
  if (!isActiveVoter(s, s.config.self)) return;
  if (s.config.options['prevote'] === false) return campaign(s);
  stepDown(s);
  s.preVotes = [];
  const preVote = { kind: 'PREPARE', ballot: PRE_VOTE, behind: s.commit } as const;
  for (const id of otherMembers(s)) s.out.send(id, preVote, 0);
  countPreVote(s, s.config.self);
}

function countPreVote(s: PaxosState, id: NodeId): void {
  const { preVotes } = s;
  if (preVotes === null || preVotes.includes(id)) return;
  preVotes.push(id);
  if (hasActiveQuorum(s, (voter) => preVotes.includes(voter))) campaign(s);
}

/** PX-1: starts phase 1 with a new ballot. It is persisted before it is sent, so it is never reused. */
function campaign(s: PaxosState): void {
  promise(s, nextBallot(Math.max(s.promised, s.seen), s.config.self));
  Object.assign(s, { role: 'candidate', begin: s.commit });
  sendPrepares(s);
}

function sendPrepares(s: PaxosState): void {
  for (const id of otherMembers(s)) if (!s.promisedBy.includes(id)) sendPrepare(s, id);
}

function sendPrepare(s: PaxosState, id: NodeId): void {
  const behind = Math.max(s.commit, s.reportedTo.get(id) ?? 0);
  s.out.send(id, { kind: 'PREPARE', ballot: s.promised, behind }, s.promiseLsn);
}

/** PX-8: steps down after preemption. Only a timeout starts a new ballot, which prevents duelling proposers. */
export function onHigher(s: PaxosState, { id }: NodeRef, m: Preempted): void {
  s.seen = Math.max(s.seen, m.ballot);
  if (m.ballot > s.promised && s.role !== 'acceptor') stepDown(s);
  countPreVote(s, id);
}

function hasPromised({ config, promisedBy }: PaxosState): (id: NodeId) => boolean {
  return (id) => id === config.self || promisedBy.includes(id);
}

/**
 * PX-12: returns whether the promises cover every slot that an earlier leader may have chosen. Any inherited slot may
 * change the configuration, whose members may have chosen further slots on their own.
 */
export function knowsChosenSlots(s: PaxosState): boolean {
  return s.proposed >= s.begin && s.changing <= s.commit && hasActiveQuorum(s, hasPromised(s));
}

export function onPromise(s: PaxosState, { id }: NodeRef, m: Promise): void {
  if (s.role === 'acceptor' || m.ballot !== s.promised || s.promisedBy.includes(id)) return;
  // PX-10: a leader needs further promises only from newly added members.
  if (s.role === 'leader' && hasActiveQuorum(s, hasPromised(s))) return;
  if (m.kind === 'PROMISE_PART') return onPromisePart(s, id, m);
  s.promisedBy.push(id);
  mergePromise(s, m);
  if (s.role === 'candidate') return becomeLeader(s);
  s.fillThrough = Math.max(s.fillThrough, s.begin);
  fillSlots(s);
  replicateToAll(s);
}

/** PX-2: requests the rest of a promise, which counts only once it is complete. */
function onPromisePart(s: PaxosState, id: NodeId, m: Promise): void {
  const lastSlot = m.behind + m.entries.length;
  if (lastSlot <= (s.reportedTo.get(id) ?? 0)) return;
  s.reportedTo.set(id, lastSlot);
  mergePromise(s, m);
  if (s.role === 'candidate') resetElectionTimer(s);
  sendPrepare(s, id);
}

/** PX-4: keeps, for each slot, the value accepted in the highest ballot, because it may have been chosen. */
function mergePromise(s: PaxosState, { behind, entries, state }: Promise): void {
  const { bugs } = s.config;
  if (state !== null && state.place.index > s.commit) {
    const decoded = decodeSnapshot(state.bytes, SNAPSHOT_FORMAT);
    if (decoded !== undefined) installSnapshot(s, state.place, decoded);
  }
  for (const [i, entry] of entries.entries()) {
    const slot = behind + 1 + i;
    const bestEntry = s.found.get(slot);
    const isHigher =
      bestEntry !== undefined && entry.term > bestEntry.term && !bugs.has('any-accepted');
    // With the injected bug `own-value-first`, the candidate's own entries win because they are merged last.
    if (bestEntry === undefined || isHigher || bugs.has('own-value-first'))
      s.found.set(slot, entry);
  }
  s.begin = Math.max(s.begin, behind + entries.length);
}

/** PX-4: becomes leader once a majority has promised and its own promise is durable. */
export function becomeLeader(s: PaxosState): void {
  const { role, config, out, promiseLsn, durableLsn } = s;
  if (role !== 'candidate' || promiseLsn > durableLsn || !hasActiveQuorum(s, hasPromised(s)))
    return;
  mergePromise(s, buildPromise(s, s.commit));
  const fillThrough = Math.max(s.begin, settledAt(s));
  Object.assign(s, { role: 'leader', leader: config.self, proposed: s.commit, fillThrough });
  s.peers = new Map(otherMembers(s).map((id) => [id, newPeer(s.commit + 1, s.nowUs)]));
  out.cancelTimer(ELECTION);
  out.setTimer(HEARTBEAT, config.timing.heartbeatUs);
  out.event({ type: 'leads', detail: s.promised });
  fillSlots(s);
  broadcastHeartbeat(s);
  replicateToAll(s);
}

/** PX-9: assigns the entries to the next slots and sends them to all acceptors in parallel. */
export function propose(s: PaxosState, entries: readonly LogEntry[]): void {
  for (const entry of entries) s.waiting.push(entry);
  fillSlots(s);
  replicateToAll(s);
}

/** Proposes into each slot whose configuration is known and has a quorum of promises (PX-4, PX-9, PX-10). */
function fillSlots(s: PaxosState): void {
  const { promised: term, found, waiting } = s;
  const isPromised = isMajority(s.members, hasPromised(s));
  const end = Math.min(s.commit + getWindow(s), isPromised ? Infinity : lastOldConfigSlot(s));
  while (s.proposed < end && (s.proposed < s.fillThrough || waiting.length > 0)) {
    const slot = s.proposed + 1;
    const entry = found.get(slot) ?? waiting.shift();
    found.delete(slot);
    accept(s, slot, entry === undefined ? { term } : { ...entry, term });
    s.proposed = slot;
  }
}

function replicateToAll(s: PaxosState): void {
  let lastMessage: Accept | undefined;
  for (const [id, peer] of s.peers) lastMessage = replicate(s, id, peer, lastMessage);
}

/** Sends a peer the entries that it lacks. Returns the last message so that it can be reused for the next peer. */
function replicate(
  s: PaxosState,
  id: NodeId,
  peer: Peer,
  before?: Accept,
  sentBefore = 0,
): Accept | undefined {
  const { promised: ballot, commit, round } = s;
  const buildMessage = (batch: Batch): Accept => ({
    kind: 'ACCEPT',
    ballot,
    ...batch,
    commit,
    round,
  });
  const source = {
    term: ballot,
    end: s.proposed,
    sentBefore,
    make: buildMessage,
    snapshot: () => buildSnapshot(s),
  };
  return sendMissing(s, id, peer, source, before);
}

function sendHeartbeat(s: PaxosState, id: NodeId, peer: Peer): void {
  const { promised: ballot, commit, round } = s;
  const before = precedingPosition(s, peer);
  s.out.send(id, { kind: 'BEAT', ballot, before, entries: [], commit, round }, 0);
}

/** Starts a new heartbeat round and returns its number. */
export function broadcastHeartbeat(s: PaxosState): number {
  s.round++;
  s.rounds.push([s.round, s.nowUs]);
  for (const [id, peer] of s.peers) sendHeartbeat(s, id, peer);
  return s.round;
}

export function onHeartbeat(s: PaxosState): void {
  if (s.role !== 'leader') return;
  if (!hasActiveQuorum(s, (id) => isResponsive(s, id))) return stepDown(s);
  if (!isMajority(s.members, hasPromised(s))) sendPrepares(s);
  broadcastHeartbeat(s);
  for (const [id, peer] of s.peers) if (peer.next <= s.base.index) replicate(s, id, peer);
  s.out.setTimer(HEARTBEAT, s.config.timing.heartbeatUs);
}

/**
 * Records that a peer responded, and returns its replication state. Returns undefined unless this node leads in the
 * given ballot.
 */
function recordResponse(s: PaxosState, id: NodeId, ballot: number): Peer | undefined {
  const peer = s.role === 'leader' && ballot === s.promised ? s.peers.get(id) : undefined;
  if (peer !== undefined) peer.heardUs = s.nowUs;
  return peer;
}

export function onAccepted(s: PaxosState, { id }: NodeRef, m: Accepted): void {
  const peer = recordResponse(s, id, m.ballot);
  if (peer === undefined) return;
  // A restarted acceptor does not know which of its values belong to this ballot, so replication starts over.
  if (!m.ok) peer.match = Math.min(peer.match, m.index - 1);
  const sentBefore = peer.next;
  onAppendResult(peer, m, m.kind === 'ACCEPTED');
  peer.next = Math.min(peer.next, s.proposed + 1);
  advanceCommit(s);
  replicate(s, id, peer, undefined, sentBefore);
}

export function onSnapshotChunkAck(s: PaxosState, { id }: NodeRef, m: SnapshotChunkAck): void {
  const peer = recordResponse(s, id, m.term);
  if (peer !== undefined && onChunkAck(peer, m) !== 'old') replicate(s, id, peer);
}

/** PX-6: a value is chosen once a majority has durably accepted it in this ballot. */
export function advanceCommit(s: PaxosState): void {
  if (s.role !== 'leader') return;
  const { self } = s.config;
  const accepted = acceptedTo(s, (id) => (id === self ? s.written : (s.peers.get(id)?.match ?? 0)));
  // Peers may know of chosen slots beyond those that this leader has proposed again.
  const slot = Math.min(accepted, s.proposed);
  if (slot <= s.commit) return;
  const previousCommit = s.commit;
  const { changed, proposed } = s;
  commitTo(s, slot);
  if (s.changed !== changed) beginChange(s);
  fillSlots(s);
  if (s.proposed > proposed) replicateToAll(s);
  // Notify peers whose clients wait for these slots. The others learn of them from the next message.
  for (const [id, peer] of s.peers)
    if (peer.next > s.proposed && hasCommittedEntryFrom(s, previousCommit, id))
      sendHeartbeat(s, id, peer);
}

/** PX-10: requests promises from the new members, and fills slots until the reconfiguration is complete. */
function beginChange(s: PaxosState): void {
  // The leader may have inherited the change from its predecessor and not track the new members yet.
  for (const id of otherMembers(s))
    if (!s.peers.has(id)) addPeer(s, id, newPeer(s.proposed + 1, s.nowUs));
  s.fillThrough = Math.max(s.fillThrough, settledAt(s));
  if (!isMajority(s.members, hasPromised(s))) sendPrepares(s);
}

/** PQ-3: fills the slots up to one that a quorum read is waiting for. */
export function fillUpTo(s: PaxosState, slot: number): void {
  if (s.role !== 'leader' || slot <= s.fillThrough) return;
  s.fillThrough = slot;
  fillSlots(s);
  replicateToAll(s);
}
