/** Reconfiguration in Multi-Paxos (PX-10). */
import { Reconfiguration } from '../rsm/reconfiguration.ts';
import { isVoter } from '../rsm/members.ts';
import { addPeer, newPeer } from '../rsm/replication.ts';
import { stepDown } from './acceptor.ts';
import { propose } from './leader.ts';
import { settledAt } from './members.ts';
import type { PaxosState } from './state.ts';

export const RECONFIGURATION = new Reconfiguration<PaxosState>({
  isSettled: (s) =>
    s.commit >= Math.max(s.begin, s.changing, settledAt(s)) &&
    !s.waiting.some(({ members }) => members !== undefined),
  addPeers(s, ids) {
    for (const id of ids) addPeer(s, id, newPeer(s.proposed + 1, s.nowUs));
  },
  // Each slot has its own configuration, so several members may change at once.
  change(s, { voters, next, ...rest }) {
    const members = { ...rest, voters: next ?? voters, next: null };
    propose(s, [{ term: s.promised, members }]);
  },
});

/** A leader that has removed itself steps down once the reconfiguration is complete. */
export function settleChange(s: PaxosState): void {
  const { role, members, config, commit } = s;
  if (role === 'leader' && !isVoter(members, config.self) && commit >= settledAt(s)) stepDown(s);
}
