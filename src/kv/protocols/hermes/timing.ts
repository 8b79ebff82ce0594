/** The durations of Hermes: those of its data path, and those of the membership. */
import { MEMBERSHIP_TIMING } from '../membership/timing.ts';
import type { Duration } from '../protocol.ts';

export const HERMES_TIMING = {
  retransmitUs: {
    us: 100_000,
    about: 'first wait before an INV is sent again; ×1.5 each time, up to 8×',
  },
  replayUs: {
    us: 150_000,
    about: 'how long a request waits on an Invalid key before it is replayed',
  },
  ...MEMBERSHIP_TIMING,
  roundTripUs: {
    us: 1_000,
    about: "a message's way there and back, first guess: the base of back-off",
  },
} as const satisfies Readonly<Record<string, Duration>>;

export type HermesTiming = Readonly<Record<keyof typeof HERMES_TIMING, number>>;
