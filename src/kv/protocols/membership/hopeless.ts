/**
 * Views whose full members died while they were being agreed on. Such a view serves nobody, and removes those that hold
 * the data, so it is left unchosen where Paxos allows it (N19): a proposer may give up, and may wait for other promises.
 */
import type { View } from '../membership.ts';
import type { Proposal } from '../paxos/proposer.ts';
import { isAlive, isAliveAs } from './detector.ts';
import type { MembershipStep } from './state.ts';

/**
 * True: a promise that tells of this accepted view is not counted for now. Acceptors that are down may come back and
 * make a quorum that knows nothing of it.
 */
export function isPutOff(step: MembershipStep, view: View | undefined): boolean {
  const { s, nowUs } = step;
  const { suspectUs } = s.config.timing;
  const hasHadItsSay = (id: number): boolean =>
    isAlive(s.detector, id, nowUs, suspectUs) &&
    nowUs - (s.detector.peers.get(id)?.sinceUs ?? nowUs) >= suspectUs;
  return view !== undefined && !hasLiveMember(step, view) && !s.acceptors.every(hasHadItsSay);
}

/** True: the proposal is given up. A view that it found is finished once there is no way round it. */
export function isHopeless(step: MembershipStep, { value, found }: Proposal<View>): boolean {
  return value !== null && (found ? isPutOff(step, value) : !hasLiveMember(step, value));
}

function hasLiveMember({ s, nowUs }: MembershipStep, { full }: View): boolean {
  const { suspectUs } = s.config.timing;
  return full.some((ref) => isAliveAs(s.detector, ref, nowUs, suspectUs));
}
