/**
 * Ballots totally order proposals (Lamport, "Paxos Made Simple", §2.2).
 *
 * The incarnation prevents a restarted proposer, which has forgotten its rounds, from using one ballot for two values
 * (bug M39).
 */
import { UINT, struct } from '../../codec/codecs.ts';
import type { NodeId } from '../../../base/operation.ts';

export interface Ballot {
  readonly round: number;
  readonly id: NodeId;
  readonly inc: number;
}

/** A ballot lower than any that is ever proposed. */
export const NO_BALLOT: Ballot = { round: 0, id: 0, inc: 0 };

/** Returns a negative number if `a` is lower than `b`, zero if they are equal, and a positive number otherwise. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || a.id - b.id || a.inc - b.inc;
}

/** Formats a ballot as its round, proposer and incarnation, for example `3.n2.1`. */
export function printBallot(b: Ballot): string {
  return `${b.round}.n${b.id + 1}.${b.inc}`;
}

export const BALLOT = struct<Ballot>({ round: UINT, id: UINT, inc: UINT });
