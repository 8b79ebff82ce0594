/** Plans the updates of write-once keys. */
import type { Plan } from './plan.ts';

/** The workloads whose keys are independent, and are created by their first update. */
const WORKLOADS_ON_KEYS: ReadonlySet<string> = new Set([
  'append',
  'counter',
  'crud',
  'list-append',
  'register',
  'rmw',
  'rw-register',
  'session',
  'set',
]);

const MIN_INTERVAL_MS = 250;
/** The final phases read each key on every node, so a long run spaces its keys further apart. */
const MAX_KEYS = 1000;

/** A user's workload may depend on choosing every key itself, and `--ops-per-key 0` asks for a fixed set of keys. */
export function addWriteOnceKeys(plan: Plan): Plan {
  const { workload, final, timeLimitMs } = plan;
  if (workload.module !== undefined || !WORKLOADS_ON_KEYS.has(workload.name)) return plan;
  if (workload.opsPerKey === 0 || (final.skipsReads && workload.txnLength === undefined))
    return plan;
  return { ...plan, writeOnceMs: Math.max(MIN_INTERVAL_MS, Math.ceil(timeLimitMs / MAX_KEYS)) };
}
