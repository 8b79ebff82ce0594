/** Lists the faults that a run left out, so that a pass does not suggest more than it tested. */
import { FAULT_KINDS, KINDS } from '../../nemesis/kinds.ts';
import type { Plan } from '../plan/plan.ts';
import type { Capabilities } from '../../cluster/system.ts';
import type { FaultRecord } from './fault-record.ts';

/** Returns the supported or owed kinds that never took effect, after the services that never restarted although others did. */
export function listUntestedFaults(
  { services, owedFaults = [] }: Plan,
  faults: readonly FaultRecord[],
  capabilities: Capabilities,
): string[] {
  const effective = faults.filter(({ bitten }) => bitten);
  const kinds = FAULT_KINDS.filter(
    (kind) =>
      KINDS[kind].common &&
      (capabilities[kind] === true || owedFaults.some((owed) => owed.kind === kind)) &&
      !effective.some(({ fault }) => fault.kind === kind),
  );
  const restarted = effective.flatMap(({ fault, nodes, counters }) =>
    KINDS[fault.kind].restarts || 'killed' in counters ? nodes : [],
  );
  const neverRestarted = (services?.groups ?? [])
    .filter((group) => restarted.length > 0 && !group.some((node) => restarted.includes(node)))
    .flat();
  return [...neverRestarted.map((node) => `restart of ${node}`), ...kinds];
}
