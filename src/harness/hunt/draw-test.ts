/** Draws the runs of a hunt with a test file. The test chooses its faults itself, so only the load and the timing vary. */
import { given } from '../../base/given.ts';
import type { Random } from '../../base/random.ts';
import type { PlanRequest } from '../plan/plan-request.ts';

/** Leases and timeouts range from a second to half a minute, and short ones are cheaper to outlast. */
const FAILOVERS_S = [2, 2, 2, 4, 4, 8, 24];
const FAULTS_PER_RUN = 5;
const MIN_RUN_S = 20;

export function drawTestRequest(source: Random, fixed: PlanRequest): PlanRequest {
  const failoverS = fixed.failoverS ?? source.pick(FAILOVERS_S);
  const hasLimit = (fixed.timeLimitS ?? fixed.ops) !== undefined;
  return given({
    keys: source.pick([1, 2, 8, 8]),
    opsPerKey: source.pick([4, 10, 10, 30]),
    concurrency: source.pick(['4', '8', '16']),
    rate: source.pick(['15', '30', '60']),
    failoverS,
    timeLimitS: hasLimit ? undefined : Math.max(MIN_RUN_S, Math.ceil(FAULTS_PER_RUN * failoverS)),
    ...given(fixed),
  });
}
