/** What a leader does for clients, of its own and of others (ZB-10, ZB-16). */
import { ClientsOf, tell } from '../rsm/clients.ts';
import { takeWrites } from '../rsm/member-log.ts';
import { reached } from '../rsm/members.ts';
import { answerConfirmed } from '../rsm/replication.ts';
import { beat, propose } from './leading.ts';
import type { ZabState } from './state.ts';

export const CLIENTS = new ClientsOf<ZabState>({
  take: (s, writes, again) => takeWrites(s, writes, again, s.era as number, propose),

  /** ZB-16: in mode `sync` nobody makes sure that this node leads still, as with ZooKeeper's. */
  confirm(s, to, question) {
    const { config, commit: index } = s;
    if (config.mode === 'sync' || config.bugs.has('sync-without-quorum'))
      return tell(s, to, question, index);
    s.confirmations.push({ to, question, index, round: beat(s) });
    onConfirmed(s);
  },
});

/** A majority answered a round: when that was sent, this node led. */
export function onConfirmed(s: ZabState): void {
  answerConfirmed(s, (of) => reached(s.members, of));
}
