/** Asks a started cluster how its quorum forms, which a URL alone does not show. */
import { abortAfter } from '../../base/timers.ts';
import type { System } from '../../cluster/system.ts';
import type { PlanContext } from '../plan/plan-context.ts';

const TIMEOUT_MS = 10_000;

/** Returns false if the target cannot tell, because the run then reports an unreachable system itself. */
export async function detectDynamicQuorum(
  { subject, services }: PlanContext,
  { infos }: Pick<System, 'infos'>,
): Promise<boolean> {
  if (services === undefined || infos === undefined) return false;
  const detection = subject.target.detectDynamicQuorum?.(infos, abortAfter(TIMEOUT_MS));
  return (await detection?.catch(() => false)) === true;
}
