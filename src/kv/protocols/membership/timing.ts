/** The timing parameters and the options of the reliable membership service. */
import type { Config } from '../machine.ts';
import type { ProtocolOption, TimingParameter } from '../protocol.ts';

export const MEMBERSHIP_TIMING = {
  heartbeatUs: { us: 50_000, about: 'interval between heartbeats' },
  leaseUs: { us: 400_000, about: 'duration of a lease, counted from its request' },
  suspectUs: { us: 500_000, about: 'time without a heartbeat after which a node is suspected' },
  stepUs: { us: 100_000, about: 'time each acceptor waits for a lower id to propose a view first' },
  stableUs: {
    us: 1_000_000,
    about: 'time after which a link without disturbances is steady',
  },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type MembershipTiming = Readonly<Record<keyof typeof MEMBERSHIP_TIMING, number>>;

export const MEMBERSHIP_OPTIONS = {
  readmitMs: {
    default: 1000,
    others: [50],
    about:
      'time a removed node must stay connected before it is readmitted, unless it was stopped gracefully',
  },
} as const satisfies Readonly<Record<string, ProtocolOption>>;

/** Returns the option `readmitMs` in µs, scaled as the timing is. */
export function getReadmitUs({ options, timing }: Config<MembershipTiming>): number {
  const ms = Number(options['readmitMs'] ?? MEMBERSHIP_OPTIONS.readmitMs.default);
  return Math.round((1000 * ms * timing.stableUs) / MEMBERSHIP_TIMING.stableUs.us);
}
