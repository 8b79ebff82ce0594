/**
 * Raft (Ongaro and Ousterhout 2014; reads, membership changes and leases follow Ongaro's dissertation). A leader orders
 * all updates, which commit once they are durable on a majority. The rule numbers (RF-1 …) refer to
 * docs/internals/raft.md.
 */
import { lastIndex, recallState, termAt } from '../rsm/log.ts';
import { logMachine } from '../rsm/machine.ts';
import { findMembers, holdsMajority, membersAt, recallEntry } from '../rsm/member-log.ts';
import { isVoter } from '../rsm/members.ts';
import { CHANGES, grantLead, settleChange, tellHeir } from './changes.ts';
import { CLIENTS, onConfirmed } from './clients.ts';
import { count, onElection, onNow, onVote, onVoted } from './election.ts';
import { onAppend, onPieceOf } from './following.ts';
import { advance, onAppended, onHeartbeat, onPiecedBy } from './leading.ts';
import { stateOf } from './log.ts';
import type { RaftMessage, RaftRecord } from './messages.ts';
import { ELECTION, HEARTBEAT, awaitLeader } from './role.ts';
import { type RaftState, newState } from './state.ts';

export const raftMachine = logMachine<RaftState, RaftMessage, RaftRecord>({
  newState,
  first: { kind: 'vote', term: 0, vote: null },
  recall(s, record) {
    if (record.kind === 'vote') Object.assign(s, { term: record.term, vote: record.vote });
    else if (record.kind === 'entry') recallEntry(s, record);
    else recallState(s, record.place, stateOf(record.bytes));
  },
  begin(s) {
    findMembers(s);
    s.term = Math.max(s.term, termAt(s, lastIndex(s)) ?? 0);
    awaitLeader(s);
  },

  clients: CLIENTS,
  changes: CHANGES,
  members: (s) => membersAt(s, s.commit),
  termOf: ({ term }) => term,
  receive(s, from, m) {
    switch (m.kind) {
      case 'APPEND':
      case 'BEAT':
        return onAppend(s, from, m);
      case 'APPENDED':
      case 'HEARD':
        onAppended(s, from, m);
        return onConfirmed(s);
      case 'VOTE':
        return onVote(s, from, m);
      case 'VOTED':
        return onVoted(s, from, m);
      case 'PIECE':
        return onPieceOf(s, from, m);
      case 'PIECED':
        return onPiecedBy(s, from, m);
      case 'NOW':
        return onNow(s, m);
    }
  },
  stored(s) {
    count(s);
    advance(s);
  },
  timers: { [ELECTION]: onElection, [HEARTBEAT]: onHeartbeat },
  settle(s) {
    settleChange(s);
    tellHeir(s);
    grantLead(s);
  },

  status: ({ config, role, term, commit }, members) => ({
    role: isVoter(members, config.self) ? role : 'learner',
    copying: members.learners,
    facts: { term, commit },
  }),
  leads: ({ role, term }) => (role === 'leader' ? term : undefined),
  isMajority: holdsMajority,
});
