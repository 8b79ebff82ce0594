/** Helpers for commands that operate on a running cluster. */
import type { NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { Target } from '../target.ts';
import { requireSupervisor, type SupervisorClient } from './supervisor-client.ts';
import type { ClusterDescription } from './supervisor-config.ts';
import { nameOfSpec, restoreTarget } from '../target/restore-target.ts';
import { isReplica } from '../target/target-spec.ts';

/**
 * Runs `act` with a connection to the cluster's supervisor and the cluster's description. Throws a `UserError` if the
 * cluster is not running.
 */
export async function withSupervisor<T>(
  cluster: string,
  act: (supervisor: SupervisorClient, description: ClusterDescription) => Promise<T>,
): Promise<T> {
  const supervisor = await requireSupervisor(cluster);
  try {
    return await act(supervisor, await supervisor.call('describe', {}));
  } finally {
    supervisor.close();
  }
}

/** Returns the node with this name. Throws a `UserError` if it does not exist. */
export function requireNode(
  { nodes }: Pick<ClusterDescription, 'nodes'>,
  name: string,
): ClusterDescription['nodes'][number] {
  const node = nodes.find((each) => each.name === name);
  if (node !== undefined) return node;
  throw new UserError(
    `unknown node ${name}.`,
    `Nodes: ${nodes.map((each) => each.name).join(', ')}.`,
  );
}

/** A target that supports membership changes. */
export type ChangeableTarget = Target & Required<Pick<Target, 'members' | 'status'>>;

/** Loads the target. Throws a `UserError` if it does not support membership changes. */
export async function loadChangeableTarget(
  spec: ClusterDescription['target'],
): Promise<ChangeableTarget> {
  const target = await restoreTarget(spec);
  if (target?.members !== undefined && target.status !== undefined)
    return target as ChangeableTarget;
  throw new UserError(
    `${nameOfSpec(spec)} does not ${isReplica(spec) ? 'support' : 'declare'} membership changes.`,
    isReplica(spec)
      ? 'Its members are fixed at the start. Start another cluster with more nodes, or with a protocol such as hermes or raft.'
      : 'Nodes can join and leave only with the built-in store, or with a target that defines members and status.',
  );
}

/** Returns the node's status, or undefined if it does not respond. */
export async function fetchStatus(
  target: Pick<Target, 'status'>,
  node: NodeInfo,
): Promise<NodeStatus | undefined> {
  return target.status?.(node, AbortSignal.timeout(STATUS_TIMEOUT_MS)).catch(() => undefined);
}

const STATUS_TIMEOUT_MS = 400;
