/** Determines where a running cluster keeps its data. */
import type { NodeStatus } from '../../base/operation.ts';
import type { Target } from '../target.ts';

/** A Hermes or CRAQ replica that an earlier build has started is not durable, whatever its protocol declares today. */
export function keepsOnlyMemory(status: NodeStatus | undefined): boolean {
  return status?.acceptors !== undefined && status.facts?.['storage'] !== 'disk';
}

/** Returns whether a crash of all nodes may lose the data. */
export function mayLoseData(
  { survives }: Target,
  statuses: readonly (NodeStatus | undefined)[],
): boolean {
  return survives?.data === 'memory' || statuses.some(keepsOnlyMemory);
}
