/** The leader role: replicating entries and committing those that a majority stores (RF-8, RF-9, RF-12, RF-16). */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type LogEntry, hasCommittedEntryFrom, lastIndex, positionAt, termAt } from '../rsm/log.ts';
import {
  type Batch,
  type Peer,
  precedingPosition,
  isResponsive,
  newPeer,
  onAppendResult,
  onChunkAck,
  sendMissing,
} from '../rsm/replication.ts';
import type { Snapshot, SnapshotChunkAck } from '../rsm/snapshots.ts';
import { storeEntry } from '../rsm/member-log.ts';
import { commitTo, buildSnapshot } from './log.ts';
import { isMajority, otherMembers, quorumValue } from '../rsm/members.ts';
import type { AppendEntries, AppendEntriesResponse } from './messages.ts';
import { ELECTION, HEARTBEAT, enterTerm, becomeFollower } from './role.ts';
import type { RaftState } from './state.ts';

/** RF-8: a new leader appends a no-op. Committing it also commits the entries of earlier terms. */
export function becomeLeader(s: RaftState): void {
  const { config, out, term, nowUs } = s;
  const begin = lastIndex(s) + 1;
  Object.assign(s, {
    role: 'leader',
    leader: config.self,
    votes: [],
    begin,
    round: 0,
    settled: -1,
  });
  s.peers = new Map(otherMembers(s.members, config.self).map((id) => [id, newPeer(begin, nowUs)]));
  out.cancelTimer(ELECTION);
  out.setTimer(HEARTBEAT, config.timing.heartbeatUs);
  out.event({ type: 'leads', detail: term });
  if (!config.bugs.has('commit-old-term')) propose(s, [{ term }]);
}

/** RF-9: appends entries to the local log and sends them to all followers in parallel. */
export function propose(s: RaftState, entries: readonly LogEntry[]): void {
  for (const entry of entries) storeEntry(s, lastIndex(s) + 1, entry);
  let lastMessage: AppendEntries | undefined;
  for (const [id, peer] of s.peers) lastMessage = replicate(s, id, peer, lastMessage);
}

/**
 * Sends a follower the entries that it lacks. Returns the last message so that it can be reused for the next follower.
 */
function replicate(
  s: RaftState,
  id: NodeId,
  peer: Peer,
  before?: AppendEntries,
  sentBefore = 0,
): AppendEntries | undefined {
  const { term, commit, round } = s;
  const buildMessage = (batch: Batch): AppendEntries => ({
    kind: 'APPEND',
    term,
    ...batch,
    commit,
    round,
  });
  const source = {
    term,
    end: lastIndex(s),
    sentBefore,
    make: buildMessage,
    snapshot: () => buildOutgoingSnapshot(s),
  };
  return sendMissing(s, id, peer, source, before);
}

/** RF-17: a snapshot carries the position of the last entry that it includes. */
function buildOutgoingSnapshot(s: RaftState): Snapshot {
  const snapshot = buildSnapshot(s);
  if (!s.config.bugs.has('snapshot-at-log-end')) return snapshot;
  return { ...snapshot, place: positionAt(s, lastIndex(s)) };
}

/** Sends a heartbeat, which carries the commit index and whose response confirms leadership. */
export function sendHeartbeat(
  s: RaftState,
  id: NodeId,
  peer: Peer,
  last?: AppendEntries,
): AppendEntries {
  const { term, commit, round } = s;
  const before = precedingPosition(s, peer);
  const isSame = last?.before.index === before.index;
  const message = isSame
    ? last
    : { kind: 'BEAT' as const, term, before, entries: [], commit, round };
  s.out.send(id, message, 0);
  return message;
}

/** Starts a new heartbeat round and returns its number. */
export function broadcastHeartbeat(s: RaftState): number {
  s.round++;
  s.rounds.push([s.round, s.nowUs]);
  let last: AppendEntries | undefined;
  for (const [id, peer] of s.peers) last = sendHeartbeat(s, id, peer, last);
  return s.round;
}

