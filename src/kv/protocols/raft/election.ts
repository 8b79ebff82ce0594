/** Leader election, including pre-vote (RF-3 to RF-8, RF-18). */
import type { NodeId, NodeRef } from '../../../base/operation.ts';
import { becomeLeader } from './leader.ts';
import { type LogPosition, lastIndex, positionAt } from '../rsm/log.ts';
import { isActiveVoter } from '../rsm/member-log.ts';
import { isMajority, isMember, isVoter, otherMembers } from '../rsm/members.ts';
import { notifyRemoved } from '../rsm/reconfiguration.ts';
import type { TimeoutNow, RequestVote, RequestVoteResponse } from './messages.ts';
import { resetElectionTimer, enterTerm, persistVote } from './role.ts';
import type { RaftState } from './state.ts';

/** RF-3: handles the election timeout. The node starts with a pre-vote, which changes no term. */
export function onElectionTimeout(s: RaftState): void {
  const { config, silentUntilUs } = s;
  if (s.role === 'leader') return;
  Object.assign(s, { role: 'follower', leader: null, votes: [] });
  if (!mayCampaign(s)) return;
  if (s.nowUs < silentUntilUs) return resetElectionTimer(s);
  if (config.options['prevote'] === false) return campaign(s, false);
  Object.assign(s, { role: 'candidate', asking: true, votes: [config.self] });
  resetElectionTimer(s);
  requestVotes(s, { term: s.term + 1, pre: true, handed: false }, 0);
  tallyVotes(s);
}

/** RF-21: a node may campaign until it knows that its removal is committed. */
function mayCampaign(s: RaftState): boolean {
  return s.outSince <= s.changed && isActiveVoter(s);
}

/** RF-6: increments the term, votes for itself and requests votes. */
function campaign(s: RaftState, isLeadershipTransfer: boolean): void {
  const { self } = s.config;
  persistVote(s, s.term + 1, self);
  Object.assign(s, { role: 'candidate', asking: false, leader: null, votes: [self] });
  resetElectionTimer(s);
  requestVotes(s, { term: s.term, pre: false, handed: isLeadershipTransfer });
  tallyVotes(s);
}

function requestVotes(
  s: RaftState,
  fields: Omit<RequestVote, 'kind' | 'last'>,
  after?: number,
): void {
  const message: RequestVote = { kind: 'VOTE', ...fields, last: positionAt(s, lastIndex(s)) };
  for (const id of otherMembers(s.members, s.config.self))
    if (isVoter(s.members, id)) s.out.send(id, message, after);
}

/** RF-8: wins the election once a majority has voted and this node's own vote is durable. */
export function tallyVotes(s: RaftState): void {
  const { role, asking: isPreVote, votes, voteLsn, durableLsn } = s;
  if (role !== 'candidate' || !isMajority(s.members, (id) => votes.includes(id))) return;
  if (isPreVote) campaign(s, false);
  else if (voteLsn <= durableLsn) becomeLeader(s);
}

export function onRequestVote(s: RaftState, from: NodeRef, m: RequestVote): void {
  const { term, pre: isPreVoteMessage, last } = m;
  if (isRemoved(s, from.id)) return notifyRemoved(s, from);
  if (shouldIgnoreVoteRequest(s, m)) return;
  if (isPreVoteMessage) {
    const voteGranted = term > s.term && isUpToDate(s, last);
    return s.out.send(
      from.id,
      { kind: 'VOTED', term: voteGranted ? term : s.term, yes: voteGranted, pre: isPreVoteMessage },
      0,
    );
  }
  if (term > s.term) enterTerm(s, term);
  const voteGranted = term === s.term && (s.vote ?? from.id) === from.id && isUpToDate(s, last);
  if (voteGranted && s.vote === null) {
    persistVote(s, term, from.id);
    resetElectionTimer(s);
  }
  const requiredLsn = s.config.bugs.has('vote-in-memory') ? 0 : s.voteLsn;
  s.out.send(
    from.id,
    { kind: 'VOTED', term: s.term, yes: voteGranted, pre: isPreVoteMessage },
    requiredLsn,
  );
}

/** RF-21: detects a node whose removal was committed while it was down, so that it never learned of it. */
function isRemoved({ changed, commit, members }: RaftState, id: NodeId): boolean {
  return changed <= commit && !isMember(members, id);
}

/**
 * RF-4: ignores vote requests of any term while the current leader is alive. A leader also ignores them, because it
 * steps down by itself when it loses its majority.
 */
function shouldIgnoreVoteRequest(
  s: RaftState,
  { handed: isLeadershipTransfer }: RequestVote,
): boolean {
  const { config, nowUs, silentUntilUs, role, leader, heardUs } = s;
  if (isLeadershipTransfer) return false;
  if (nowUs < silentUntilUs) return true;
  if (config.options['prevote'] === false) return false;
  return role === 'leader' || (leader !== null && nowUs - heardUs < config.timing.electionUs);
}

/** RF-7, the election restriction: the candidate's log must be at least as up to date as ours. */
function isUpToDate(s: RaftState, last: LogPosition): boolean {
  const localLast = positionAt(s, lastIndex(s));
  if (s.config.bugs.has('short-log-wins')) return last.index >= localLast.index;
  return (
    last.term > localLast.term || (last.term === localLast.term && last.index >= localLast.index)
  );
}

export function onVoteResponse(s: RaftState, from: NodeRef, m: RequestVoteResponse): void {
  const { term, yes: voteGranted, pre: isPreVoteMessage } = m;
  if (term > s.term && !(isPreVoteMessage && voteGranted)) return enterTerm(s, term);
  if (
    !voteGranted ||
    s.role !== 'candidate' ||
    isPreVoteMessage !== s.asking ||
    s.votes.includes(from.id)
  )
    return;
  if (term !== (isPreVoteMessage ? s.term + 1 : s.term)) return;
  s.votes.push(from.id);
  tallyVotes(s);
}

/** RF-18: handles TimeoutNow, with which the leader transfers leadership to this node. */
export function onTimeoutNow(s: RaftState, { term }: TimeoutNow): void {
  if (term === s.term && s.role !== 'leader' && mayCampaign(s)) campaign(s, true);
}
