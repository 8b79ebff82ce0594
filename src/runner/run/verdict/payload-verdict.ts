/** The findings of a run with payloads, which can reveal damage but can also exhaust the system's space. */
import type { Anomaly } from '../../../checkers/verdict.ts';
import type { History } from '../../../history/event.ts';
import type { Doubt } from '../../requirements/finding.ts';
import type { Plan } from '../../plan/plan.ts';
import { DAMAGE } from '../../payloads/payload-codec.ts';
import type { RunFacts } from './run-facts.ts';
import { isFailedRecovery } from './unknown-reasons.ts';

/** The last message is that of a Galera node which has missed more than the cache of its donor holds. */
const EXHAUSTION =
  /ENOSPC|EDQUOT|no space left|(?:disk|table \S+) (?:is )?full|(?:quota|space|resource limits) ?exceeded|insufficient (?:storage|resources)|OOM command|\bout ?of ?memory|cannot allocate memory|will never receive state/i;

/** Reports the first damaged payload in full. A checker abbreviates it, or may reject the response as malformed. */
export function findDamage({ events }: History): Anomaly | undefined {
  const invocations = new Map<unknown, number>();
  for (const { type, index, process, f, node, value, result, observed } of events) {
    if (type === 'invoke') invocations.set(process, index);
    const [damage] = DAMAGE.exec(JSON.stringify([value, result, observed])) ?? [];
    if (damage === undefined) continue;
    return {
      type: 'damaged-value',
      why: `${f} by process ${process} on ${node} returned a ${damage}.`,
      operations: [invocations.get(process) ?? index],
    };
  }
  return undefined;
}

/** A disk that a fault has filled excuses nothing, because the system must recover once that fault is healed. */
export function mayExhaustSpace({ workload, faults }: Plan): boolean {
  const isInjected = faults.some(({ kind, shape }) => kind === 'disk' && shape === 'full');
  return workload.payloads !== undefined && !isInjected;
}

/** A system that has run out of space may stop, so only anomalies in its responses still count. */
export function excuseExhaustion({ verdict, spaceReports }: RunFacts): Doubt | undefined {
  const isOutage =
    verdict.valid === false
      ? verdict.anomalies.every(({ operations }) => operations.length === 0)
      : isFailedRecovery(verdict);
  if (spaceReports === undefined || !isOutage) return undefined;
  const [cause] = EXHAUSTION.exec(JSON.stringify([verdict, spaceReports])) ?? [];
  if (cause === undefined) return undefined;
  const why = `The system failed after it had run out of space ("${cause}"). Give it more, or reduce --value-size, --rate or --time-limit.`;
  return { reason: 'beyond-promise', why };
}
