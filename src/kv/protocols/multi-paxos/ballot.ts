/** Ballot numbers, which totally order proposals (PX-1). */
import type { NodeId } from '../../../base/operation.ts';

/**
 * The ballot increment per round. It is the maximum number of nodes, so adding the node id makes each ballot unique.
 */
const BALLOTS_PER_ROUND = 64;

export function nextBallot(ballot: number, self: NodeId): number {
  return (Math.floor(ballot / BALLOTS_PER_ROUND) + 1) * BALLOTS_PER_ROUND + self;
}

export function getBallotOwner(ballot: number): NodeId {
  return ballot % BALLOTS_PER_ROUND;
}

/** Formats a ballot, for example `2.n1` for round 2 of n1. */
export function printBallot(ballot: number): string {
  return ballot === 0
    ? '0'
    : `${Math.floor(ballot / BALLOTS_PER_ROUND)}.n${getBallotOwner(ballot) + 1}`;
}

/** A pre-vote is a request for a ballot that no node uses, and the rejection of that ballot grants it. */
export const PRE_VOTE = 0;
