/** The details of Raft's state that the explorer ignores because they cannot affect later behaviour. */
import type { Abstraction } from '../model/model.ts';
import type { RaftMessage } from './messages.ts';
import type { RaftState } from './state.ts';

export const RAFT_ABSTRACTION: Abstraction<RaftState, RaftMessage> = {
  /**
   * Resets the fields that would only multiply states: the explorer has no clock, and log positions are irrelevant once
   * everything is durable.
   */
  normalize(s) {
    s.rounds = [];
    for (const peer of s.peers.values()) {
      Object.assign(peer, { heardUs: 0, flying: 0 });
      // The explorer restores no backups.
      delete peer.matchIncarnation;
    }
    if (s.voteLsn > s.durableLsn || s.writing.length > 0) return;
    Object.assign(s, { voteLsn: 0, durableLsn: 0 });
  },

  /**
   * Returns whether a message is obsolete, such as one from an earlier term. A stale leader or candidate could learn
   * the new term from its rejection, but also learns it from the new term's vote requests and entries.
   */
  isObsolete(m, { term, role, incarnation, clients }) {
    if (m.kind === 'READAT') return m.life !== incarnation || clients.batch?.id !== m.id;
    if (!('term' in m)) return false;
    if (m.kind === 'VOTED') return m.term < term || (m.term === term && role === 'leader');
    return m.term < term;
  },
};
