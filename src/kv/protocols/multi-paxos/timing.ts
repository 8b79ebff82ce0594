/** The durations of Multi-Paxos. */
import type { Duration } from '../protocol.ts';

export const PAXOS_TIMING = {
  heartbeatUs: { us: 50_000, about: 'between two signs of life of a leader' },
  electionUs: {
    us: 500_000,
    about: 'silence of a leader after which others want to lead; by chance up to twice as long',
  },
  retransmitUs: { us: 100_000, about: 'until what was not answered is asked again' },
} as const satisfies Readonly<Record<string, Duration>>;

export type PaxosTiming = Readonly<Record<keyof typeof PAXOS_TIMING, number>>;
