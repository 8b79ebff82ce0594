/** Plans what is particular to a test file: its load and its faults. */
import { type Fault, isRelayOutage, withHealing } from '../../nemesis/fault.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import type { DrawnFaults, FaultPlanning, PlanHooks } from '../../runner/plan/plan-context.ts';
import { planNemesis } from '../../runner/plan/plan-nemesis.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { requireDuration } from './define-test.ts';
import { openingMs, planTestFaults, AFTER_RECOVERY } from './test-faults.ts';
import type { Test } from './test.ts';

/** Actions may queue work for slow workers, so the load is moderate. A run without faults is short, and so gets more. */
export const OPS_PER_SECOND = 30;
const FAULTLESS_OPS_PER_SECOND = 100;
const DEFAULT_TIMEOUT = '5s';
const MAX_OPS_PER_ONLY_KEY = 100;
/** A power loss affects only what has been written, and many applications save their state periodically. */
const WRITE_NS = 2e9;
const CLIENT_RESETS = 'disconnect:clients';

export type TestHooks = PlanHooks & Required<Pick<PlanHooks, 'planFaults' | 'amendPlan'>>;

export function planTest(test: Test): TestHooks {
  return {
    withDefaults: (request) => ({
      ...request,
      races: request.races ?? true,
      skipInitialCheck: true,
    }),
    planFaults: (request, planning) =>
      planOwnFaults(test, request, planning) ??
      delayUsualFaults(...withClientResets(request, planning)),
    opsPerSecond: (hasFaults) => (hasFaults ? OPS_PER_SECOND : FAULTLESS_OPS_PER_SECOND),
    fillsTimeLimit: true,
    endsWithFaults: true,
    amendPlan: (plan) => amendPlan(test, plan),
  };
}

/** A test file has its own check of recovery, which replaces the limit on outages, the wait for restarts and the final write. */
function amendPlan(test: Test, { outlastMs, outageLimitMs: _, ...plan }: Plan): Plan {
  const { startupMs: _startupMs, writeMs: _writeMs, ...final } = plan.final;
  const timeoutMs = requireDuration(test.timeout ?? DEFAULT_TIMEOUT, 'timeout');
  return {
    ...plan,
    faults: plan.faults.map(amendFault),
    workload: { ...plan.workload, isTest: true },
    clients: {
      ...plan.clients,
      timeoutMs: Math.round(timeoutMs * plan.timing.scale),
      colliding: true,
      ...(hasIndependentKeys(test, plan) && { preflight: true }),
    },
    // A test that lists its faults times them itself.
    ...(test.faults === undefined && outlastMs !== undefined && { outlastMs }),
    final,
  };
}

function amendFault(fault: Fault): Fault {
  if (fault.kind === 'disconnect' && fault.shape !== 'clients' && !isRelayOutage(fault))
    return { ...fault, params: { ...fault.params, withClients: 1 } };
  return restartsNodes(fault) ? withHealing(fault, { awaitsServices: true }) : fault;
}

function restartsNodes({ kind, shape }: Fault): boolean {
  return kind !== 'upgrade' && KINDS[kind].costs(shape) === 'memory';
}

/** Makes each fault wait until the system has recovered from the previous one, unless the schedule times them itself. */
function awaitRecoveries(faults: readonly Fault[], isApplication: boolean): readonly Fault[] {
  const isTimed = faults.some(({ due }) => due.type !== 'time');
  if (isTimed || !(isApplication || faults.some(restartsNodes))) return faults;
  let delayNs = 0;
  let endNs = 0;
  return faults.map((fault) => {
    const gapNs = endNs > 0 && fault.kind === 'power' ? WRITE_NS : 0;
    delayNs = Math.max(delayNs, endNs + gapNs - fault.atNs);
    endNs = fault.atNs + delayNs + fault.forNs;
    const delayed = { ...fault, atNs: fault.atNs + delayNs, due: AFTER_RECOVERY };
    return isApplication ? withHealing(delayed, { checksRecovery: true }) : delayed;
  });
}

