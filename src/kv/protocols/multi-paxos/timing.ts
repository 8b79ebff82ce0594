/** The timing parameters of Multi-Paxos. */
import type { TimingParameter } from '../protocol.ts';

export const PAXOS_TIMING = {
  heartbeatUs: { us: 50_000, about: 'interval between heartbeats from the leader' },
  electionUs: {
    us: 500_000,
    about: 'election timeout; randomized up to twice this value',
  },
  retransmitUs: { us: 100_000, about: 'time before an unacknowledged request is retransmitted' },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type PaxosTiming = Readonly<Record<keyof typeof PAXOS_TIMING, number>>;
