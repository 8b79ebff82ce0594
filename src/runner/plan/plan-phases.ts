/** Plans the phases around the workload: the initial check of the client, and the final reads and write. */
import type { Plan } from './plan.ts';
import type { PlanContext } from './plan-context.ts';
import { planFailover } from './plan-failover.ts';
import type { PlanRequest } from './plan-request.ts';
import { usedOperations, usesTransactions } from './plan-workload.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

const INITIAL_CHECK_MS = 5000;
const STARTUP_MS = 60_000;
const REJOIN_MS = 30_000;
const FINAL_TIMEOUT_MS = 10_000;
const FINAL_WRITE_MS = 30_000;
/** The time that a pod may need for the kubelet's back-off and for cached DNS records to expire. */
const POD_RECOVERY_MS = 60_000;

export function planInitialCheck(
  request: PlanRequest,
  context: PlanContext,
  mix: Plan['workload']['mix'],
  scale: number,
): Pick<Plan, 'initialCheck'> {
  if (isSimulated(context) || !needsInitialCheck(request, context)) return {};
  const { workload } = context;
  const operations = usedOperations(workload, mix, usesTransactions(workload, context));
  return { initialCheck: { operations, timeoutMs: Math.round(INITIAL_CHECK_MS * scale) } };
}

/**
 * Returns whether to check the client before the run. The check is skipped for the built-in store's client, which has
 * its own tests, and for a user's workload, whose correct responses are unknown.
 */
function needsInitialCheck(request: PlanRequest, context: PlanContext): boolean {
  const isTrusted = context.subject.trustedClient === true && context.client === undefined;
  return request.skipInitialCheck !== true && !isTrusted && context.module === undefined;
}

export function planFinalPhases(
  request: PlanRequest,
  context: PlanContext,
  scale: number,
): Plan['final'] {
  const { services, operations, workload } = context;
  // A user's Compose project or Kubernetes namespace does not report when it has recovered from the faults, so the final
  // reads allow for a few failovers instead.
  const recoveryMs = services === undefined ? 0 : 3 * (planFailover(request, context) ?? 0);
  const podRecoveryMs = services?.kubernetes === undefined ? 0 : POD_RECOVERY_MS;
  const canRead = operations.includes('read') || workload.adapter !== undefined;
  return {
    ...(!isSimulated(context) && { startupMs: Math.round(STARTUP_MS * scale) }),
    rejoinMs: Math.round(REJOIN_MS * scale),
    timeoutMs: Math.round((FINAL_TIMEOUT_MS + recoveryMs + podRecoveryMs) * scale),
    ...(!isSimulated(context) && { writeMs: Math.round(FINAL_WRITE_MS * scale) }),
    ...(!canRead && { skipsReads: true }),
  };
}