/**
 * Returns whether a call on another key cannot affect the verdict. A workload chooses its own keys, a custom checker sees
 * all keys at once, and the assertions on a key that is seldom replaced may describe the whole system.
 */
function hasIndependentKeys(
  { generator, checks = [] }: Test,
  { workload, checkFiles, ops }: Plan,
): boolean {
  const { keys, opsPerKey } = workload;
  const hasOwnChecker = checkFiles !== undefined || checks.some((each) => typeof each !== 'string');
  const areReplaced =
    opsPerKey > 0 && (keys > 1 || opsPerKey <= Math.min(MAX_OPS_PER_ONLY_KEY, ops / 2));
  return areReplaced && typeof generator !== 'object' && !hasOwnChecker;
}

/** Lets `disconnect` reset the clients' connections, which is all that it can do to a single service or to processes. */
function withClientResets(
  request: PlanRequest,
  planning: FaultPlanning,
): [PlanRequest, FaultPlanning] {
  const { context } = planning;
  if (context.capabilities.pause !== true) return [request, planning];
  const nodes = context.services?.groups.flat() ?? planning.nodes;
  const hasLinks = nodes.length > 1 && context.capabilities.disconnect === true;
  const nemesis = request.nemesis?.flatMap(splitNemesis);
  if (!nemesis?.some((word) => word.startsWith('disconnect'))) return [request, planning];
  const words = nemesis.map((word) => (word === 'disconnect' && !hasLinks ? CLIENT_RESETS : word));
  const capabilities = {
    ...context.capabilities,
    disconnect: true,
    [CLIENT_RESETS]: true,
  } as const;
  return [
    { ...request, nemesis: words },
    { ...planning, context: { ...context, capabilities } },
  ];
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
  const planned = planTestFaults(test, {
    services: context.services,
    nodes,
    capabilities: context.capabilities,
    failoverMs: failoverS && failoverS * 1000,
    hasCheckers: (request.checkers ?? []).length > 0,
    durationMs: measureLoadMs(request),
    mayStretch: request.timeLimitS === undefined && request.rate === undefined,
    intervalMs: nemesisIntervalS && nemesisIntervalS * 1000,
    random: random.split('test faults'),
    draw: (word, source) =>
      planNemesis(
        ...withClientResets({ failoverS, nemesis: [word] }, { ...planning, random: source }),
      ),
  });
  if (planned === undefined) return undefined;
  const { required, ...schedule } = planned;
  const kinds = [...new Set(schedule.faults.map(({ kind }) => kind))];
  return { schedule, required, words: kinds.length === 0 ? ['none'] : kinds };
}

/** Lets the clients race without faults first, as they do before a test's own faults. */
function delayUsualFaults(request: PlanRequest, planning: FaultPlanning): DrawnFaults {
  // A user's nemesis times its own faults, and an adaptive schedule may have one that spans the whole run.
  if (planning.context.nemeses.size > 0 || request.adaptive === true)
    return planNemesis(request, planning);
  const delayS = openingMs(measureLoadMs(request)) / 1000;
  const timeLimitS = request.timeLimitS && request.timeLimitS - delayS;
  const { words, schedule, required } = planNemesis({ ...request, timeLimitS }, planning);
  const isApplication = planning.context.services !== undefined;
  const faults = awaitRecoveries(schedule.faults, isApplication).map((fault) => ({
    ...fault,
    atNs: fault.atNs + Math.round(delayS * 1e9),
  }));
  return { words, required, schedule: { ...schedule, faults } };
}

function measureLoadMs({ timeLimitS, ops, rate }: PlanRequest): number | undefined {
  const seconds = timeLimitS ?? (ops && ops / (Number(rate) || OPS_PER_SECOND));
  return seconds && seconds * 1000;
}
