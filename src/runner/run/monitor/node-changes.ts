/**
 * Detects changes in a node's state, role, view and lease between two samples. They are written to `events.jsonl`, so
 * that charts need not compare samples.
 */
import type { NodeName, NodeStatus } from '../../../base/operation.ts';

export type NodeChange =
  | {
      readonly type: 'state';
      readonly node: NodeName;
      /** `silent` means that the node did not respond in time. */
      readonly state: NodeStatus['state'] | 'silent';
    }
  | {
      readonly type: 'view';
      readonly node: NodeName;
      readonly epoch: number;
      readonly members: NodeStatus['members'];
    }
  | { readonly type: 'lease'; readonly node: NodeName; readonly held: boolean }
  /** For a leader, `of` is its first status field, such as `term 3`. */
  | {
      readonly type: 'role';
      readonly node: NodeName;
      readonly role: string;
      readonly of?: string;
    };

/** A change with the time at which it was observed, relative to the start of the run. */
export type TimedChange = NodeChange & { readonly timeNs: number };

export class NodeChanges {
  readonly #states = new Map<NodeName, string>();
  readonly #epochs = new Map<NodeName, number>();
  readonly #leases = new Map<NodeName, boolean>();
  readonly #roles = new Map<NodeName, string>();

  /** Returns the changes since the previous sample. In the first sample, everything counts as changed. */
  of(node: NodeName, status: NodeStatus | undefined): NodeChange[] {
    const changes: NodeChange[] = [];
    const state = status?.state ?? 'silent';
    if (storeIfChanged(this.#states, node, state)) changes.push({ type: 'state', node, state });
    if (status === undefined) return changes;
    const { epoch, members, leaseLeftUs } = status;
    if (storeIfChanged(this.#epochs, node, epoch))
      changes.push({ type: 'view', node, epoch, members });
    const held = leaseLeftUs === null || leaseLeftUs > 0;
    // Lease changes are reported only for nodes that have had a lease, since other protocols use none.
    const isLeased = leaseLeftUs !== null || this.#leases.has(node);
    if (isLeased && storeIfChanged(this.#leases, node, held))
      changes.push({ type: 'lease', node, held });
    const { role, facts = {} } = status;
    const [fact] = Object.entries(facts);
    const of = role === 'leader' && fact !== undefined ? fact.join(' ') : undefined;
    if (storeIfChanged(this.#roles, node, `${role} ${of}`))
      changes.push({ type: 'role', node, role, ...(of !== undefined && { of }) });
    return changes;
  }
}

/** Stores the value and returns whether it differs from the previous one. */
function storeIfChanged<T>(seen: Map<NodeName, T>, node: NodeName, value: T): boolean {
  const same = seen.get(node) === value;
  seen.set(node, value);
  return !same;
}
