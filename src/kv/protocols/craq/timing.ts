/** The timing parameters of CRAQ, including those of the membership service. */
import { MEMBERSHIP_TIMING } from '../membership/timing.ts';
import type { TimingParameter } from '../protocol.ts';

export const CRAQ_TIMING = {
  retransmitUs: { us: 100_000, about: 'time before an unacknowledged message is retransmitted' },
  ...MEMBERSHIP_TIMING,
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type CraqTiming = Readonly<Record<keyof typeof CRAQ_TIMING, number>>;
