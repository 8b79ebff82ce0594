/** Decides whether a test's run begins with the experiments of its steps, which kinds they have, and for how long. */
import { EXPERIMENT_KINDS, type ExperimentKind } from '../../checkers/steps/step-events.ts';
import { matchNodes } from '../../cluster/roles/scope.ts';
import type { FaultKind } from '../../nemesis/fault.ts';
import { listNodes } from '../../nemesis/groups.ts';
import { splitNemesis } from '../../nemesis/nemesis.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Test } from '../test-file/test.ts';
import { OPS_PER_SECOND } from '../test-file/plan-test.ts';

const WORD = 'steps';
const BUDGET_MS = 20_000;
/** Without a time limit, the crashes between two writes continue for this long. */
export const LIMIT_MS = 180_000;
/** The experiments precede the time that `--time-limit` gives to the load, and take at most this share of it. */
const SHARE_OF_LIMIT = 1 / 3;
const TRIGGERS_SHARE_OF_LIMIT = 1 / 5;
const ALONE_BUDGET_MS = 3_600_000;
const MIN_STALL_MS = 3000;
/** The faults that allow each kind of experiment. A race needs none. */
const FAULTS: Readonly<Record<Exclude<ExperimentKind, 'race'>, FaultKind>> = {
  reset: 'disconnect',
  kill: 'kill',
  stall: 'pause',
};

/** Returns the services of an application whose connections can be relayed. */
export function listRelayed({ services }: Pick<PlanContext, 'services'>): string[] {
  if (services === undefined || services.kubernetes !== undefined) return [];
  return services.application?.filter((service) => !services.spared.includes(service)) ?? [];
}

/** Removes the word `steps` from `--nemesis`. If it is the only one, no other faults remain. */
export function withoutStepsWord(request: PlanRequest): PlanRequest {
  const words = request.nemesis?.flatMap(splitNemesis).filter((word) => word !== WORD);
  return words === undefined
    ? request
    : { ...request, nemesis: words.length === 0 ? ['none'] : words };
}

export function planSteps(plan: Plan, request: PlanRequest, test: Test): Plan {
  const services = listRelayed(plan);
  if (services.length === 0) return plan;
  const { nemesis, timeLimitS, failoverS = 0, skipsOpening } = request;
  const isAlone = nemesis?.join() === WORD;
  const aimed = services.filter((service) => plan.services?.aimed.includes(service));
  const selected = EXPERIMENT_KINDS.map((kind) => {
    if (kind === 'race') return [kind, services];
    const named =
      nemesis === undefined || isAlone ? listFaulted(test, FAULTS[kind], plan) : undefined;
    const isRequested =
      nemesis === undefined || isAlone || plan.faults.some((fault) => fault.kind === FAULTS[kind]);
    return [kind, isRequested ? aimed.filter((service) => named?.includes(service) ?? true) : []];
  });
  const limitMs = timeLimitS && timeLimitS * 1000;
  const budgetMs = isAlone
    ? (limitMs ?? ALONE_BUDGET_MS)
    : Math.min(BUDGET_MS, SHARE_OF_LIMIT * (limitMs ?? Infinity));
  const isSkipped = skipsOpening === true && !isAlone;
  const disturbed = Object.fromEntries(selected) as Record<ExperimentKind, string[]>;
  const hasTriggers = !isSkipped && disturbed.kill.length + disturbed.reset.length > 0;
  const shareMs = limitMs && TRIGGERS_SHARE_OF_LIMIT * limitMs;
  const triggersMs = isAlone ? (shareMs ?? LIMIT_MS) : Math.min(BUDGET_MS, shareMs ?? Infinity);
  const hasOwnRate = request.rate !== undefined;
  const steps = {
    budgetMs: isSkipped ? 0 : Math.round(budgetMs),
    limitMs: Math.round(Math.max(budgetMs, Math.min(LIMIT_MS, limitMs ?? Infinity))),
    allowsOvertime: limitMs === undefined,
    stallMs: Math.max(MIN_STALL_MS, Math.round(1500 * failoverS)),
    services: disturbed,
    isAlone,
    ...(hasTriggers && { traps: { budgetMs: Math.round(triggersMs), raisesLoad: !hasOwnRate } }),
  };
  if (!isAlone) return { ...plan, steps };
  // The load was planned for a run without faults, but it runs only for the triggers.
  const pacing = hasOwnRate ? plan.clients.pacing : { opsPerSecond: OPS_PER_SECOND };
  return { ...plan, steps, nemesis: [WORD], clients: { ...plan.clients, pacing } };
}

/** Returns the services to which the test's own list of faults applies a kind, or undefined if it has no list. */
function listFaulted({ faults }: Test, kind: FaultKind, { services }: Plan): string[] | undefined {
  const all = services === undefined ? [] : listNodes(services);
  return faults?.flatMap((entry) => {
    if (typeof entry === 'string')
      return splitNemesis(entry).some((word) => word.split(':')[0] === kind) ? all : [];
    const applies = 'services' in entry && entry.kind === kind && entry.services !== 'leader';
    return applies ? matchNodes(kind, entry.services, all) : [];
  });
}
