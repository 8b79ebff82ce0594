/** Waits until every node is serving again after all faults are healed, or until the deadline. */
import type { NodeName, NodeStatus } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';

/** A node that did not recover. */
export interface NotRecovered {
  readonly node: NodeName;
  /** The state that the node reports, or `silent` if it does not respond. */
  readonly state: NodeStatus['state'] | 'silent';
}

export interface AwaitServingOptions {
  readonly system: Pick<System, 'nowNs' | 'at' | 'status'>;
  readonly nodes: readonly NodeName[];
  /**
   * The last status of each node. If no node ever reported one, the system does not support statuses and there is
   * nothing to wait for.
   */
  readonly known: ReadonlyMap<NodeName, NodeStatus | undefined>;
  /** The deadline, in system time. */
  readonly untilNs: number;
}

const POLL_NS = 100e6;

/**
 * Waits for the nodes to serve and calls `done` with those that do not. It gives up at once if all nodes have lost
 * their data, because only an operator can fix that.
 */
export function awaitServing(
  options: AwaitServingOptions,
  done: (notRecovered: readonly NotRecovered[]) => void,
): void {
  const { system, nodes, known, untilNs } = options;
  if (nodes.length === 0 || [...known.values()].every((status) => status === undefined))
    return done([]);
  const states = new Map<NodeName, NotRecovered['state']>();
  let pending = nodes.length;
  const poll = (node: NodeName): void => {
    system.status(node, (status) => {
      states.set(node, status?.state ?? 'silent');
      pending -= 1;
      if (pending === 0) evaluate();
    });
  };
  const evaluate = (): void => {
    const notServing = nodes.flatMap((node) => {
      const state = states.get(node) ?? 'silent';
      return state === 'serving' ? [] : [{ node, state }];
    });
    const allLost =
      notServing.length === nodes.length && notServing.every(({ state }) => state === 'lost');
    if (notServing.length === 0 || allLost || system.nowNs() > untilNs) return done(notServing);
    pending = notServing.length;
    system.at(system.nowNs() + POLL_NS, () => notServing.forEach(({ node }) => poll(node)));
  };
  nodes.forEach(poll);
}
