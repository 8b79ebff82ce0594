/** The invariants on the state of the membership service. Those on views and leases belong to the data path's ghost state. */
import { canonicalText } from '../../codec/canonical.ts';
import type { MembershipInvariants, View } from '../membership.ts';
import { type Ballot, printBallot } from '../paxos/ballot.ts';
import type { MembershipState } from './state.ts';

export const MEMBERSHIP_INVARIANTS: MembershipInvariants<MembershipState> = {
  checks: { M8: checkOneViewPerBallot },
  messages: ['ACCEPT', 'HOLD', 'ACCEPTED'],
};

export const M8_EXPLANATION =
  'one ballot proposes two different memberships, so the replicas may later disagree about which was chosen';

/** Checks `OneValuePerBallot` from Lamport's specification of Paxos. */
function checkOneViewPerBallot(nodes: readonly MembershipState[]): string | undefined {
  const views = new Map<string, View>();
  for (const [ballot, view] of nodes.flatMap(listProposedViews)) {
    const name = `ballot ${printBallot(ballot)} of epoch ${view.epoch}`;
    const other = views.get(name) ?? view;
    if (other !== view && canonicalText(other) !== canonicalText(view))
      return `two views for ${name}`;
    views.set(name, view);
  }
  return undefined;
}

function listProposedViews({ proposal, waiting, acceptor }: MembershipState): [Ballot, View][] {
  const views: [Ballot, View][] = [];
  if (proposal?.phase === 'accept') views.push([proposal.ballot, proposal.value as View]);
  if (waiting !== null) views.push([waiting.ballot, waiting.view]);
  if (acceptor?.accepted) views.push([acceptor.accepted.ballot, acceptor.accepted.value]);
  return views;
}
