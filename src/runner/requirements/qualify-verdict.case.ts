import type { Verdict } from '../../checkers/verdict.ts';
import { decideRunVerdict } from '../run/verdict/run-verdict.ts';
import type { Requirement } from './requirement.ts';

const QUIET = { crashes: [], faults: [], notRecovered: [], notServed: [], interrupted: false };

/** Returns the verdict on a run in which nothing went wrong, except that it did not meet some requirements. */
export function qualifyVerdict(checked: Verdict, unmet: readonly Requirement[]): Verdict {
  return decideRunVerdict(checked, QUIET, { allowMissingFaults: true, unmet });
}
