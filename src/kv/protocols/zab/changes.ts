/** Reconfiguration in ZAB (ZB-17). A non-voting follower is an observer and needs no configuration entry. */
import type { Members } from '../rsm/members.ts';
import { isVoter } from '../rsm/members.ts';
import { Reconfiguration } from '../rsm/reconfiguration.ts';
import { propose } from './leader.ts';
import { startElection } from './election.ts';
import type { ZabState } from './state.ts';

export const RECONFIGURATION = new Reconfiguration<ZabState>({
  // A reconfiguration may start once the previous one is committed. Unlike Raft, ZAB needs no entry of the current
  // epoch first, because a serving leader has committed all earlier epochs.
  isSettled: ({ changed, commit, members }) => changed <= commit && members.next === null,
  // The leader need not add peers, because new nodes connect and start following by themselves.
  addPeers() {},
  change: proposeConfiguration,
});

function proposeConfiguration(s: ZabState, members: Members): void {
  propose(s, [{ term: s.proposedEpoch as number, members }]);
}

/** Continues a reconfiguration once the leader knows that its entry is committed. */
export function settleChange(s: ZabState): void {
  const { members, changed, commit, config, leader } = s;
  if (leader !== config.self || changed > commit || changed === s.settled) return;
  s.settled = changed;
  const { next: voters, epoch } = members;
  if (voters !== null)
    proposeConfiguration(s, { ...members, voters, next: null, epoch: epoch + 1 });
  else if (!isVoter(members, config.self)) startElection(s);
}