export function onHeartbeat(s: RaftState): void {
  if (s.role !== 'leader') return;
  // RF-16: without contact with a majority, the leader steps down, because it would never learn of a successor.
  if (!isMajority(s.members, (id) => isResponsive(s, id))) return becomeFollower(s, null);
  if (s.handing !== null && s.nowUs >= s.handing.untilUs) s.handing = null;
  broadcastHeartbeat(s);
  for (const [id, peer] of s.peers) if (peer.next <= s.base.index) replicate(s, id, peer);
  s.out.setTimer(HEARTBEAT, s.config.timing.heartbeatUs);
}

/**
 * Records that a follower responded, and returns its replication state. Returns undefined unless this node leads in the
 * given term.
 */
function recordResponse(s: RaftState, id: NodeId, term: number): Peer | undefined {
  if (term > s.term) enterTerm(s, term);
  const peer = term === s.term && s.role === 'leader' ? s.peers.get(id) : undefined;
  if (peer !== undefined) peer.heardUs = s.nowUs;
  return peer;
}

/** Handles an AppendEntries response, which reports either the match index or a conflict. */
export function onAppendEntriesResponse(
  s: RaftState,
  from: NodeRef,
  m: AppendEntriesResponse,
): void {
  const { id } = from;
  const peer = recordResponse(s, id, m.term);
  if (peer === undefined) return;
  // Index 0 rejects a message of an earlier term, whose round must not confirm the reads of this one (RF-2).
  const isStale = !m.ok && m.index === 0;
  if (m.ok && m.index >= peer.match) peer.matchIncarnation = from.inc;
  if (!m.ok && !isStale) forgetLostEntries(s, from, peer, m.index);
  const sentBefore = peer.next;
  onAppendResult(peer, isStale ? { ...m, round: 0 } : m, m.kind === 'APPENDED');
  advanceCommit(s);
  if (s.peers.get(id) === peer) replicate(s, id, peer, undefined, sentBefore);
}

/** RF-11: a follower that was restored from a backup rejects entries that an earlier incarnation has acknowledged. */
function forgetLostEntries(s: RaftState, { id, inc }: NodeRef, peer: Peer, index: number): void {
  if (index > peer.match || (peer.matchIncarnation ?? inc) === inc) return;
  // Until an entry of this term has matched, the follower may merely have skipped back over a conflicting term.
  if (peer.match >= s.begin) s.out.event({ type: 'lost entries', detail: nodeName(id) });
  peer.match = index - 1;
}

/** Handles a follower's acknowledgement of a snapshot chunk. */
export function onSnapshotChunkAck(s: RaftState, { id, inc }: NodeRef, m: SnapshotChunkAck): void {
  const peer = recordResponse(s, id, m.term);
  if (peer === undefined) return;
  peer.matchIncarnation ??= inc;
  // Continue replication, which sends the next chunk if the snapshot is incomplete.
  if (onChunkAck(peer, m) !== 'old') replicate(s, id, peer);
}

/** RF-12: commits the highest index that is durable on a majority, provided that its entry is from the current term. */
export function advanceCommit(s: RaftState): void {
  if (s.role !== 'leader') return;
  const { self, bugs } = s.config;
  const index = quorumValue(s.members, (id) =>
    id === self ? s.written : (s.peers.get(id)?.match ?? 0),
  );
  if (index <= s.commit || (termAt(s, index) !== s.term && !bugs.has('commit-old-term'))) return;
  const previousCommit = s.commit;
  commitTo(s, index);
  // Notify followers whose clients wait for these entries. The others learn of them from the next message.
  for (const [id, peer] of s.peers)
    if (peer.next > lastIndex(s) && hasCommittedEntryFrom(s, previousCommit, id))
      sendHeartbeat(s, id, peer);
}
