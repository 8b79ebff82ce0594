/** The timing parameters of Hermes, including those of the membership service. */
import { MEMBERSHIP_TIMING } from '../membership/timing.ts';
import type { TimingParameter } from '../protocol.ts';

export const HERMES_TIMING = {
  retransmitUs: {
    us: 100_000,
    about: 'initial INV retransmission timeout; grows by 1.5× per attempt, up to 8×',
  },
  replayUs: {
    us: 150_000,
    about: 'time a request waits on an Invalid key before the key is replayed',
  },
  ...MEMBERSHIP_TIMING,
  roundTripUs: {
    us: 1_000,
    about: 'initial estimate of the round-trip time, which is the base of the backoff',
  },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export type HermesTiming = Readonly<Record<keyof typeof HERMES_TIMING, number>>;
