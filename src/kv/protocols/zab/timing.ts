/** The durations of ZAB. */
import type { Duration } from '../protocol.ts';

export const ZAB_TIMING = {
  heartbeatUs: {
    us: 50_000,
    about: 'between two signs of life, and between two looks for a leader',
  },
  electionUs: { us: 500_000, about: 'silence after which a node looks for another leader' },
  retransmitUs: { us: 100_000, about: 'until the leader is asked again' },
} as const satisfies Readonly<Record<string, Duration>>;

export type ZabTiming = Readonly<Record<keyof typeof ZAB_TIMING, number>>;
