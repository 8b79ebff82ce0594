/** The durations of Raft. */
import type { Duration } from '../protocol.ts';

export const RAFT_TIMING = {
  heartbeatUs: { us: 50_000, about: 'between two signs of life of a leader' },
  electionUs: {
    us: 500_000,
    about:
      'silence of a leader after which others stand for election; by chance up to twice as long',
  },
  leaseUs: {
    us: 400_000,
    about: 'how long a leader that a majority answered may answer reads alone (mode lease)',
  },
  retransmitUs: { us: 100_000, about: 'until the leader is asked again' },
} as const satisfies Readonly<Record<string, Duration>>;

export type RaftTiming = Readonly<Record<keyof typeof RAFT_TIMING, number>>;
