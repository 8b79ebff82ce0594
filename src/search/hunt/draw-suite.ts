/** Draws the runs of a hunt with a suite on its own. The seed of a run selects the template, the commands and the ending. */
import { given } from '../../base/given.ts';
import type { Random } from '../../base/random.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';

/** Short faults are many, and long ones outlast timeouts. */
const FAILOVERS_S = [1, 1, 1, 3, 3, 8];
const FAULTS_PER_RUN = 5;

const FIRST_RUNS = { concurrency: '8', failoverS: 2, timeLimitS: 40 };

/** Returns a run for each default kind of fault, because the outage of one kind can hide the effect of another. */
export function listFirstSuiteRequests(
  fixed: PlanRequest,
  kinds: readonly string[],
): PlanRequest[] {
  if (fixed.nemesis !== undefined) return [];
  return kinds.toSorted().map((kind) => ({ ...FIRST_RUNS, nemesis: [kind], ...given(fixed) }));
}

/** `kinds` are the default kinds of faults. Half of the runs concentrate on one of them. */
export function drawSuiteRequest(
  source: Random,
  fixed: PlanRequest,
  kinds: readonly string[],
): PlanRequest {
  const failoverS = fixed.failoverS ?? source.pick(FAILOVERS_S);
  return given({
    concurrency: source.pick(['2', '4', '8', '8']),
    failoverS,
    timeLimitS: Math.max(source.pick([20, 30, 60]), Math.ceil(FAULTS_PER_RUN * failoverS)),
    nemesis: kinds.length > 0 && source.chance(1, 2) ? [source.pick(kinds)] : undefined,
    ...given(fixed),
  });
}
