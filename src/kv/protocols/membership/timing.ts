/** The timing parameters of the reliable membership service. */
import type { TimingParameter } from '../protocol.ts';

export const MEMBERSHIP_TIMING = {
  heartbeatUs: { us: 50_000, about: 'interval between heartbeats' },
  leaseUs: { us: 400_000, about: 'duration of a lease, counted from its request' },
  suspectUs: { us: 500_000, about: 'time without a heartbeat after which a node is suspected' },
  stepUs: { us: 100_000, about: 'time each acceptor waits for a lower id to propose a view first' },
  stableUs: {
    us: 1_000_000,
    about: 'time a removed node must stay connected before it is readmitted',
  },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type MembershipTiming = Readonly<Record<keyof typeof MEMBERSHIP_TIMING, number>>;
