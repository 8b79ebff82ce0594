/** Asks a started cluster how its quorum forms and how long its failover takes, which a URL alone does not show. */
import { abortAfter } from '../../base/timers.ts';
import type { System } from '../../cluster/system.ts';
import type { PlanContext } from '../plan/plan-context.ts';

const TIMEOUT_MS = 10_000;
/** How long a member outside `--address` may take to join a new cluster once the others have. */
const JOIN_TIMEOUT_MS = 20_000;
/** The members of a shared cluster have already joined. */
const SHARED_JOIN_TIMEOUT_MS = 2_000;

/**
 * Returns false if the target cannot tell, because the run then reports an unreachable system itself. With a dynamic
 * quorum, it also makes the system wait for all members that store data, so that no handover interrupts a state transfer.
 */
export async function detectDynamicQuorum(
  { subject, services }: PlanContext,
  system: Pick<System, 'infos' | 'includeDataMembers'>,
): Promise<boolean> {
  const { infos } = system;
  if (services === undefined || infos === undefined) return false;
  const detection = subject.target.detectDynamicQuorum?.(infos, abortAfter(TIMEOUT_MS));
  const isDetected = (await detection?.catch(() => false)) === true;
  const timeoutMs = infos[0]?.sharedWith === undefined ? JOIN_TIMEOUT_MS : SHARED_JOIN_TIMEOUT_MS;
  if (isDetected || subject.target.dynamicQuorum) await system.includeDataMembers?.(timeoutMs);
  return isDetected;
}

/** Returns undefined if the target cannot tell. */
export async function detectFailoverMs(
  { subject }: PlanContext,
  { infos }: Pick<System, 'infos'>,
): Promise<number | undefined> {
  const detection = infos && subject.target.detectFailoverMs?.(infos, abortAfter(TIMEOUT_MS));
  return detection?.catch(() => undefined);
}
