/** The leader's handling of local and forwarded client requests (ZB-10, ZB-16). */
import { ClientsOf, tell } from '../rsm/clients.ts';
import { takeWrites } from '../rsm/member-log.ts';
import { reached } from '../rsm/members.ts';
import { answerConfirmed } from '../rsm/replication.ts';
import { beat, propose } from './leading.ts';
import type { ZabState } from './state.ts';

export const CLIENTS = new ClientsOf<ZabState>({
  take: (s, writes, again) => takeWrites(s, writes, again, s.era as number, propose),

  /** ZB-16: in `sync` mode, as with ZooKeeper's sync, the leader does not confirm that it is still the leader. */
  confirm(s, to, question) {
    const { config, commit: index } = s;
    if (config.mode === 'sync' || config.bugs.has('sync-without-quorum'))
      return tell(s, to, question, index);
    s.confirmations.push({ to, question, index, round: beat(s) });
    onConfirmed(s);
  },
});

/**
 * Releases the reads whose heartbeat round a majority has acknowledged, which proves leadership at the time it was
 * sent.
 */
export function onConfirmed(s: ZabState): void {
  answerConfirmed(s, (of) => reached(s.members, of));
}
