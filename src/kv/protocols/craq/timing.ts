/** The durations of CRAQ: its own, and those of the membership. */
import { MEMBERSHIP_TIMING } from '../membership/timing.ts';
import type { Duration } from '../protocol.ts';

export const CRAQ_TIMING = {
  retransmitUs: { us: 100_000, about: 'until what is not answered is sent again' },
  ...MEMBERSHIP_TIMING,
} as const satisfies Readonly<Record<string, Duration>>;

export type CraqTiming = Readonly<Record<keyof typeof CRAQ_TIMING, number>>;
