/** Plans how long the system may be down, and the faults that give `--max-outage` a chance to fail. */
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import { killsNodes, REJOIN_NS } from '../../nemesis/constraints.ts';
import { withLeader } from '../../nemesis/engine.ts';
import type { Fault, FaultKind } from '../../nemesis/fault.ts';
import { WAIT_FAILOVERS } from '../../nemesis/schedules/episode-options.ts';
import { planSettleNs } from '../../nemesis/schedules/handover-schedule.ts';
import {
  declaresDurability,
  type FaultPlanning,
  findModeTarget,
  hasDynamicQuorum,
  type PlanContext,
} from './plan-context.ts';
import { planTimeUnit } from './plan-failover.ts';
import { findReplicas } from './plan-handovers.ts';
import { requirePositive } from './plan-numbers.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Plan } from './plan.ts';

/** A pause comes first, because it loses no data and closes no connection. An isolated leader may still serve its own clients. */
const LEADER_STOPS: readonly FaultKind[] = ['pause', 'kill', 'power', 'restart', 'partition'];
/** The leader's leases may outlast the injection, so the outage may begin later than the fault. */
const MARGIN_FAILOVERS = 2;
/** No generated schedule has this sequence number. */
const FAILOVER_SEQUENCE = -1;

export function planOutageLimits(
  request: PlanRequest,
  context: PlanContext,
  { rejoinMs, timeoutMs }: Plan['final'],
): Pick<Plan, 'maxOutageMs' | 'outageLimitMs' | 'failoverMs'> {
  const maxOutageMs = planMaxOutageMs(request);
  const failoverMs = planTimeUnit(request, context);
  const outageLimitMs = Math.max(
    rejoinMs,
    timeoutMs,
    WAIT_FAILOVERS * failoverMs,
    maxOutageMs ?? 0,
  );
  return given({ maxOutageMs, outageLimitMs, failoverMs });
}

/** Returns the faults that stop the leader, or each replica in turn, until the others serve or `--max-outage` has passed. */
export function planFailoverFaults(
  request: PlanRequest,
  { context, nodes }: FaultPlanning,
  others: readonly Fault[],
): Fault[] {
  const { capabilities, services } = context;
  const maxOutageMs = planMaxOutageMs(request);
  const replicas = findReplicas(nodes, services);
  const kind = LEADER_STOPS.find(
    (name) =>
      typeof capabilities[`${name}:one`] !== 'string' &&
      others.some((fault) => fault.kind === name && fault.shape !== 'all'),
  );
  const shouldFailOver = replicas.length > 2 && !findModeTarget(request.mode, context).fixedLeader;
  if (maxOutageMs === undefined || kind === undefined || !shouldFailOver) return [];
  const failoverNs = planTimeUnit(request, context) * 1e6;
  const mayLoseData =
    killsNodes({ kind, shape: 'one' }) && !declaresDurability(request.mode, context);
  const turnNs = failoverNs + (mayLoseData ? REJOIN_NS : failoverNs);
  const settlesSlowly = hasDynamicQuorum(request.mode, context);
  const first: Fault = {
    id: 0,
    kind,
    shape: 'one',
    atNs: failoverNs,
    forNs: failoverNs,
    nodes: 'leader',
    links: [],
    params: {},
    due: { type: 'after', sequence: FAILOVER_SEQUENCE },
    waits: settlesSlowly
      ? [{ type: 'settled', timeoutNs: planSettleNs(failoverNs), fallbackNs: 0 }]
      : [],
    end: { type: 'failover', limitNs: maxOutageMs * 1e6 + MARGIN_FAILOVERS * failoverNs },
  };
  if (services === undefined && !settlesSlowly && capabilities['kill:leader'] === undefined)
    return [first];
  const aim = (node: NodeName, turn: number): Fault => ({
    ...withLeader(first, node, services?.groups.flat() ?? nodes),
    atNs: failoverNs + turn * turnNs,
  });
  // The other replicas can show that they serve only if a client reaches them.
  return replicas.filter((node) => nodes.some((other) => other !== node)).map(aim);
}

function planMaxOutageMs({ maxOutageS }: PlanRequest): number | undefined {
  return maxOutageS === undefined ? undefined : requirePositive('--max-outage', maxOutageS) * 1000;
}
