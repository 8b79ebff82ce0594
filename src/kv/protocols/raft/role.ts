/** Term changes and the transition to the follower role (RF-1, RF-2). */
import type { NodeId } from '../../../base/operation.ts';
import { electionTimeout } from '../rsm/replication.ts';
import type { RaftState } from './state.ts';

export const ELECTION = 'election';
export const HEARTBEAT = 'heartbeat';

/** RF-3: restarts the election timeout. */
export function resetElectionTimer(s: RaftState): void {
  s.out.setTimer(ELECTION, electionTimeout(s, s.term === 0));
}

/** RF-1: adopts a higher term and becomes a follower. */
export function enterTerm(s: RaftState, term: number): void {
  persistVote(s, term, null);
  becomeFollower(s, null);
}

/** Persists the term and the vote in one record, because a crash between two records could lose the vote. */
export function persistVote(s: RaftState, term: number, vote: NodeId | null): void {
  Object.assign(s, { term, vote });
  if (!s.config.bugs.has('vote-in-memory')) s.voteLsn = s.out.append({ kind: 'vote', term, vote });
}

/** Becomes a follower, discarding any leader state. */
export function becomeFollower(s: RaftState, leader: NodeId | null): void {
  if (s.role === 'leader') {
    s.out.cancelTimer(HEARTBEAT);
    Object.assign(s, { peers: new Map(), rounds: [], confirmations: [], handing: null });
    s.leaseUntilUs = 0;
    if (s.out.quiet !== true) s.out.event({ type: 'steps down', detail: s.term });
  }
  Object.assign(s, { role: 'follower', leader, asking: false, votes: [] });
  Object.assign(s, { agreed: 0, arriving: null });
  resetElectionTimer(s);
}
