/**
 * Detects views whose full members crashed during agreement. Such a view could serve no requests and would remove the
 * nodes that hold the data, so it is left unchosen where Paxos allows it (N19): a proposer may abandon a proposal or
 * wait for other promises.
 */
import type { NodeRef } from '../../../base/operation.ts';
import type { View } from '../membership.ts';
import type { Proposal } from '../paxos/proposer.ts';
import { createObserver } from './choose-view.ts';
import { isAlive, isAliveAs } from './detector.ts';
import { findHeir } from './heirs.ts';
import type { MembershipStep } from './state.ts';

/**
 * Returns whether a promise that reports `view` as accepted should be ignored for now, because none of the view's full
 * members is alive. Acceptors that are down may recover and form a quorum that has not accepted the view.
 */
export function shouldDeferPromise(step: MembershipStep, view: View | undefined): boolean {
  const { s, nowUs } = step;
  const { suspectUs } = s.config.timing;
  const hasHadTimeToRespond = (id: number): boolean =>
    isAlive(s.detector, id, nowUs, suspectUs) &&
    nowUs - (s.detector.peers.get(id)?.sinceUs ?? nowUs) >= suspectUs;
  return (
    view !== undefined && !hasLiveMember(step, view) && !s.acceptors.every(hasHadTimeToRespond)
  );
}

/**
 * Returns whether a proposal should be abandoned because none of its view's full members is alive. A view adopted from
 * a promise is abandoned only while some other quorum could still avoid it.
 */
export function shouldAbandon(step: MembershipStep, { value, found }: Proposal<View>): boolean {
  return value !== null && (found ? shouldDeferPromise(step, value) : !hasLiveMember(step, value));
}

/** A member whose log is offered counts as alive, because its heir can replace it in a later view. */
function hasLiveMember(step: MembershipStep, { full }: View): boolean {
  const o = createObserver(step);
  const isLive = (ref: NodeRef): boolean =>
    isAliveAs(o.detector, ref, o.nowUs, o.timing.suspectUs) || findHeir(o, ref) !== undefined;
  return full.some(isLive);
}
