/** Plans what is particular to a test file: its load and its faults. */
import type { DrawnFaults, FaultPlanning, PlanHooks } from '../../runner/plan/plan-context.ts';
import { planNemesis } from '../../runner/plan/plan-nemesis.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { requireDuration } from './define-test.ts';
import { openingMs, planTestFaults } from './test-faults.ts';
import type { Test } from './test.ts';

/** Actions may queue work for slow workers, so the load is moderate. A run without faults is short, and so gets more. */
const OPS_PER_SECOND = 30;
const FAULTLESS_OPS_PER_SECOND = 100;
const DEFAULT_TIMEOUT = '5s';

export function planTest(test: Test): PlanHooks {
  return {
    withDefaults: (request) => ({
      ...request,
      races: request.races ?? true,
      skipInitialCheck: true,
    }),
    planFaults: (request, planning) =>
      planOwnFaults(test, request, planning) ?? delayUsualFaults(request, planning),
    opsPerSecond: (hasFaults) => (hasFaults ? OPS_PER_SECOND : FAULTLESS_OPS_PER_SECOND),
    fillsTimeLimit: true,
    endsWithFaults: true,
    amendPlan: (plan) => amendPlan(test, plan),
  };
}

function amendPlan(test: Test, { outlastMs, ...plan }: Plan): Plan {
  const { writeMs: _, ...final } = plan.final;
  const timeoutMs = requireDuration(test.timeout ?? DEFAULT_TIMEOUT, 'timeout');
  return {
    ...plan,
    workload: { ...plan.workload, isTest: true },
    clients: {
      ...plan.clients,
      timeoutMs: Math.round(timeoutMs * plan.timing.scale),
      colliding: true,
      ...(needsSoloCalls(test, plan) && { soloCalls: true }),
    },
    // A test that lists its faults times them itself.
    ...(test.faults === undefined && outlastMs !== undefined && { outlastMs }),
    final,
  };
}

/**
 * The check of a test's recovery must know which of several actions succeed on a fresh key. However, a workload chooses
 * its own keys, and the assertions on a permanent key may describe the whole system.
 */
function needsSoloCalls({ actions, generator }: Test, { faults, workload }: Plan): boolean {
  const hasFreshKeys = typeof generator !== 'object' && workload.opsPerKey !== 0;
  return faults.length > 0 && Object.keys(actions).length > 1 && hasFreshKeys;
}

/** Returns undefined if the flags or the system choose the faults instead of the test. */
function planOwnFaults(
  test: Test,
  request: PlanRequest,
  planning: FaultPlanning,
): DrawnFaults | undefined {
  const { context, nodes, random } = planning;
  if (request.nemesis !== undefined || request.upgradeTo !== undefined) return undefined;
  const { failoverS, nemesisIntervalS } = request;
  const schedule = planTestFaults(test, {
    services: context.services,
    nodes,
    capabilities: context.capabilities,
    failoverMs: failoverS && failoverS * 1000,
    durationMs: measureLoadMs(request),
    intervalMs: nemesisIntervalS && nemesisIntervalS * 1000,
    random: random.split('test faults'),
    draw: (word, source) =>
      planNemesis({ failoverS, nemesis: [word] }, { ...planning, random: source }).schedule.faults,
  });
  if (schedule === undefined) return undefined;
  const kinds = [...new Set(schedule.faults.map(({ kind }) => kind))];
  return { schedule, words: kinds.length === 0 ? ['none'] : kinds };
}

/** Lets the clients race without faults first, as they do before a test's own faults. */
function delayUsualFaults(request: PlanRequest, planning: FaultPlanning): DrawnFaults {
  // A user's nemesis times its own faults, and an adaptive schedule may have one that spans the whole run.
  if (planning.context.nemeses.size > 0 || request.adaptive === true)
    return planNemesis(request, planning);
  const delayS = openingMs(measureLoadMs(request)) / 1000;
  const timeLimitS = request.timeLimitS && request.timeLimitS - delayS;
  const { words, schedule } = planNemesis({ ...request, timeLimitS }, planning);
  const faults = schedule.faults.map((fault) => ({
    ...fault,
    atNs: fault.atNs + Math.round(delayS * 1e9),
  }));
  return { words, schedule: { ...schedule, faults } };
}

function measureLoadMs({ timeLimitS, ops, rate }: PlanRequest): number | undefined {
  const seconds = timeLimitS ?? (ops && ops / (Number(rate) || OPS_PER_SECOND));
  return seconds && seconds * 1000;
}
