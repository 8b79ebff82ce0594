/** Lists the faults that a run left out, so that a pass does not suggest more than it tested. */
import type { FaultKind } from '../../nemesis/fault.ts';
import type { Plan } from '../plan/plan.ts';
import type { Capabilities } from '../../cluster/system.ts';
import type { FaultRecord } from './fault-record.ts';

/** These kinds can happen to any system. The others are variations of them, or need a particular deployment. */
const COMMON_KINDS: readonly FaultKind[] = ['partition', 'pause', 'kill', 'clock', 'disk', 'power'];
const RESTARTS: ReadonlySet<FaultKind> = new Set([
  'kill',
  'power',
  'delete',
  'rollout',
  'upgrade',
  'restart',
]);

/** Returns the supported or owed kinds that never took effect, after the services that never restarted although others did. */
export function listUntestedFaults(
  { services, owedFaults = [] }: Plan,
  faults: readonly FaultRecord[],
  capabilities: Capabilities,
): string[] {
  const effective = faults.filter(({ bitten }) => bitten);
  const kinds = COMMON_KINDS.filter(
    (kind) =>
      (capabilities[kind] === true || owedFaults.some((owed) => owed.kind === kind)) &&
      !effective.some(({ fault }) => fault.kind === kind),
  );
  const restarted = effective.flatMap(({ fault, nodes, counters }) =>
    RESTARTS.has(fault.kind) || 'killed' in counters ? nodes : [],
  );
  const neverRestarted = (services?.groups ?? [])
    .filter((group) => restarted.length > 0 && !group.some((node) => restarted.includes(node)))
    .flat();
  return [...neverRestarted.map((node) => `restart of ${node}`), ...kinds];
}
