/** Converts the result of a hunt that any release has stored to today's type, as `runner/run/migrate.ts` does for runs. */
import type { Coverage, HuntResult } from './hunt-result.ts';

export interface StoredHunt extends Omit<HuntResult, 'coverage'> {
  readonly coverage: Omit<Coverage, 'exposures' | 'races'>;
}

export function migrateHunt(hunt: StoredHunt): HuntResult {
  return { ...hunt, coverage: { exposures: 0, races: 0, ...hunt.coverage } };
}
