/** Plans what is particular to a test file: its load and its faults. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Schedule } from '../nemesis/fault.ts';
import { planTestFaults } from '../test-file/test-faults.ts';
import type { PlanContext } from './plan-context.ts';
import { planNemesis } from './plan-nemesis.ts';
import type { PlanRequest } from './plan-request.ts';

/** Actions may queue work for slow workers, so the load is moderate. A run without faults is short, and so gets more. */
export const TEST_OPS_PER_SECOND = 30;
export const FAULTLESS_TEST_OPS_PER_SECOND = 100;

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
  const { timeLimitS, ops, rate, failoverS, nemesisIntervalS } = request;
  const seconds = timeLimitS ?? (ops && ops / (Number(rate) || TEST_OPS_PER_SECOND));
  const schedule = planTestFaults(test.value, {
    services,
    nodes,
    capabilities,
    failoverMs: failoverS && failoverS * 1000,
    durationMs: seconds && seconds * 1000,
    intervalMs: nemesisIntervalS && nemesisIntervalS * 1000,
    random: random.split('test faults'),
    draw: (word, source) =>
      planNemesis({ failoverS, nemesis: [word] }, [], context, nodes, 1, source).schedule.faults,
  });
  if (schedule === undefined) return undefined;
  const kinds = [...new Set(schedule.faults.map(({ kind }) => kind))];
  return { schedule, words: kinds.length === 0 ? ['none'] : kinds };
}
