/** Plans the faults of a run, from its test file or its flags, and whether the load waits for them. */
import type { NodeName } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { Schedule } from '../../nemesis/fault.ts';
import { ASSUMED_TIMEOUT_MS } from '../../nemesis/fault-schedule.ts';
import { separateFaults } from '../../nemesis/upgrade-schedule.ts';
import { applyExclusions } from '../../cluster/roles/suite-roles.ts';
import type { InjectableBug } from './subject.ts';
import type { Plan } from './plan.ts';
import type { PlanContext } from './plan-context.ts';
import { planFailover, planNemesis } from './plan-nemesis.ts';
import type { PlanRequest } from './plan-request.ts';
import { planOpeningS, planTestNemesis } from '../../extensions/test-file/plan-test.ts';

export interface PlannedFaults extends Schedule {
  /** The requested faults, in the syntax of `--nemesis`. */
  readonly words: readonly string[];
  /** Whether the load ends with the last fault, instead of after a number of operations or seconds. */
  readonly untilHealed: boolean;
}

export function planFaults(
  request: PlanRequest,
  bugs: readonly InjectableBug[],
  context: PlanContext,
  nodes: readonly NodeName[],
  clients: number,
  seed: number,
): PlannedFaults {
  const own = planTestNemesis(request, context, nodes, random(seed));
  const openingS = own === undefined ? planOpeningS(request, context) : 0;
  const remainder = { ...request, timeLimitS: request.timeLimitS && request.timeLimitS - openingS };
  const { words, schedule } =
    own ?? planNemesis(remainder, bugs, context, nodes, clients, random(seed));
  const delayed = schedule.faults.map((fault) => ({
    ...fault,
    atNs: fault.atNs + Math.round(openingS * 1e9),
  }));
  const drawn = applyExclusions(delayed, context.services?.exclusions);
  const hasPods = context.services?.kubernetes !== undefined;
  const hasLimit = request.timeLimitS !== undefined || request.ops !== undefined;
  const untilHealed = (hasPods || context.test !== undefined) && drawn.length > 0 && !hasLimit;
  const isTimed = context.nemeses.size > 0 || drawn.some(({ sequence }) => sequence !== undefined);
  // Kubernetes decides when a pod returns, so without a limit each fault waits for the previous one.
  const faults = untilHealed && hasPods && !isTimed ? separateFaults(drawn) : drawn;
  return { words, faults, skipped: schedule.skipped, untilHealed };
}

/** Plans how long a fault should last on a real third-party system. A test file that lists its faults times them itself. */
export function planOutlast(request: PlanRequest, context: PlanContext): Pick<Plan, 'outlastMs'> {
  const { subject, test, runtime } = context;
  if (subject.target.faults !== undefined || test?.value.faults !== undefined || runtime === 'sim')
    return {};
  return { outlastMs: planFailover(request, context) ?? ASSUMED_TIMEOUT_MS };
}
