/**
 * Leading: an epoch that nobody used, a history that a majority has, and only then requests (ZB-3, ZB-5, ZB-6, ZB-8,
 * ZB-10, ZB-12).
 */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { type LogEntry, isAwaited, lastIndex } from '../rsm/log.ts';
import {
  type Batch,
  addPeer,
  beforeNext,
  isHeard,
  newPeer,
  onAnswer,
  onPieced,
  sendLacking,
} from '../rsm/replication.ts';
import type { Pieced } from '../rsm/snapshots.ts';
import { keep } from '../rsm/member-log.ts';
import { isMajority, reached } from '../rsm/members.ts';
import { commitTo, snapshotOf } from './log.ts';
import { isBetter, look, ownVote } from './looking.ts';
import type { Ack, EraOk, Follow, Propose, Ready, Session } from './messages.ts';
import type { Follower, ZabState } from './state.ts';

export function lead(s: ZabState): void {
  Object.assign(s, { role: 'leading', sinceUs: s.nowUs });
  chooseEra(s);
}

/** Somebody wants to follow, or asks once more. */
export function onFollow(s: ZabState, { id }: NodeRef, m: Follow): void {
  if (s.role !== 'leading') return;
  // It agreed to a later epoch for somebody who came to nothing.
  if (s.era !== null && m.promised > s.era) return look(s);
  const { life, number, promised } = m;
  const known = s.peers.get(id);
  if (known?.session.life === life && known.session.number === number) return;
  const session = { life, number };
  addPeer(s, id, { ...newPeer(1, s.nowUs), session, promised, phase: 'asks', counts: false });
  if (s.era === null) chooseEra(s);
  else sendEra(s, id);
}

/** ZB-3: higher than all that a majority ever agreed to. */
function chooseEra(s: ZabState): void {
  const { self } = s.config;
  if (s.era !== null || !isMajority(s.members, (id) => id === self || s.peers.has(id))) return;
  const promises = [...s.peers.values()].map(({ promised }) => promised);
  const era = Math.max(s.promised, ...promises) + 1;
  Object.assign(s, { era, promised: era, promisedTo: { id: self, life: s.incarnation } });
  s.promiseLsn = s.out.append({ kind: 'promised', epoch: era });
  for (const id of s.peers.keys()) sendEra(s, id);
}

function sendEra({ era: epoch, peers, out }: ZabState, id: NodeId): void {
  const { session } = peers.get(id) as Follower;
  if (epoch !== null) out.send(id, { kind: 'EPOCH', ...session, epoch }, 0);
}

/** Undefined: it is no answer to this leader, in this time. */
function heard(
  s: ZabState,
  id: NodeId,
  m: Session & { readonly epoch: number },
): Follower | undefined {
  const peer = s.peers.get(id);
  if (peer === undefined || m.epoch !== s.era) return undefined;
  if (peer.session.life !== m.life || peer.session.number !== m.number) return undefined;
  peer.heardUs = s.nowUs;
  return peer;
}

export function onEraOk(s: ZabState, { id }: NodeRef, m: EraOk): void {
  const peer = heard(s, id, m);
  if (peer === undefined) return;
  const { of: epoch, last, counts } = m;
  // ZB-5: with a majority behind it, it has all that was ever committed, and goes on.
  if (!s.chosen && isBetter(s, { epoch, last, id: -1 }, ownVote(s))) return look(s);
  if (peer.phase !== 'asks') return;
  Object.assign(peer, { phase: 'known', counts, next: Math.min(last.index, lastIndex(s)) + 1 });
  if (s.chosen) synchronise(s, id, peer);
  else beginSynchronising(s);
}

/** ZB-6: a majority agreed to the epoch for this leader: its history becomes that of all. */
export function beginSynchronising(s: ZabState): void {
  const { era, peers, config } = s;
  if (s.role !== 'leading' || s.chosen || era === null || s.promiseLsn > s.durableLsn) return;
  if (!isMajority(s.members, (id) => id === config.self || peers.get(id)?.counts === true)) return;
  Object.assign(s, { chosen: true, begin: lastIndex(s), epoch: era });
  s.epochLsn = s.out.append({ kind: 'epoch', epoch: era });
  if (config.bugs.has('serve-before-sync')) establish(s);
  for (const [id, peer] of peers) if (peer.phase === 'known') synchronise(s, id, peer);
}

/** What it lacks, or a question whether it lacks anything. */
function synchronise(s: ZabState, id: NodeId, peer: Follower): void {
  if (peer.next > lastIndex(s)) send(s, id, peer, 'BEAT');
  else replicate(s, id, peer);
}

function replicate(s: ZabState, id: NodeId, peer: Follower): void {
  const make = (batch: Batch): Propose => ({ kind: 'PROPOSE', ...sign(s, peer), ...batch });
  const all = { term: s.era as number, end: lastIndex(s), make, snapshot: () => snapshotOf(s) };
  sendLacking(s, id, peer, all);
}

