/**
 * Raft (Ongaro and Ousterhout 2014; reads, membership changes and leases follow Ongaro's dissertation). A leader orders
 * all updates, which commit once they are durable on a majority. The rule numbers (RF-1 …) refer to
 * docs/store/raft.md.
 */
import { lastIndex, restoreSnapshot, termAt } from '../rsm/log.ts';
import { logMachine } from '../rsm/machine.ts';
import { recomputeMembers, isMajorityForEntry, membersAt, replayEntry } from '../rsm/member-log.ts';
import { isVoter } from '../rsm/members.ts';
import { decodeSnapshot } from '../rsm/snapshots.ts';
import { RECONFIGURATION, completeLeadCommand, settleChange, sendTimeoutNow } from './changes.ts';
import { CLIENTS, onConfirmed } from './clients.ts';
import {
  tallyVotes,
  onElectionTimeout,
  onTimeoutNow,
  onRequestVote,
  onVoteResponse,
} from './election.ts';
import { onAppendEntries, onSnapshotChunk } from './follower.ts';
import {
  advanceCommit,
  onAppendEntriesResponse,
  onHeartbeat,
  onSnapshotChunkAck,
} from './leader.ts';
import { SNAPSHOT_FORMAT } from './log.ts';
import type { RaftMessage, RaftRecord } from './messages.ts';
import { ELECTION, HEARTBEAT, resetElectionTimer } from './role.ts';
import { type RaftState, newState } from './state.ts';

export const raftMachine = logMachine<RaftState, RaftMessage, RaftRecord>({
  newState,
  first: { kind: 'vote', term: 0, vote: null },
  replayRecord(s, record) {
    if (record.kind === 'vote') Object.assign(s, { term: record.term, vote: record.vote });
    else if (record.kind === 'entry') replayEntry(s, record);
    else restoreSnapshot(s, record.place, decodeSnapshot(record.bytes, SNAPSHOT_FORMAT));
  },
  begin(s) {
    recomputeMembers(s);
    recoverTerm(s);
    resetElectionTimer(s);
  },

  clients: CLIENTS,
  changes: RECONFIGURATION,
  members: (s) => membersAt(s, s.commit),
  currentTerm: ({ term }) => term,
  receive(s, from, m) {
    switch (m.kind) {
      case 'APPEND':
      case 'BEAT':
        return onAppendEntries(s, from, m);
      case 'APPENDED':
      case 'HEARD':
        onAppendEntriesResponse(s, from, m);
        return onConfirmed(s);
      case 'VOTE':
        return onRequestVote(s, from, m);
      case 'VOTED':
        return onVoteResponse(s, from, m);
      case 'PIECE':
        return onSnapshotChunk(s, from, m);
      case 'PIECED':
        return onSnapshotChunkAck(s, from, m);
      case 'NOW':
        return onTimeoutNow(s, m);
    }
  },
  stored(s) {
    tallyVotes(s);
    advanceCommit(s);
  },
  timers: {
    [ELECTION]: onElectionTimeout,
    [HEARTBEAT](s) {
      onHeartbeat(s);
      if (s.role === 'leader') for (const id of s.members.learners) RECONFIGURATION.promote(s, id);
    },
  },
  settle(s) {
    settleChange(s);
    sendTimeoutNow(s);
    completeLeadCommand(s);
  },

  status: ({ config, role, term, commit }, members) => ({
    role: isVoter(members, config.self) ? role : 'learner',
    copying: members.learners,
    facts: { term, commit },
  }),
  leads: ({ role, term }) => (role === 'leader' ? term : undefined),
  isMajority: isMajorityForEntry,
  leaseUntilUs: ({ config, leaseUntilUs }) => (config.mode === 'lease' ? leaseUntilUs : 0),
});

/** A log whose last entry is ahead of its stored term is that of a lone replica, which has voted for itself in that term. */
function recoverTerm(s: RaftState): void {
  const term = termAt(s, lastIndex(s)) ?? 0;
  if (term <= s.term) return;
  s.term = term;
  if (!s.config.bugs.has('vote-in-memory')) s.vote = s.config.self;
}
