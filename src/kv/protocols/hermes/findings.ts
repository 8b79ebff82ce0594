/**
 * A bug in the published Hermes protocol and the rule that fixes it in this implementation
 * (docs/store/findings.md). Each finding corresponds to one or two injectable bugs; enabling all of them yields the
 * published protocol.
 */
import type { HermesBug } from './bugs.ts';

export interface Finding {
  /** The finding's identifier, from `F1` to `F7`, as in docs/store/findings.md. */
  readonly id: string;
  /** The injectable bugs that restore the rule as it was published. */
  readonly bugs: readonly HermesBug[];
  /** The number of the rule that fixes the bug, such as `R-2.6`. */
  readonly rule: string;
  /** The named trace that demonstrates the finding. */
  readonly trace: string;
}

export const FINDINGS: readonly Finding[] = [
  { id: 'F1', bugs: ['published-rmw'], rule: 'R-2.6', trace: 'G3' },
  // The two bugs of finding F2 each break half of one rule: an abort is definite, and only the coordinator decides it.
  { id: 'F2', bugs: ['abort-at-once', 'ack-own-replay'], rule: 'R-3.4, R-3.5', trace: 'G5' },
  { id: 'F3', bugs: ['complete-on-higher-val'], rule: 'R-2.5', trace: 'G8' },
  { id: 'F4', bugs: ['o3-validates-rmw'], rule: 'R-8.3', trace: 'F4' },
  { id: 'F5', bugs: ['no-generation'], rule: 'R-1.2', trace: 'F5' },
  { id: 'F6', bugs: ['keep-rmw-acks'], rule: 'R-3.6, R-5.3', trace: 'G4' },
  { id: 'F7', bugs: ['keep-entries'], rule: 'R-5.2, R-7.2', trace: 'F7' },
];

/** The bugs that `--rules published` injects to obtain the published protocol. */
export const PUBLISHED: readonly HermesBug[] = FINDINGS.flatMap(({ bugs }) => bugs);
