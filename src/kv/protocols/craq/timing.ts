/** The timing parameters of CRAQ, including those of the membership service. */
import { MEMBERSHIP_TIMING } from '../membership/timing.ts';
import type { Duration } from '../protocol.ts';

export const CRAQ_TIMING = {
  retransmitUs: { us: 100_000, about: 'time before an unacknowledged message is retransmitted' },
  ...MEMBERSHIP_TIMING,
} as const satisfies Readonly<Record<string, Duration>>;

export type CraqTiming = Readonly<Record<keyof typeof CRAQ_TIMING, number>>;
