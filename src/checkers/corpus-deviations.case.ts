/** Lists the public histories, by path suffix, on which our verdict differs from the published one, and the reasons. */
import type { Verdict } from './verdict.ts';

export interface Deviation {
  readonly file: string;
  readonly valid: Verdict['valid'];
  readonly why: string;
}

/** The public files that are rejected under every checker because they are not well-formed Jepsen histories. */
export const REJECTED: readonly Omit<Deviation, 'valid'>[] = [
  {
    file: 'elle-cli/custom-comments.edn',
    why: 'The file was written for a checker that folds over events: process 0 invokes two writes while its read is still open. A process has one open operation at a time, so pairing the completions would be a guess that could make the verdict wrong either way. Knossos rejects it too.',
  },
];

export const DEVIATIONS: readonly Deviation[] = [
  {
    file: 'porcupine-etcd/etcd_095.edn',
    valid: 'unknown',
    why: 'The history is empty, so no violation could have been detected. Porcupine and Knossos report it as valid.',
  },
  ...['9', '10'].map((n): Deviation => ({
    file: `knossos/cas-register-good-mongodb-v0-ack-rollback-${n}.edn`,
    valid: 'unknown',
    why: 'Every operation failed or is indeterminate, so nothing was observed. Knossos reports it as valid.',
  })),
];
