/** Leader election, which prefers the longest history of the latest epoch (ZB-1, ZB-2, ZB-14, ZB-15). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { lastIndex, positionAt } from '../rsm/log.ts';
import { isActiveVoter } from '../rsm/member-log.ts';
import { allMembers, isMajority } from '../rsm/members.ts';
import type { Notification, Vote } from './messages.ts';
import type { ZabState } from './state.ts';

export const HEARTBEAT = 'heartbeat';

/** ZB-15: enters the LOOKING state and starts a new election round. */
export function startElection(s: ZabState): void {
  const { out, config } = s;
  if (s.role === 'leading' && s.leader !== null && out.quiet !== true)
    out.event({ type: 'steps down', detail: s.proposedEpoch });
  Object.assign(s, {
    role: 'looking',
    leader: null,
    prospectiveLeader: null,
    arriving: null,
    proposedEpoch: null,
    chosen: false,
    peers: new Map(),
    rounds: [],
    confirmations: [],
  });
  beginRound(s, s.search + 1);
  sendNotifications(s);
  out.setTimer(HEARTBEAT, config.timing.heartbeatUs);
}

function beginRound(s: ZabState, electionRound: number): void {
  const { self } = s.config;
  Object.assign(s, {
    search: electionRound,
    vote: ownVote(s),
    votes: new Map([[self, self]]),
    agreedFor: 0,
  });
}

export function ownVote(s: ZabState): Vote {
  return { epoch: s.epoch, last: positionAt(s, lastIndex(s)), id: s.config.self };
}

/**
 * Returns whether vote `a` is for a better candidate than vote `b`, comparing the epoch, then the last entry, then the
 * node id.
 */
export function isBetter(s: ZabState, a: Vote, b: Vote): boolean {
  if (s.config.bugs.has('worse-history-leads')) return a.id > b.id;
  const order = [
    a.epoch - b.epoch,
    a.last.term - b.last.term,
    a.last.index - b.last.index,
    a.id - b.id,
  ];
  return (order.find((difference) => difference !== 0) ?? 0) > 0;
}

/**
 * Sends this node's vote to all known nodes and to the node that it votes for. A non-voter sends round 0, which only
 * requests the leader's identity.
 */
function sendNotifications(s: ZabState): void {
  const { self, members } = s.config;
  const notification: Notification = {
    kind: 'NOTE',
    search: isActiveVoter(s) ? s.search : 0,
    vote: s.vote,
  };
  const recipients = new Set([...members, ...allMembers(s.members), s.vote.id]);
  for (const id of recipients) if (id !== self) s.out.send(id, notification, 0);
}

/** ZB-1: handles an election notification. All nodes converge on the best known vote. */
export function onNotification(s: ZabState, { id }: NodeRef, m: Notification): void {
  if (s.prospectiveLeader === id && cannotLead(s, m)) return startElection(s);
  if (s.role !== 'looking') return reportLeader(s, id);
  // Ignore a vote from an earlier round. Its sender catches up when it receives this node's next periodic notification.
  if (m.search < s.search || !isActiveVoter(s)) return;
  if (m.search > s.search) beginRound(s, m.search);
  s.votes.set(id, m.vote.id);
  if (!isBetter(s, m.vote, s.vote) || isUnreachable(s, m.vote.id)) return;
  s.vote = m.vote;
  s.votes.set(s.config.self, m.vote.id);
  s.agreedFor = 0;
  sendNotifications(s);
}

/** The number of election timeouts for which a leader is passed over. It outlasts a failed attempt with another one. */
const UNREACHABLE_TIMEOUTS = 3;

/**
 * ZB-18: gives up on a leader that has timed out. If it has the best history and still reaches one node, which relays its
 * vote, it would otherwise win every election without ever gaining a majority of followers.
 */
export function abandonLeader(s: ZabState, id: NodeId): void {
  s.unreachable.set(id, s.nowUs + UNREACHABLE_TIMEOUTS * s.config.timing.electionUs);
  startElection(s);
}

export function isUnreachable({ unreachable, nowUs }: ZabState, id: NodeId): boolean {
  return nowUs < (unreachable.get(id) ?? 0);
}

/** The number of election timeouts without a leader after which a non-voter supports a candidate. */
const STALLED_TIMEOUTS = 4;

/**
 * ZB-17: returns whether a non-voter should follow the candidate that sent this notification. The candidate's history
 * may end with a configuration that makes this node a voter, in which case the election needs this node's support.
 */
export function shouldSupport(s: ZabState, { id }: NodeRef, m: Notification): boolean {
  if (s.role !== 'looking' || s.lost || isActiveVoter(s)) return false;
  const isStalled = s.nowUs - s.heardUs >= STALLED_TIMEOUTS * s.config.timing.electionUs;
  return isStalled && m.search > 0 && m.vote.id === id && isBetter(s, m.vote, ownVote(s));
}

/**
 * Returns whether the node that this one follows cannot become leader, because it is no longer a voter (ZB-17) or
 * because its history is less up to date, so that it would always abandon discovery (ZB-5).
 */
function cannotLead(s: ZabState, { search: electionRound, vote }: Notification): boolean {
  return electionRound === 0 || (s.leader === null && isBetter(s, { ...ownVote(s), id: -1 }, vote));
}

/**
 * ZB-14: reports the current leader to a node that is still in an election. A leader that has not been heard from
 * recently is not reported, or two nodes could keep referring each other to a dead one.
 */
function reportLeader(s: ZabState, to: NodeId): void {
  const { role, config, leader, heardUs, nowUs, out } = s;
  const isLeaderResponsive = leader !== null && nowUs - heardUs < config.timing.electionUs / 2;
  if (role === 'leading') out.send(to, { kind: 'NAMED', leader: config.self }, 0);
  else if (isLeaderResponsive) out.send(to, { kind: 'NAMED', leader }, 0);
}

/** Handles a node that is already trying to follow this node, by counting it as a vote for this node. */
export function onProspectiveFollower(s: ZabState, id: NodeId): void {
  const { self } = s.config;
  if (!isActiveVoter(s)) return;
  if (s.vote.id !== self) Object.assign(s, { vote: ownVote(s), votes: new Map([[self, self]]) });
  s.votes.set(id, self);
}

/** ZB-2: returns true once a majority has voted for the same node for two heartbeats. */
export function hasAgreed(s: ZabState): boolean {
  const isAgreed = isActiveVoter(s) && isMajority(s.members, (id) => s.votes.get(id) === s.vote.id);
  s.agreedFor = isAgreed ? s.agreedFor + 1 : 0;
  if (s.agreedFor >= 2) return true;
  sendNotifications(s);
  return false;
}
