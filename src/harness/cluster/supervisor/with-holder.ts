/** Helpers for commands that operate on a running cluster. */
import type { NodeStatus } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import type { NodeInfo, Target } from '../../target.ts';
import { holderOf, type HolderClient } from './holder-client.ts';
import type { Description } from './holder-config.ts';
import { nameOfSpec, targetOfSpec } from '../../target/target-of-spec.ts';

/**
 * Runs `act` with a connection to the cluster's supervisor and the cluster's description. Throws a `UserError` if the
 * cluster is not running.
 */
export async function withHolder<T>(
  cluster: string,
  act: (holder: HolderClient, description: Description) => Promise<T>,
): Promise<T> {
  const holder = await holderOf(cluster);
  try {
    return await act(holder, await holder.call('describe', {}));
  } finally {
    holder.close();
  }
}

/** Returns the node with this name. Throws a `UserError` if it does not exist. */
export function nodeOf(
  { nodes }: Pick<Description, 'nodes'>,
  name: string,
): Description['nodes'][number] {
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
export async function changeableTarget(spec: Description['target']): Promise<ChangeableTarget> {
  const target = await targetOfSpec(spec);
  if (target?.members !== undefined && target.status !== undefined)
    return target as ChangeableTarget;
  throw new UserError(
    `${nameOfSpec(spec)} does not support membership changes.`,
    'Nodes can join and leave only with the built-in store, or with a target that defines members and status.',
  );
}

/** Returns the node's status, or undefined if it does not respond. */
export async function statusOf(
  target: Pick<Target, 'status'>,
  node: NodeInfo,
): Promise<NodeStatus | undefined> {
  return target.status?.(node, AbortSignal.timeout(STATUS_WITHIN_MS)).catch(() => undefined);
}

const STATUS_WITHIN_MS = 400;
