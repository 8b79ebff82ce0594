/** The numbers by which proposers outrank each other (PX-1). */
import type { NodeId } from '../../../base/operation.ts';

/** Ballots of two nodes are never the same: they are counted in steps of 64, the most nodes that there can be. */
const STEP = 64;

export function ballotAfter(ballot: number, self: NodeId): number {
  return (Math.floor(ballot / STEP) + 1) * STEP + self;
}

/** `2.n1`: the second round, of n1. */
export function printBallot(ballot: number): string {
  return ballot === 0 ? '0' : `${Math.floor(ballot / STEP)}.n${(ballot % STEP) + 1}`;
}
