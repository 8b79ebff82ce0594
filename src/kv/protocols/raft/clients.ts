/** The leader's handling of local and forwarded client requests (RF-9, RF-14). */
import { ClientsOf, tell } from '../rsm/clients.ts';
import { takeWrites } from '../rsm/member-log.ts';
import { reached } from '../rsm/members.ts';
import { answerConfirmed } from '../rsm/replication.ts';
import { beat, propose } from './leading.ts';
import type { RaftState } from './state.ts';

export const CLIENTS = new ClientsOf<RaftState>({
  take: (s, writes, again) => s.handing === null && takeWrites(s, writes, again, s.term, propose),

  /**
   * RF-14 (ReadIndex): a read must see everything committed before it arrived, and this node must still be the leader.
   */
  confirm(s, to, question) {
    const { bugs, mode } = s.config;
    // Entries committed by earlier leaders precede this term's first entry, which may not be known to be committed yet.
    const index = bugs.has('read-before-first-commit') ? s.commit : Math.max(s.commit, s.begin);
    const isSure = mode === 'lease' && s.nowUs < s.leaseUntilUs;
    if (isSure || bugs.has('read-from-leader')) return tell(s, to, question, index);
    s.confirmations.push({ to, question, index, round: beat(s) });
    onConfirmed(s);
  },
});

/**
 * Releases the reads whose heartbeat round a majority has acknowledged, and extends the lease from the round's send
 * time.
 */
export function onConfirmed(s: RaftState): void {
  const sentUs = answerConfirmed(s, (of) => reached(s.members, of));
  if (sentUs !== undefined && s.handing === null) s.leaseUntilUs = sentUs + s.config.timing.leaseUs;
}
