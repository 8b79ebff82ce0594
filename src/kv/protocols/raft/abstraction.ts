/** What the explorer of Raft leaves out, since nothing that follows depends on it. */
import type { Abstraction } from '../model/model.ts';
import type { RaftMessage } from './messages.ts';
import type { RaftState } from './state.ts';

export const RAFT_ABSTRACTION: Abstraction<RaftState, RaftMessage> = {
  /** Time stands still there, and positions on a disk count from what it has written. */
  forget(s) {
    s.rounds = [];
    for (const peer of s.peers.values()) Object.assign(peer, { heardUs: 0, flying: 0 });
    if (s.voteLsn > s.durableLsn || s.writing.length > 0) return;
    Object.assign(s, { voteLsn: 0, durableLsn: 0 });
  },

  /**
   * Whatever belongs to a term that is over. Whoever leads or stands in an old one could learn so from a refusal;
   * he does from the votes and entries of the new one too.
   */
  dead(m, { term, role, incarnation, clients }) {
    if (m.kind === 'READAT') return m.life !== incarnation || clients.batch?.id !== m.id;
    if (!('term' in m)) return false;
    if (m.kind === 'VOTED') return m.term < term || (m.term === term && role === 'leader');
    return m.term < term;
  },
};
