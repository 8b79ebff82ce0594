/** Plans what is particular to a test file: its load and its faults. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Schedule } from '../../nemesis/fault.ts';
import { openingMs, planTestFaults } from './test-faults.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import { planNemesis } from '../../runner/plan/plan-nemesis.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';

/** Actions may queue work for slow workers, so the load is moderate. A run without faults is short, and so gets more. */
export const TEST_OPS_PER_SECOND = 30;
export const FAULTLESS_TEST_OPS_PER_SECOND = 100;

/**
 * The check of a test's recovery must know which of several actions succeed on a fresh key. However, a workload chooses
 * its own keys, and the assertions on a permanent key may describe the whole system.
 */
export function needsSoloCalls({ opsPerKey }: PlanRequest, { test }: PlanContext): boolean {
  const { actions = {}, generator } = test?.value ?? {};
  return Object.keys(actions).length > 1 && typeof generator !== 'object' && opsPerKey !== 0;
}

/** Returns how long a test's clients race before the faults that the flags or the system choose. */
export function planOpeningS(request: PlanRequest, { test, nemeses }: PlanContext): number {
  // A user's nemesis times its own faults, and an adaptive schedule may have one that spans the whole run.
  if (test === undefined || nemeses.size > 0 || request.adaptive === true) return 0;
  return openingMs(measureLoadMs(request)) / 1000;
}

function measureLoadMs({ timeLimitS, ops, rate }: PlanRequest): number | undefined {
  const seconds = timeLimitS ?? (ops && ops / (Number(rate) || TEST_OPS_PER_SECOND));
  return seconds && seconds * 1000;
}

/** Returns undefined if the flags or the system choose the faults instead of the test. */
export function planTestNemesis(
  request: PlanRequest,
  context: PlanContext,
  nodes: readonly NodeName[],
  random: Random,
): { readonly words: readonly string[]; readonly schedule: Schedule } | undefined {
  const { test, services, capabilities } = context;
  if (test === undefined || request.nemesis !== undefined || request.upgradeTo !== undefined)
    return undefined;
  const { failoverS, nemesisIntervalS } = request;
  const schedule = planTestFaults(test.value, {
    services,
    nodes,
    capabilities,
    failoverMs: failoverS && failoverS * 1000,
    durationMs: measureLoadMs(request),
    intervalMs: nemesisIntervalS && nemesisIntervalS * 1000,
    random: random.split('test faults'),
    draw: (word, source) =>
      planNemesis({ failoverS, nemesis: [word] }, [], context, nodes, 1, source).schedule.faults,
  });
  if (schedule === undefined) return undefined;
  const kinds = [...new Set(schedule.faults.map(({ kind }) => kind))];
  return { schedule, words: kinds.length === 0 ? ['none'] : kinds };
}
