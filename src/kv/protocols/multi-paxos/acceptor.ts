/** The acceptor role: promising ballots and accepting values (PX-2, PX-3, PX-5, PX-7, PX-11). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { discardBytes } from '../../codec/lazy-bytes.ts';
import { getBatchBytes, takeBatch } from '../batching.ts';
import { durableLsnFor } from '../rsm/log.ts';
import { addPeer, newPeer, receiveChunk, electionTimeout } from '../rsm/replication.ts';
import type { SnapshotChunk } from '../rsm/snapshots.ts';
import { PRE_VOTE } from './ballot.ts';
import { accept, commitTo, SNAPSHOT_FORMAT, installSnapshot, buildSnapshot } from './log.ts';
import { isActiveVoter } from './members.ts';
import type { Accept, Prepare, Promise } from './messages.ts';
import { type PaxosState, emptyLeaderState } from './state.ts';

export const ELECTION = 'election';
export const HEARTBEAT = 'heartbeat';

/** PX-1: restarts the election timeout. */
export function resetElectionTimer(s: PaxosState): void {
  s.out.setTimer(ELECTION, electionTimeout(s, s.promised === 0));
}

/** Promises to ignore lower ballots, and steps down if this node was leading. */
export function promise(s: PaxosState, ballot: number): void {
  s.promised = ballot;
  s.promiseLsn = s.out.append({ kind: 'promised', ballot });
  stepDown(s);
}

export function stepDown(s: PaxosState): void {
  if (s.role === 'leader') {
    s.out.cancelTimer(HEARTBEAT);
    if (s.out.quiet !== true) s.out.event({ type: 'steps down', detail: s.promised });
  }
  Object.assign(s, { role: 'acceptor', leader: null, agreed: 0, arriving: null, preVotes: null });
  Object.assign(s, emptyLeaderState());
  resetElectionTimer(s);
}

export function onPrepare(s: PaxosState, { id }: NodeRef, m: Prepare): void {
  // A node that was removed while it was down must not depose the leader. The leader informs it of its removal.
  if (s.leader !== null && s.leader !== id && !isActiveVoter(s, id)) {
    if (s.role === 'leader' && !s.peers.has(id)) addPeer(s, id, newPeer(s.proposed + 1, s.nowUs));
    return;
  }
  if (m.ballot === PRE_VOTE) return onPreVote(s, id);
  if (m.ballot < s.promised) return rejectBallot(s, id);
  const whole = buildPromise(s, m.behind);
  const spareBytes = getBatchBytes(s.config) - (whole.state?.bytes.length ?? 0);
  if (m.ballot > s.promised) {
    // PX-11: a candidate that lacks a large snapshot must lose to a more current node, which sends it in chunks.
    if (spareBytes < 0 && isActiveVoter(s, s.config.self)) {
      s.seen = Math.max(s.seen, m.ballot);
      if (whole.state !== null) discardBytes(whole.state.bytes);
      return;
    }
    promise(s, m.ballot);
  }
  const entries = takeBatch(whole.entries, spareBytes, ({ write }) => write?.command);
  const kind = entries.length < whole.entries.length ? 'PROMISE_PART' : 'PROMISE';
  if (kind === 'PROMISE_PART') resetElectionTimer(s);
  // The promise is sent only once it and the entries that it reports are durable.
  s.out.send(id, { ...whole, kind, ballot: m.ballot, entries });
}

/** PX-13: a node that cannot hear the leader must not depose it while the others can. */
function onPreVote(s: PaxosState, from: NodeId): void {
  const { role, leader, nowUs, heardUs, config } = s;
  const isFollowing =
    leader !== null && leader !== from && nowUs - heardUs < config.timing.electionUs;
  if (role !== 'leader' && !isFollowing) rejectBallot(s, from);
}

/** PX-3: rejects a low ballot by reporting the promised one. */
function rejectBallot({ promised, out }: PaxosState, to: NodeId): void {
  out.send(to, { kind: 'HIGHER', ballot: promised }, 0);
}

/** PX-2: builds a promise with the entries accepted after a slot, and a snapshot if some of them were compacted. */
export function buildPromise(s: PaxosState, afterSlot: number): Promise {
  const { promised: ballot, base, entries, config } = s;
  const isCompacted = afterSlot < base.index;
  const state = isCompacted && !config.bugs.has('trimmed-is-empty') ? buildSnapshot(s) : null;
  const from = Math.max(afterSlot, state?.place.index ?? base.index);
  return {
    kind: 'PROMISE',
    ballot,
    behind: from,
    entries: entries.slice(from - base.index),
    state,
  };
}

export function onAccept(s: PaxosState, from: NodeRef, m: Accept): void {
  const { ballot, before, entries, commit, round } = m;
  const { bugs } = s.config;
  if (ballot < s.promised && !bugs.has('accept-below-promise')) return rejectBallot(s, from.id);
  if (ballot > s.promised) promise(s, ballot);
  followLeader(s, from.id);
  const kind = m.kind === 'ACCEPT' ? 'ACCEPTED' : 'HEARD';
  const respond = (ok: boolean, index: number, after: number): void =>
    s.out.send(from.id, { kind, ballot, ok, index, round }, after);
  // Slots are accepted in order. An entry from an earlier ballot does not prove what was chosen.
  const matchedSlot = Math.max(s.commit, s.agreed);
  if (before.index > matchedSlot) return respond(false, matchedSlot + 1, s.promiseLsn);
  for (const [i, entry] of entries.entries()) accept(s, before.index + 1 + i, entry);
  s.agreed = Math.max(matchedSlot, before.index + entries.length);
  commitTo(s, Math.min(commit, s.agreed));
  s.current ||= s.commit >= commit;
  respond(true, s.agreed, Math.max(s.promiseLsn, durableLsnFor(s, s.agreed)));
}

function followLeader(s: PaxosState, id: NodeId): void {
  if (s.role !== 'acceptor') stepDown(s);
  else resetElectionTimer(s);
  s.leader = id;
  s.heardUs = s.nowUs;
  s.preVotes = null;
}

export function onSnapshotChunk(s: PaxosState, from: NodeRef, m: SnapshotChunk): void {
  if (m.term !== s.promised) return;
  followLeader(s, from.id);
  receiveChunk(s, from.id, m, SNAPSHOT_FORMAT, installSnapshot);
}
