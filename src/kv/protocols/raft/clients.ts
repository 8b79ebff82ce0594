/** The leader's handling of local and forwarded client requests (RF-9, RF-14). */
import { ClientHandler, sendReadIndex } from '../rsm/clients.ts';
import { proposeWrites } from '../rsm/member-log.ts';
import { quorumValue } from '../rsm/members.ts';
import { releaseConfirmedReads } from '../rsm/replication.ts';
import { broadcastHeartbeat, propose } from './leader.ts';
import type { RaftState } from './state.ts';

export const CLIENTS = new ClientHandler<RaftState>({
  append: (s, writes, isRetry) =>
    s.handing === null && proposeWrites(s, writes, isRetry, s.term, propose),

  /**
   * RF-14 (ReadIndex): a read must see everything committed before it arrived, and this node must still be the leader.
   */
  confirmRead(s, to, readRequest) {
    const { bugs, mode } = s.config;
    // Entries committed by earlier leaders precede this term's first entry, which may not be known to be committed yet.
    const index = bugs.has('read-before-first-commit') ? s.commit : Math.max(s.commit, s.begin);
    const hasLease = mode === 'lease' && s.nowUs < s.leaseUntilUs;
    if (hasLease || bugs.has('read-from-leader')) return sendReadIndex(s, to, readRequest, index);
    s.confirmations.push({ to, question: readRequest, index, round: broadcastHeartbeat(s) });
    onConfirmed(s);
  },
});

/**
 * Releases the reads whose heartbeat round a majority has acknowledged, and extends the lease from the round's send
 * time.
 */
export function onConfirmed(s: RaftState): void {
  const sentUs = releaseConfirmedReads(s, (valueOf) => quorumValue(s.members, valueOf));
  // A TimeoutNow may arrive after its transfer has timed out, and followers then vote despite the lease.
  const mayLease = s.handing === null && s.transferTerm !== s.term;
  if (sentUs !== undefined && mayLease) s.leaseUntilUs = sentUs + s.config.timing.leaseUs;
}
