/** Explains why two correct checkers can disagree about a history. */
import type { Anomaly, Verdict } from '../../src/checkers/verdict.ts';
import type { PeerResult } from './peers.ts';

export interface Reason {
  /**
   * `undecided` means that one checker gave up. `open` means that the disagreement is unexplained and needs
   * investigation.
   */
  readonly kind: 'known' | 'undecided' | 'open';
  readonly why: string;
}

/** The anomaly types that hermes finds in transactions and Elle does not look for. */
const HERMES_ONLY_ANOMALIES: Readonly<Record<string, string>> = {
  'garbage-read': 'Elle does not check that a value read from a register was ever written.',
  'no-serial-order':
    'Elle only looks for cycles; hermes showed by exhaustive search that these transactions have no serial order.',
};

export function explainDisagreement(verdict: Verdict, result: PeerResult): Reason {
  if (result.valid === 'failed')
    return { kind: 'undecided', why: 'the other checker rejected the history or crashed' };
  if (result.valid === 'unknown')
    return { kind: 'undecided', why: 'the other checker reached no verdict' };
  if (verdict.valid === 'unknown')
    return verdict.reason === 'nothing-to-check'
      ? { kind: 'known', why: 'nothing was observed, which hermes does not count as a pass' }
      : { kind: 'undecided', why: 'hermes reached no verdict' };
  if (verdict.valid === false) {
    const reasons = verdict.anomalies.map(explainAnomalyType);
    const [first] = reasons;
    if (first !== undefined && reasons.every((why) => why !== undefined))
      return { kind: 'known', why: first };
  }
  return { kind: 'open', why: 'unexplained: one of the two checkers is wrong' };
}

function explainAnomalyType({ type }: Anomaly): string | undefined {
  return HERMES_ONLY_ANOMALIES[type];
}
