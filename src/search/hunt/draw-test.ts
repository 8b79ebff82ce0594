/** Draws the runs of a hunt with a test file. The test chooses its faults itself, so only the load and the timing vary. */
import { given } from '../../base/given.ts';
import type { Random } from '../../base/random.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';

/** What a hunt with a test file may vary. */
export interface TestSpace {
  readonly hasFaults: boolean;
  /** Whether the application's steps can be disturbed. */
  readonly hasSteps?: boolean;
  /** The duration of the whole hunt. */
  readonly budgetMs?: number;
}

/** A test's run starts its own system and waits for it to settle, so a hunt has time for few of them. */
export const MIN_TEST_RUNS = 3;

/** Leases and timeouts range from a second to half a minute, and short ones are cheaper to outlast. */
const FAILOVERS_S = [2, 2, 2, 4, 4, 8, 24];
const FAULTS_PER_RUN = 5;
const MIN_RUN_S = 20;
const FAULTLESS_RUN_S = 4;
const MAX_SHARE_OF_HUNT = 0.2;
const STEPS_SHARE_OF_HUNT = 0.4;

/** The schedules of an application's steps run first, until none is left or they have had their share of the hunt. */
export function listFirstTestRequests(
  fixed: PlanRequest,
  { hasSteps, budgetMs }: TestSpace,
): PlanRequest[] {
  if (hasSteps !== true || fixed.nemesis !== undefined) return [];
  const timeLimitS = budgetMs && Math.ceil((STEPS_SHARE_OF_HUNT * budgetMs) / 1000);
  return [given({ ...fixed, nemesis: ['steps'], timeLimitS })];
}

export function drawTestRequest(
  source: Random,
  fixed: PlanRequest,
  { hasFaults, budgetMs = Infinity }: TestSpace,
): PlanRequest {
  const lengthS = (failoverS: number): number =>
    Math.max(MIN_RUN_S, Math.ceil(FAULTS_PER_RUN * failoverS));
  const maxS = Math.max(MIN_RUN_S, (MAX_SHARE_OF_HUNT * budgetMs) / 1000);
  const failoverS =
    fixed.failoverS ?? source.pick(FAILOVERS_S.filter((each) => lengthS(each) <= maxS));
  const timing = hasFaults
    ? { failoverS, timeLimitS: lengthS(failoverS) }
    : { timeLimitS: FAULTLESS_RUN_S };
  return given({
    keys: source.pick([1, 2, 8, 8]),
    opsPerKey: source.pick([4, 10, 10, 30]),
    concurrency: source.pick(['4', '8', '16']),
    rate: source.pick(hasFaults ? ['15', '30', '60'] : ['60', '100', '200']),
    ...timing,
    skipsOpening: true,
    ...(fixed.ops !== undefined && { timeLimitS: undefined }),
    ...given(fixed),
  });
}
