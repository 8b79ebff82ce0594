/** The durations of the reliable membership, for every protocol that uses it. */
import type { Duration } from '../protocol.ts';

export const MEMBERSHIP_TIMING = {
  heartbeatUs: { us: 50_000, about: 'between two heartbeats' },
  leaseUs: { us: 400_000, about: 'how long a lease counts from the request for it' },
  suspectUs: { us: 500_000, about: 'silence after which a node is suspected' },
  stepUs: { us: 100_000, about: 'how long each node lets those before it propose a view first' },
  stableUs: { us: 1_000_000, about: 'how long a removed node must be heard to be let in again' },
} as const satisfies Readonly<Record<string, Duration>>;

export type MembershipTiming = Readonly<Record<keyof typeof MEMBERSHIP_TIMING, number>>;