/** ZB-9: `up` tells a follower that it may serve. */
function sign(s: ZabState, { session, phase }: Follower) {
  const { era, commit, round, leader } = s;
  const up = leader !== null && phase === 'ready';
  return { ...session, epoch: era as number, commit, round, up };
}

function send(s: ZabState, id: NodeId, peer: Follower, kind: 'COMMIT' | 'BEAT'): void {
  const before = beforeNext(s, peer);
  s.out.send(id, { kind, ...sign(s, peer), before, entries: [] }, 0);
}

/** A follower has entries, or says where its history parts from this one. */
export function onAck(s: ZabState, { id }: NodeRef, m: Ack): void {
  const peer = heard(s, id, m);
  if (peer === undefined || !s.chosen) return;
  onAnswer(peer, m, m.kind === 'ACK');
  tellThatItHasAll(s, id, peer);
  advance(s);
  replicate(s, id, peer);
}

function tellThatItHasAll(s: ZabState, id: NodeId, peer: Follower): void {
  if (peer.phase === 'known' && peer.match >= s.begin)
    s.out.send(id, { kind: 'NEWLEADER', ...peer.session, epoch: s.era as number }, 0);
}

export function onPiecedBy(s: ZabState, { id }: NodeRef, m: Pieced): void {
  const peer = s.peers.get(id);
  if (peer === undefined || !s.chosen || m.term !== s.era) return;
  peer.heardUs = s.nowUs;
  if (onPieced(peer, m) === 'old') return;
  tellThatItHasAll(s, id, peer);
  replicate(s, id, peer);
}

export function onReady(s: ZabState, { id }: NodeRef, m: Ready): void {
  const peer = heard(s, id, m);
  if (peer === undefined || !s.chosen) return;
  peer.phase = 'ready';
  if (s.leader === null) return establish(s);
  advance(s);
  send(s, id, peer, 'COMMIT');
}

/** ZB-8: a majority has the whole history, which is thereby committed. From now on it serves. */
export function establish(s: ZabState): void {
  const { config, peers, epochLsn, durableLsn, chosen, begin } = s;
  if (!chosen || s.leader !== null) return;
  const isReady = (id: NodeId): boolean =>
    id === config.self ? epochLsn <= durableLsn : peers.get(id)?.phase === 'ready';
  if (!isMajority(s.members, isReady) && !config.bugs.has('serve-before-sync')) return;
  Object.assign(s, { leader: config.self, settled: -1 });
  s.out.event({ type: 'leads', detail: s.era });
  commitTo(s, begin);
  for (const [id, peer] of peers) if (peer.phase === 'ready') send(s, id, peer, 'COMMIT');
}

/** ZB-10: into the own history and to all that have begun to take it over, at the same time. */
export function propose(s: ZabState, entries: readonly LogEntry[]): void {
  for (const entry of entries) keep(s, lastIndex(s) + 1, entry);
  for (const [id, peer] of s.peers) if (peer.phase !== 'asks') replicate(s, id, peer);
  advance(s);
}

/** ZB-12: what a majority has on disk. Who has not taken over the epoch does not count. */
export function advance(s: ZabState): void {
  const { self, bugs } = s.config;
  if (s.role !== 'leading' || s.leader === null) return;
  const counts = ({ phase }: Follower): boolean =>
    phase === 'ready' || bugs.has('ack-before-ready');
  const index = reached(s.members, (id) => {
    const peer = s.peers.get(id);
    return id === self ? s.written : peer !== undefined && counts(peer) ? peer.match : 0;
  });
  if (index <= s.commit) return;
  const after = s.commit;
  commitTo(s, index);
  // Whoever was asked waits for it; the others hear of it with what comes next.
  for (const [id, peer] of s.peers)
    if (peer.next > lastIndex(s) && isAwaited(s, after, id)) send(s, id, peer, 'COMMIT');
}

/** A new round to all that follow. Returns its number. */
export function beat(s: ZabState): number {
  s.round++;
  s.rounds.push([s.round, s.nowUs]);
  for (const [id, peer] of s.peers) if (peer.phase !== 'asks') send(s, id, peer, 'BEAT');
  return s.round;
}

/** Each heartbeat. ZB-15: without a majority it leads nobody. */
export function keepLeading(s: ZabState): void {
  const isLate = s.nowUs - s.sinceUs >= s.config.timing.electionUs;
  if (isLate && !isMajority(s.members, (id) => isHeard(s, id))) return look(s);
  for (const [id, peer] of s.peers)
    if (peer.phase === 'asks' || !s.chosen) sendEra(s, id);
    else tellThatItHasAll(s, id, peer);
  if (s.chosen) beat(s);
}
