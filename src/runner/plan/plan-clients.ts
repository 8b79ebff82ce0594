/** Plans the clients: their number, their timeout and their rate. */
import { UserError } from '../../base/user-error.ts';
import { hasHandovers, isDiskSchedule } from '../../nemesis/fault.ts';
import type { Pacing } from '../clients/pacing.ts';
import { isUrl } from '../../cluster/target/address.ts';
import type { Plan } from './plan.ts';
import { isLeaderOnly, type PlanContext } from './plan-context.ts';
import type { PlannedFaults } from './plan-faults.ts';
import { planFailover } from './plan-failover.ts';
import { canSteerLoad } from './plan-handovers.ts';
import { requireInteger } from './plan-numbers.ts';
import type { PlanRequest } from './plan-request.ts';

const DEFAULT_CLIENTS = 5;
/** Outages block most clients, so each node needs several readers and writers during faults. */
const CLIENTS_WITH_FAULTS = '6n';
/** If no follower forwards updates, a deposed leader gets only those of its own clients, and needs more for a long log. */
const LEADER_ONLY_CLIENTS = '16n';
const CLIENT_TIMEOUT_MS = 1500;
const MAX_CLIENT_TIMEOUT_MS = 5000;
/** The operation rate of a long run with faults, at which every fault overlaps some operations. */
export const OPS_PER_SECOND = 100;

export function planClients(
  request: PlanRequest,
  context: PlanContext,
  { count, pacing }: Pick<Plan['clients'], 'count' | 'pacing'>,
  faults: Plan['faults'],
  scale: number,
): Plan['clients'] {
  const timeoutMs = Math.round(planClientTimeout(request, context) * scale);
  const isSteered = faults.length > 0 && canSteerLoad(request, context);
  return {
    count,
    timeoutMs,
    pacing,
    ...(isSteered && { isSteered }),
    ...(request.races && { races: true }),
  };
}

export function planClientCount(
  request: PlanRequest,
  context: PlanContext,
  nodes: number,
  hasFaults = false,
): number {
  const { workload, subject } = context;
  const defaults = { ...subject.target.defaults, ...workload.defaults };
  const leaderOnly = isLeaderOnly(request, context);
  const withFaults = leaderOnly ? LEADER_ONLY_CLIENTS : CLIENTS_WITH_FAULTS;
  const usual = hasFaults && canSteerLoad({}, context) ? withFaults : DEFAULT_CLIENTS;
  const text = request.concurrency ?? String(defaults.concurrency ?? usual);
  const [, number, perNode] = /^(\d+)(n?)$/.exec(text) ?? [];
  if (number === undefined)
    throw new UserError(
      `Invalid --concurrency "${text}": expected a number of clients.`,
      'For example: 5, or 2n for two per node.',
    );
  // If only the leader serves, only its clients are busy, and any node may become the leader.
  const factor = perNode === 'n' || leaderOnly ? nodes : 1;
  return requireInteger('--concurrency', Number(number) * factor, 1, 10_000);
}

export function planPacing(
  request: PlanRequest,
  context: PlanContext,
  { faults, untilHealed }: PlannedFaults,
): Pacing {
  const { rate } = request;
  const { extensions, upgrade } = context;
  if (rate !== undefined) return parseRate(rate);
  if (hasHandovers(faults) && canSteerLoad(request, context)) return 'handovers';
  const hasFaults = faults.length > 0;
  const opsPerSecond = extensions.find((each) => each.opsPerSecond)?.opsPerSecond?.(hasFaults);
  if (opsPerSecond !== undefined) return { opsPerSecond };
  // Bursts of operations are timed to coincide with faults. When each fault waits for the previous one to be healed,
  // those times are not known in advance, so the rate is steady.
  if (upgrade !== undefined || untilHealed || isDiskSchedule(faults))
    return { opsPerSecond: OPS_PER_SECOND };
  return hasFaults ? 'bursts' : 'max';
}

function parseRate(rate: string): Pacing {
  if (rate === 'max') return 'max';
  const opsPerSecond = Number(rate);
  if (Number.isFinite(opsPerSecond) && opsPerSecond > 0) return { opsPerSecond };
  throw new UserError(
    `Invalid --rate "${rate}": expected operations per second, or max.`,
    'For example: --rate 200',
  );
}

/**
 * Returns how long a client waits, which is long enough for a request to survive a failover. The failover of a user's
 * cluster can take so long that waiting clients would send nothing during a fault, so it is capped there.
 */
function planClientTimeout(request: PlanRequest, context: PlanContext): number {
  const limit =
    context.services !== undefined || (isUrl(request.address) && context.target === undefined)
      ? MAX_CLIENT_TIMEOUT_MS
      : Infinity;
  return Math.max(CLIENT_TIMEOUT_MS, Math.min(planFailover(request, context) ?? 0, limit));
}
