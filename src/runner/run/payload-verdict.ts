/** Adjusts the verdict of a run with payloads, which can reveal damage but can also exhaust the system's space. */
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { History } from '../../history/event.ts';
import type { Plan } from '../plan/plan.ts';
import { DAMAGE } from '../payloads/payload-codec.ts';

/** The last message is that of a Galera node which has missed more than the cache of its donor holds. */
const EXHAUSTION =
  /ENOSPC|EDQUOT|no space left|(?:disk|table \S+) (?:is )?full|(?:quota|space|resource limits) ?exceeded|insufficient (?:storage|resources)|OOM command|\bout ?of ?memory|cannot allocate memory|will never receive state/i;
const FAILED_RECOVERY: readonly string[] = ['not-recovered', 'not-served'];

/** Reports the first damaged payload in full. A checker abbreviates it, or may reject the response as malformed. */
export function addDamage(verdict: Verdict, { workload }: Plan, { events }: History): Verdict {
  const anomaly = workload.payloads && findDamage(events);
  if (anomaly === undefined) return verdict;
  const { checker, operations, keys } = verdict;
  const others = verdict.valid === false ? verdict.anomalies : [];
  return { checker, operations, keys, valid: false, anomalies: [anomaly, ...others] };
}

function findDamage(events: History['events']): Anomaly | undefined {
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

/**
 * A system that has run out of space may stop, so only anomalies in its responses still count. A disk that a fault has
 * filled excuses nothing, because the system must recover once that fault is healed.
 */
export function excuseExhaustion(
  verdict: Verdict,
  { workload, faults }: Plan,
  { events }: History,
  logTails: Readonly<Record<string, readonly string[]>>,
): Verdict {
  const isOutage =
    verdict.valid === 'unknown'
      ? FAILED_RECOVERY.includes(verdict.reason)
      : !verdict.valid && verdict.anomalies.every(({ operations }) => operations.length === 0);
  const isInjected = faults.some(({ kind, shape }) => kind === 'disk' && shape === 'full');
  if (workload.payloads === undefined || !isOutage || isInjected) return verdict;
  const errors = new Set(events.map(({ error }) => error));
  const [cause] = EXHAUSTION.exec(JSON.stringify([verdict, ...errors, logTails])) ?? [];
  if (cause === undefined) return verdict;
  const { checker, operations, keys } = verdict;
  const why = `The system failed after it had run out of space ("${cause}"). Give it more, or reduce --value-size, --rate or --time-limit.`;
  return { checker, operations, keys, valid: 'unknown', reason: 'beyond-promise', why };
}
