/** Asks a started cluster how its quorum forms and how long its failover takes, which a URL alone does not show. */
import { given } from '../../base/given.ts';
import { abortAfter } from '../../base/timers.ts';
import type { System } from '../../cluster/system.ts';
import type { PlanContext } from '../plan/plan-context.ts';

const TIMEOUT_MS = 10_000;
/** How long a member outside `--address` may take to join a new cluster once the others have. */
const JOIN_TIMEOUT_MS = 20_000;
/** The members of a shared cluster have already joined. */
const SHARED_JOIN_TIMEOUT_MS = 2_000;

export type DetectedFailover = Pick<PlanContext, 'dynamicQuorum' | 'failoverMs'>;

/**
 * Omits what the target cannot tell, because the run then reports an unreachable system itself. With a dynamic
 * quorum, it also makes the system wait for all members that store data, so that no handover interrupts a state transfer.
 */
export async function detectFailover(
  { subject: { target }, services }: PlanContext,
  system: Pick<System, 'infos' | 'includeDataMembers'>,
): Promise<DetectedFailover> {
  const { infos } = system;
  if (services === undefined || infos === undefined) return {};
  const [isDynamic, failoverMs] = await Promise.all([
    target.detectDynamicQuorum?.(infos, abortAfter(TIMEOUT_MS)).catch(() => false),
    target.detectFailoverMs?.(infos, abortAfter(TIMEOUT_MS)).catch(() => undefined),
  ]);
  const timeoutMs = infos[0]?.sharedWith === undefined ? JOIN_TIMEOUT_MS : SHARED_JOIN_TIMEOUT_MS;
  if (isDynamic === true || target.dynamicQuorum) await system.includeDataMembers?.(timeoutMs);
  return given({ dynamicQuorum: isDynamic === true || undefined, failoverMs });
}
