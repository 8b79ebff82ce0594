/**
 * What changed at a node between two looks at it: its state, its role, its view, whether it holds a lease. These are
 * lines of `events.jsonl`, so that drawings need not compare samples.
 */
import type { NodeName, NodeStatus } from '../../base/operation.ts';

/** One change. */
export type NodeChange =
  | {
      readonly type: 'state';
      readonly node: NodeName;
      /** `silent`: it did not answer in time. */
      readonly state: NodeStatus['state'] | 'silent';
    }
  | {
      readonly type: 'view';
      readonly node: NodeName;
      readonly epoch: number;
      readonly members: NodeStatus['members'];
    }
  | { readonly type: 'lease'; readonly node: NodeName; readonly held: boolean }
  /** `of`: a leader's first fact, as in `term 3`. */
  | {
      readonly type: 'role';
      readonly node: NodeName;
      readonly role: string;
      readonly of?: string;
    };

/** When it was seen, since the run began. */
export type TimedChange = NodeChange & { readonly timeNs: number };

export class NodeChanges {
  readonly #states = new Map<NodeName, string>();
  readonly #epochs = new Map<NodeName, number>();
  readonly #leases = new Map<NodeName, boolean>();
  readonly #roles = new Map<NodeName, string>();

  /** The changes since the last look. At the first look everything counts as changed. */
  of(node: NodeName, status: NodeStatus | undefined): NodeChange[] {
    const changes: NodeChange[] = [];
    const state = status?.state ?? 'silent';
    if (differs(this.#states, node, state)) changes.push({ type: 'state', node, state });
    if (status === undefined) return changes;
    const { epoch, members, leaseLeftUs } = status;
    if (differs(this.#epochs, node, epoch)) changes.push({ type: 'view', node, epoch, members });
    const held = leaseLeftUs === null || leaseLeftUs > 0;
    // A node that never had a lease needs none.
    const isLeased = leaseLeftUs !== null || this.#leases.has(node);
    if (isLeased && differs(this.#leases, node, held)) changes.push({ type: 'lease', node, held });
    const { role, facts = {} } = status;
    const [fact] = Object.entries(facts);
    const of = role === 'leader' && fact !== undefined ? fact.join(' ') : undefined;
    if (differs(this.#roles, node, `${role} ${of}`))
      changes.push({ type: 'role', node, role, ...(of !== undefined && { of }) });
    return changes;
  }
}

/** Remembers the value. True: it is not the one remembered before. */
function differs<T>(seen: Map<NodeName, T>, node: NodeName, value: T): boolean {
  const same = seen.get(node) === value;
  seen.set(node, value);
  return !same;
}
