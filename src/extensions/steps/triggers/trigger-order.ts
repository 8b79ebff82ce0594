/** Decides which triggers are set next. It is pure. */
import type { Budget } from '../budget.ts';
import type { Candidate } from './shape-census.ts';

/** A pool of 20 connections that loses one at each reset is exhausted before this many. */
export const REPETITIONS = 21;

export interface Pass {
  readonly activity: string;
  /** Whether the same resets are repeated on one instance of each service. */
  readonly repeats: boolean;
  includes(candidate: Candidate): boolean;
  hasTime(budget: Pick<Budget, 'hasTime' | 'hasEssentialTime'>): boolean;
}

const FIRST_RESETS = { activity: 'resetting each request', repeats: false, includes: needsReset };
const FURTHER_RESETS = { activity: 'repeating the resets', repeats: true };

/** A connection is most often leaked at the boundary of a transaction, so those resets get a share of any budget. */
export const RESET_PASSES: readonly Pass[] = [
  { ...FIRST_RESETS, hasTime: (budget) => budget.hasTime(1 / 3) },
  {
    ...FURTHER_RESETS,
    includes: (each) => isRepeatable(each) && ['begin', 'commit'].includes(each.shape.kind),
    hasTime: (budget) => budget.hasTime(2 / 3),
  },
  { ...FIRST_RESETS, hasTime: (budget) => budget.hasTime() },
  { ...FURTHER_RESETS, includes: isRepeatable, hasTime: (budget) => budget.hasTime() },
  {
    ...FIRST_RESETS,
    includes: (each) => needsReset(each) && each.shape.kind !== 'read',
    hasTime: (budget) => budget.hasEssentialTime(),
  },
];

/** A kill would repair what the resets have damaged, so it either precedes them or waits until they have been checked. */
export const KILL_PASS: Pass = {
  activity: 'crashing between two writes',
  repeats: false,
  includes: ({ trigger, crashed }) => trigger.kind === 'kill' && crashed === 0,
  hasTime: (budget) => budget.hasEssentialTime(),
};

export function isRepeatable({ trigger }: Pick<Candidate, 'trigger'>): boolean {
  return trigger.kind === 'reset' && trigger.side === 'request';
}

function needsReset({ trigger, crashed }: Candidate): boolean {
  return trigger.kind === 'reset' && crashed === 0;
}
