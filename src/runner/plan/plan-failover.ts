/** Plans the time that the system needs to replace a leader, by which faults and timeouts are measured. */
import { regionTimeScale } from '../../cluster/regions/regions.ts';
import { ASSUMED_FAILOVER_MS } from '../../nemesis/schedules/assumed-failover.ts';
import type { PlanContext } from './plan-context.ts';
import { requirePositive } from './plan-numbers.ts';
import type { PlanRequest } from './plan-request.ts';

/** Returns the time that faults must outlast, if there is one. */
export function planFailover(
  { failoverS }: PlanRequest,
  { failoverMs, services }: PlanContext,
): number | undefined {
  if (failoverS !== undefined) return requirePositive('--failover', failoverS) * 1000;
  return failoverMs ?? (services === undefined ? undefined : ASSUMED_FAILOVER_MS.services);
}

/** Returns the unit of time of a schedule, in milliseconds. */
export function planTimeUnit(request: PlanRequest, context: PlanContext): number {
  const scale = request.timeScale ?? context.timeScale ?? regionTimeScale(context.regions);
  return planFailover(request, context) || ASSUMED_FAILOVER_MS.unit * scale;
}
