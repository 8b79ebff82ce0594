/** Plans when the load ends: after a number of operations, at a time limit, or with the last fault. */
import type { Pacing } from '../clients/pacing.ts';
import {
  expectEndNs,
  type Fault,
  findEpisodesNs,
  hasHandovers,
  scheduleEndNs,
} from '../../nemesis/fault.ts';
import {
  findProlongation,
  findRecoveryNs,
  findWait,
  isInEpisode,
  listPrincipals,
} from '../../nemesis/timing-access.ts';
import { regionTimeScale } from '../../cluster/regions/regions.ts';
import { OPS_PER_SECOND } from './plan-clients.ts';
import type { Plan } from './plan.ts';
import type { PlanContext } from './plan-context.ts';
import { addEpisodeOps } from './plan-episodes.ts';
import type { PlannedFaults } from './plan-faults.ts';
import { canSteerLoad } from './plan-handovers.ts';
import { requireInteger, requirePositive } from './plan-numbers.ts';
import type { PlanRequest } from './plan-request.ts';

const DEFAULT_OPS = 2000;
/** The mean rate of the handover load, most of which goes to its bursts, and the time for which it is planned at most. */
const HANDOVER_OPS_PER_SECOND = 400;
const MAX_HANDOVER_SECONDS = 40;
/** The operation count of a run that its time limit or its last fault ends first. */
export const UNLIMITED_OPS = 1_000_000;
/** The time allowed for the operations that remain after the last fault. */
export const DEFAULT_LIMIT_MS = 60_000;
/** The time allowed for a node to recover from a fault that the run waits for, such as a step of a rolling upgrade. */
const NODE_RECOVERY_MS = 60_000;

/** Returns the number of operations. `userLimitS` is the user's own time limit, as opposed to a bug's or an extension's default. */
export function planOps(
  request: PlanRequest,
  context: PlanContext,
  { faults, untilHealed, coverage }: PlannedFaults,
  pacing: Pacing,
  userLimitS = 0,
): number {
  const { ops, timeLimitS } = request;
  if (ops !== undefined) return requireInteger('--ops', ops, 1, 90_000_000);
  const endsWithFaults = context.upgrade !== undefined || untilHealed;
  const fillsTimeLimit = context.extensions.some((each) => each.fillsTimeLimit);
  if (endsWithFaults || (fillsTimeLimit && timeLimitS !== undefined)) return UNLIMITED_OPS;
  if (pacing === 'max' && faults.length > 0) return UNLIMITED_OPS;
  if (typeof pacing === 'object') {
    // A user's workload runs all its operations, so it gets a margin instead of enough for the whole limit.
    const episodesNs = scheduleEndNs(faults) - (findEpisodesNs(faults) ?? scheduleEndNs(faults));
    const handoversNs =
      coverage && context.module ? 1.5 * expectEndNs(faults, coverage) : scheduleEndNs(faults);
    // The faults of the episodes also wait for the system, which takes about as long again.
    const endNs = handoversNs + 2 * episodesNs;
    const seconds = timeLimitS ?? Math.max(10, endNs / 1e9);
    return Math.max(1, Math.ceil(pacing.opsPerSecond * seconds));
  }
  // Operations take longer across regions, and would otherwise continue long after the last fault.
  const slowdown = regionTimeScale(context.regions);
  const expectedS = coverage && Math.min(MAX_HANDOVER_SECONDS, expectEndNs(faults, coverage) / 1e9);
  const hasEpisodes = findEpisodesNs(faults) !== undefined;
  // Payloads would fill the store at the higher rate.
  const isSteered = pacing === 'handovers' || (hasEpisodes && canSteerLoad(request, context));
  const isFast = isSteered && !request.valueBytes;
  const planned = (isFast ? HANDOVER_OPS_PER_SECOND : OPS_PER_SECOND) * (expectedS ?? userLimitS);
  const usual = Math.ceil(Math.max(DEFAULT_OPS, planned) / slowdown);
  if (coverage !== undefined && hasEpisodes) return addEpisodeOps(usual);
  if (faults.length > 0) return usual;
  return timeLimitS === undefined ? Math.ceil(DEFAULT_OPS / slowdown) : UNLIMITED_OPS;
}

/** Without `--ops`, a run at the highest rate or one that ends by coverage plans more operations than it must have. A user's workload runs all of the latter. */
export function planMinOps(
  { ops, timeLimitS }: PlanRequest,
  { module }: PlanContext,
  { faults, coverage, untilHealed }: PlannedFaults,
  pacing: Pacing,
): Pick<Plan, 'minOps'> {
  if (ops !== undefined || untilHealed) return {};
  if (pacing === 'max' && faults.length > 0 && timeLimitS === undefined)
    return { minOps: DEFAULT_OPS };
  if (module !== undefined || coverage === undefined) return {};
  return { minOps: typeof pacing === 'object' ? 0 : DEFAULT_OPS };
}

/** Returns the time limit in milliseconds. `--time-limit` does not apply to a rolling upgrade, which must finish. */
export function planTimeLimit(
  { timeLimitS, ops }: PlanRequest,
  { upgrade }: PlanContext,
  { faults, untilHealed, coverage }: PlannedFaults,
): number {
  const awaited = faults.filter(({ kind }) => kind === 'upgrade' || untilHealed);
  const recoveryMs = NODE_RECOVERY_MS * awaited.flatMap((fault) => fault.nodes).length;
  if (timeLimitS !== undefined && upgrade === undefined)
    return recoveryMs + Math.round(requirePositive('--time-limit', timeLimitS) * 1000);
  const endMs = Math.ceil(scheduleEndNs(faults) / 1e6);
  const remainderMs = endMs > 0 ? DEFAULT_LIMIT_MS : 5 * DEFAULT_LIMIT_MS;
  // The schedule is as long as the requested operations need, but the outages of handovers hold most of them back.
  const heldBackMs = ops !== undefined && hasHandovers(faults) && !coverage ? endMs : 0;
  const waitsNs = listPrincipals(faults).reduce((sum, fault) => sum + findLongestWaitNs(fault), 0);
  return recoveryMs + endMs + heldBackMs + Math.ceil(waitsNs / 1e6) + remainderMs;
}

function findLongestWaitNs(fault: Fault): number {
  if (fault.end.type === 'failover') return fault.end.limitNs;
  const prolongedNs = findProlongation(fault)?.limitNs ?? 0;
  if (!isInEpisode(fault)) return prolongedNs;
  return (
    prolongedNs + (findRecoveryNs(fault) ?? 0) + (findWait(fault, 'recovered')?.timeoutNs ?? 0)
  );
}
