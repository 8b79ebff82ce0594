/** Determines the view that a node would propose, given what it currently knows. */
import type { View } from '../membership.ts';
import { type ChooseInput, chooseView } from './choose-view.ts';
import { type MembershipStep, bug } from './state.ts';

/** Returns undefined if the current view is adequate or cannot be improved. */
export function wantedView(step: MembershipStep): View | undefined {
  return chooseView(outlook(step));
}

/** Collects the inputs for `chooseView`. */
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
