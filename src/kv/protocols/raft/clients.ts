/** What a leader does for clients, of its own and of others (RF-9, RF-14). */
import { ClientsOf, tell } from '../rsm/clients.ts';
import { takeWrites } from '../rsm/member-log.ts';
import { reached } from '../rsm/members.ts';
import { answerConfirmed } from '../rsm/replication.ts';
import { beat, propose } from './leading.ts';
import type { RaftState } from './state.ts';

export const CLIENTS = new ClientsOf<RaftState>({
  take: (s, writes, again) => s.handing === null && takeWrites(s, writes, again, s.term, propose),

  /** RF-14: everything that was committed when it was asked, and by a leader that is still one. */
  confirm(s, to, question) {
    const { bugs, mode } = s.config;
    // What others committed before lies below its own first entry, which it may not know to be committed.
    const index = bugs.has('read-before-first-commit') ? s.commit : Math.max(s.commit, s.begin);
    const isSure = mode === 'lease' && s.nowUs < s.leaseUntilUs;
    if (isSure || bugs.has('read-from-leader')) return tell(s, to, question, index);
    s.confirmations.push({ to, question, index, round: beat(s) });
    onConfirmed(s);
  },
});

/** A majority answered a round: when that was sent, this node led. */
export function onConfirmed(s: RaftState): void {
  const sentUs = answerConfirmed(s, (of) => reached(s.members, of));
  if (sentUs !== undefined && s.handing === null) s.leaseUntilUs = sentUs + s.config.timing.leaseUs;
}
