/** Converts the result of a hunt that any release has stored to today's type, as `runner/run/results/migrate.ts` does for runs. */
import type { Coverage, HuntResult } from './hunt-result.ts';
import { UNFINISHED } from './hunt-verdict.ts';

export interface StoredHunt extends Omit<HuntResult, 'coverage'> {
  readonly coverage: Omit<Coverage, 'exposures' | 'races'>;
}

export function migrateHunt(hunt: StoredHunt): HuntResult {
  const isPremature = hunt.valid === true && !hunt.finished;
  return {
    ...hunt,
    ...(isPremature && { valid: 'unknown', why: UNFINISHED }),
    coverage: { exposures: 0, races: 0, ...hunt.coverage },
  };
}
