/** The rule that a run, or a batch as a whole, must have enough updates to test anything. */
import { plural } from '../../base/format.ts';
import type { Requirement } from './requirement.ts';

/** Fewer updates than this rarely expose a bug. */
export const MIN_UPDATES = 20;

export function checkUpdateCount(succeeded: number): Requirement | undefined {
  if (succeeded >= MIN_UPDATES) return undefined;
  return {
    name: 'a chance to fail',
    level: 'requested',
    reason: 'nothing-to-check',
    problem: `only ${plural(succeeded, 'update')} succeeded, but a pass needs ${MIN_UPDATES}`,
    remedy: 'raise --ops or --time-limit',
  };
}
