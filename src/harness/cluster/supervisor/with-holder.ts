/** What commands on a running cluster need: its holder, its target, its nodes. */
import type { NodeStatus } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import type { NodeInfo, Target } from '../../target.ts';
import { holderOf, type HolderClient } from './holder-client.ts';
import type { Description } from './holder-config.ts';
import { nameOfSpec, targetOfSpec } from '../../target/target-of-spec.ts';

/**
 * Connects to the holder of a cluster while `act` runs, which also gets the cluster's description. Throws a `UserError`
 * if there is no such cluster.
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

/** The node with this name. Throws a `UserError` if there is none. */
export function nodeOf(
  { nodes }: Pick<Description, 'nodes'>,
  name: string,
): Description['nodes'][number] {
  const node = nodes.find((each) => each.name === name);
  if (node !== undefined) return node;
  throw new UserError(
    `there is no node ${name}.`,
    `Nodes: ${nodes.map((each) => each.name).join(', ')}.`,
  );
}

/** A target whose members can change. */
export type ChangeableTarget = Target & Required<Pick<Target, 'members' | 'status'>>;

/** Throws a `UserError` on a target whose members are fixed. */
export async function changeableTarget(spec: Description['target']): Promise<ChangeableTarget> {
  const target = await targetOfSpec(spec);
  if (target?.members !== undefined && target.status !== undefined)
    return target as ChangeableTarget;
  throw new UserError(
    `the members of ${nameOfSpec(spec)} are fixed from the start.`,
    'Joining and leaving works on clusters of our replicas, and of targets with members and status.',
  );
}

/** The node's status; undefined: it does not answer. */
export async function statusOf(
  target: Pick<Target, 'status'>,
  node: NodeInfo,
): Promise<NodeStatus | undefined> {
  return target.status?.(node, AbortSignal.timeout(STATUS_WITHIN_MS)).catch(() => undefined);
}

const STATUS_WITHIN_MS = 400;
