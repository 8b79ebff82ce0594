/** What a node would propose at this moment, from what it knows. */
import type { View } from '../membership.ts';
import { type ChooseInput, chooseView } from './choose-view.ts';
import { type MembershipStep, bug } from './state.ts';

/** Undefined: it is content, or nothing better is possible. */
export function wantedView(step: MembershipStep): View | undefined {
  return chooseView(outlook(step));
}

/** What the choice of a view is made from. */
export function outlook({ s, nowUs }: MembershipStep): ChooseInput {
  const { heartbeatUs, suspectUs, stableUs, stepUs } = s.config.timing;
  return {
    self: s.self.id,
    chosen: s.chosen,
    acceptors: s.acceptors,
    quorum: s.quorum,
    detector: s.detector,
    nowUs,
    suspectUs,
    newbornUs: stepUs,
    freshUs: 2 * heartbeatUs,
    stableUs,
    promoteEarly: bug(s, 'promote-early'),
  };
}
