/** Ballot numbers, which totally order proposals (PX-1). */
import type { NodeId } from '../../../base/operation.ts';

/** Ballots are unique to a node because rounds are spaced by 64, the maximum number of nodes. */
const STEP = 64;

export function nextBallot(ballot: number, self: NodeId): number {
  return (Math.floor(ballot / STEP) + 1) * STEP + self;
}

/** Formats a ballot, for example `2.n1` for round 2 of n1. */
export function printBallot(ballot: number): string {
  return ballot === 0 ? '0' : `${Math.floor(ballot / STEP)}.n${(ballot % STEP) + 1}`;
}
