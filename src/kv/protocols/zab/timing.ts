/** The timing parameters of ZAB. */
import type { TimingParameter } from '../protocol.ts';

export const ZAB_TIMING = {
  heartbeatUs: {
    us: 50_000,
    about: 'interval between heartbeats, and between election notifications',
  },
  electionUs: {
    us: 500_000,
    about: 'time without contact after which a node starts a new election',
  },
  retransmitUs: { us: 100_000, about: 'time before a request to the leader is retransmitted' },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type ZabTiming = Readonly<Record<keyof typeof ZAB_TIMING, number>>;
