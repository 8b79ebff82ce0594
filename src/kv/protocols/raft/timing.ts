/** The timing parameters of Raft. */
import type { TimingParameter } from '../protocol.ts';

export const RAFT_TIMING = {
  heartbeatUs: { us: 50_000, about: 'interval between heartbeats from the leader' },
  electionUs: {
    us: 500_000,
    about: 'election timeout; randomized up to twice this value',
  },
  leaseUs: {
    us: 400_000,
    about:
      'time after a majority acknowledgement during which the leader serves reads locally (lease mode)',
  },
  retransmitUs: { us: 100_000, about: 'time before a request to the leader is retransmitted' },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type RaftTiming = Readonly<Record<keyof typeof RAFT_TIMING, number>>;
