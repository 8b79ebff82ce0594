/** The leader's handling of local and forwarded client requests (ZB-10, ZB-16). */
import { ClientHandler, sendReadIndex } from '../rsm/clients.ts';
import { proposeWrites } from '../rsm/member-log.ts';
import { quorumValue } from '../rsm/members.ts';
import { releaseConfirmedReads } from '../rsm/replication.ts';
import { broadcastHeartbeat, propose } from './leader.ts';
import type { ZabState } from './state.ts';

export const CLIENTS = new ClientHandler<ZabState>({
  append: (s, writes, isRetry) =>
    proposeWrites(s, writes, isRetry, s.proposedEpoch as number, propose),

  /** ZB-16: in `sync` mode, as with ZooKeeper's sync, the leader does not confirm that it is still the leader. */
  confirmRead(s, to, readRequest) {
    const { config, commit: index } = s;
    if (config.mode === 'sync' || config.bugs.has('sync-without-quorum'))
      return sendReadIndex(s, to, readRequest, index);
    s.confirmations.push({ to, question: readRequest, index, round: broadcastHeartbeat(s) });
    onConfirmed(s);
  },
});

/**
 * Releases the reads whose heartbeat round a majority has acknowledged, which proves leadership at the time it was
 * sent.
 */
export function onConfirmed(s: ZabState): void {
  releaseConfirmedReads(s, (valueOf) => quorumValue(s.members, valueOf));
}
