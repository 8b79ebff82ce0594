/** What a leader does: entries to all, and what a majority has is committed (RF-8, RF-9, RF-12, RF-16). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type LogEntry, isAwaited, lastIndex, termAt } from '../rsm/log.ts';
import {
  type Batch,
  type Peer,
  beforeNext,
  isHeard,
  newPeer,
  onAnswer,
  onPieced,
  sendLacking,
} from '../rsm/replication.ts';
import type { Pieced } from '../rsm/snapshots.ts';
import { keep } from '../rsm/member-log.ts';
import { commitTo, snapshotOf } from './log.ts';
import { isMajority, othersOf, reached } from '../rsm/members.ts';
import type { Append, Appended } from './messages.ts';
import { ELECTION, HEARTBEAT, enterTerm, follow } from './role.ts';
import type { RaftState } from './state.ts';

/** RF-8: its first entry, once committed, shows what else is. */
export function beginTerm(s: RaftState): void {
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
  s.peers = new Map(othersOf(s.members, config.self).map((id) => [id, newPeer(begin, nowUs)]));
  out.cancelTimer(ELECTION);
  out.setTimer(HEARTBEAT, config.timing.heartbeatUs);
  out.event({ type: 'leads', detail: term });
  if (!config.bugs.has('commit-old-term')) propose(s, [{ term }]);
}

/** RF-9: into the own log and to all, at the same time. */
export function propose(s: RaftState, entries: readonly LogEntry[]): void {
  for (const entry of entries) keep(s, lastIndex(s) + 1, entry);
  let before: Append | undefined;
  for (const [id, peer] of s.peers) before = replicate(s, id, peer, before);
}

/** What a member lacks. Returns the last message, for the next member. */
function replicate(s: RaftState, id: NodeId, peer: Peer, before?: Append): Append | undefined {
  const { term, commit, round } = s;
  const make = (batch: Batch): Append => ({ kind: 'APPEND', term, ...batch, commit, round });
  const all = { term, end: lastIndex(s), make, snapshot: () => snapshotOf(s) };
  return sendLacking(s, id, peer, all, before);
}

/** Without entries: that it leads, how far all may carry out, and a question whose answer confirms that. */
export function beatTo(s: RaftState, id: NodeId, peer: Peer, last?: Append): Append {
  const { term, commit, round } = s;
  const before = beforeNext(s, peer);
  const isSame = last?.before.index === before.index;
  const message = isSame
    ? last
    : { kind: 'BEAT' as const, term, before, entries: [], commit, round };
  s.out.send(id, message, 0);
  return message;
}

/** A new round to all. Returns its number. */
export function beat(s: RaftState): number {
  s.round++;
  s.rounds.push([s.round, s.nowUs]);
  let last: Append | undefined;
  for (const [id, peer] of s.peers) last = beatTo(s, id, peer, last);
  return s.round;
}

export function onHeartbeat(s: RaftState): void {
  if (s.role !== 'leader') return;
  // RF-16: others may lead already, and it would never hear of it.
  if (!isMajority(s.members, (id) => isHeard(s, id))) return follow(s, null);
  if (s.handing !== null && s.nowUs >= s.handing.untilUs) s.handing = null;
  beat(s);
  for (const [id, peer] of s.peers) if (peer.next <= s.base.index) replicate(s, id, peer);
  s.out.setTimer(HEARTBEAT, s.config.timing.heartbeatUs);
}

/** Undefined: it is no answer to this leader. */
function heard(s: RaftState, id: NodeId, term: number): Peer | undefined {
  if (term > s.term) enterTerm(s, term);
  const peer = term === s.term && s.role === 'leader' ? s.peers.get(id) : undefined;
  if (peer !== undefined) peer.heardUs = s.nowUs;
  return peer;
}

/** A member answers: what it has, or where it differs. */
export function onAppended(s: RaftState, { id }: NodeRef, m: Appended): void {
  const peer = heard(s, id, m.term);
  if (peer === undefined) return;
  onAnswer(peer, m, m.kind === 'APPENDED');
  advance(s);
  if (s.peers.get(id) === peer) replicate(s, id, peer);
}

/** A member has a part of the state. */
export function onPiecedBy(s: RaftState, { id }: NodeRef, m: Pieced): void {
  const peer = heard(s, id, m.term);
  // Where the state is not all there yet, that is the next piece.
  if (peer !== undefined && onPieced(peer, m) !== 'old') replicate(s, id, peer);
}

/** RF-12: what a majority has on disk, if that ends with an entry of this term. */
export function advance(s: RaftState): void {
  if (s.role !== 'leader') return;
  const { self, bugs } = s.config;
  const index = reached(s.members, (id) =>
    id === self ? s.written : (s.peers.get(id)?.match ?? 0),
  );
  if (index <= s.commit || (termAt(s, index) !== s.term && !bugs.has('commit-old-term'))) return;
  const after = s.commit;
  commitTo(s, index);
  // Whoever was asked waits for it; the others hear of it with what comes next.
  for (const [id, peer] of s.peers)
    if (peer.next > lastIndex(s) && isAwaited(s, after, id)) beatTo(s, id, peer);
}
