/** Plans that list their operations, by whose size failed runs are compared. */
import { plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { PlannedOperation } from '../../runner/clients/pacers.ts';
import type { Plan } from '../../runner/plan/plan.ts';

/** A plan that lists its operations. */
export type ExplicitPlan = Plan & { readonly operations: readonly PlannedOperation[] };

export interface PlanSize {
  readonly faults: number;
  readonly operations: number;
  readonly keys: number;
  readonly clients: number;
  readonly nodes: number;
}

/** Formats a size such as `2 faults, 5 operations, 1 key, 2 clients, 3 nodes`. A suite's commands have no keys. */
export function describeSize(size: PlanSize): string {
  return Object.entries(size)
    .filter(([names, n]) => names !== 'keys' || n > 0)
    .map(([names, n]: [string, number]) => plural(n, names.slice(0, -1)))
    .join(', ');
}

/** Returns the plan with the operations that clients actually invoked, instead of a workload that generates them. */
export function makeExplicit(plan: Plan, events: readonly HistoryEvent[]): ExplicitPlan {
  if (plan.operations !== undefined) return { ...plan, operations: plan.operations };
  const { count } = plan.clients;
  // Only the workload's processes count, not those of the final reads. After an indeterminate outcome, a client
  // continues with its process number plus `count`.
  const processes = new Set(Array.from({ length: count }, (_, client) => client));
  const operations: PlannedOperation[] = [];
  for (const { type, process, time, f, key, value, id } of events) {
    if (typeof process !== 'number' || !processes.has(process)) continue;
    if (type === 'info') processes.add(process + count);
    if (type === 'invoke')
      operations.push({
        client: process % count,
        atNs: time,
        f,
        key: key as number,
        value,
        ...given({ id }),
      });
  }
  return withOperations(plan as ExplicitPlan, operations);
}

export function withOperations(
  plan: ExplicitPlan,
  operations: readonly PlannedOperation[],
): ExplicitPlan {
  return { ...plan, operations, ops: operations.length };
}

export function sizeOf(plan: ExplicitPlan): PlanSize {
  return {
    faults: plan.faults.length,
    operations: plan.operations.length,
    keys: keysOf(plan).length,
    clients: clientsOf(plan).length,
    nodes: plan.nodes.length,
  };
}

export function keysOf(plan: ExplicitPlan): number[] {
  return [...new Set(plan.operations.map(({ key }) => key))];
}

/** Lists the clients that have operations. Clients without operations are dropped as soon as any client is removed. */
export function clientsOf(plan: ExplicitPlan): number[] {
  return [...new Set(plan.operations.map(({ client }) => client))].toSorted((a, b) => a - b);
}
