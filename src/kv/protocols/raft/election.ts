/** Who leads: questions, votes, and what they need (RF-3 to RF-8, RF-18). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { beginTerm } from './leading.ts';
import { type Place, lastIndex, placeAt } from '../rsm/log.ts';
import { membersAt } from '../rsm/member-log.ts';
import { isMajority, isMember, isVoter, othersOf } from '../rsm/members.ts';
import { tellRemoved } from '../rsm/changes.ts';
import type { Now, Vote, Voted } from './messages.ts';
import { awaitLeader, enterTerm, writeVote } from './role.ts';
import type { RaftState } from './state.ts';

/** RF-3: nobody leads, as far as this node knows. First it only asks, which changes nothing for anybody. */
export function onElection(s: RaftState): void {
  const { config, silentUntilUs } = s;
  if (s.role === 'leader') return;
  Object.assign(s, { role: 'follower', leader: null, votes: [] });
  if (!mayStand(s)) return;
  if (s.nowUs < silentUntilUs) return awaitLeader(s);
  if (config.options['prevote'] === false) return stand(s, false);
  Object.assign(s, { role: 'candidate', asking: true, votes: [config.self] });
  awaitLeader(s);
  ask(s, { term: s.term + 1, pre: true, handed: false }, 0);
  count(s);
}

/** RF-21: whoever is removed by an entry that is not committed may be the only one who has it, and is still needed. */
function mayStand(s: RaftState): boolean {
  const { self } = s.config;
  if (s.outSince > s.changed) return false;
  return isVoter(s.members, self) || isVoter(membersAt(s, s.commit), self);
}

/** RF-6: a new term, and its own vote. */
function stand(s: RaftState, handed: boolean): void {
  const { self } = s.config;
  writeVote(s, s.term + 1, self);
  Object.assign(s, { role: 'candidate', asking: false, leader: null, votes: [self] });
  awaitLeader(s);
  ask(s, { term: s.term, pre: false, handed });
  count(s);
}

function ask(s: RaftState, how: Omit<Vote, 'kind' | 'last'>, after?: number): void {
  const message: Vote = { kind: 'VOTE', ...how, last: placeAt(s, lastIndex(s)) };
  for (const id of othersOf(s.members, s.config.self))
    if (isVoter(s.members, id)) s.out.send(id, message, after);
}

/** RF-8: the votes of a majority, its own on disk. */
export function count(s: RaftState): void {
  const { role, asking, votes, voteLsn, durableLsn } = s;
  if (role !== 'candidate' || !isMajority(s.members, (id) => votes.includes(id))) return;
  if (asking) stand(s, false);
  else if (voteLsn <= durableLsn) beginTerm(s);
}

export function onVote(s: RaftState, from: NodeRef, m: Vote): void {
  const { term, pre, last } = m;
  if (isRemoved(s, from.id)) return tellRemoved(s, from);
  if (keepsLeader(s, m)) return;
  if (pre) {
    const yes = term > s.term && isAsGood(s, last);
    return s.out.send(from.id, { kind: 'VOTED', term: yes ? term : s.term, yes, pre }, 0);
  }
  if (term > s.term) enterTerm(s, term);
  const yes = term === s.term && (s.vote ?? from.id) === from.id && isAsGood(s, last);
  if (yes && s.vote === null) {
    writeVote(s, term, from.id);
    awaitLeader(s);
  }
  const after = s.config.bugs.has('vote-in-memory') ? 0 : s.voteLsn;
  s.out.send(from.id, { kind: 'VOTED', term: s.term, yes, pre }, after);
}

/** RF-21: that was committed while it was down, so nobody told it. */
function isRemoved({ changed, commit, members }: RaftState, id: NodeId): boolean {
  return changed <= commit && !isMember(members, id);
}

/**
 * RF-4: while a leader is heard nobody deposes it, whatever his term. A leader hears itself: it steps down when a
 * majority is silent.
 */
function keepsLeader(s: RaftState, { handed }: Vote): boolean {
  const { config, nowUs, silentUntilUs, role, leader, heardUs } = s;
  if (nowUs < silentUntilUs) return true;
  if (handed || config.options['prevote'] === false) return false;
  return role === 'leader' || (leader !== null && nowUs - heardUs < config.timing.electionUs);
}

/** RF-7: who lacks what may be committed cannot lead. */
function isAsGood(s: RaftState, last: Place): boolean {
  const own = placeAt(s, lastIndex(s));
  if (s.config.bugs.has('short-log-wins')) return last.index >= own.index;
  return last.term > own.term || (last.term === own.term && last.index >= own.index);
}

export function onVoted(s: RaftState, from: NodeRef, m: Voted): void {
  const { term, yes, pre } = m;
  if (term > s.term && !(pre && yes)) return enterTerm(s, term);
  if (!yes || s.role !== 'candidate' || pre !== s.asking || s.votes.includes(from.id)) return;
  if (term !== (pre ? s.term + 1 : s.term)) return;
  s.votes.push(from.id);
  count(s);
}

/** RF-18: the leader wants this node in its place. */
export function onNow(s: RaftState, { term }: Now): void {
  if (term === s.term && s.role !== 'leader' && mayStand(s)) stand(s, true);
}
