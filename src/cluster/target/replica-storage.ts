/** Determines where a running cluster keeps its data. */
import type { NodeStatus } from '../../base/operation.ts';
import type { Target } from '../target.ts';

/** Only the status of a Hermes or CRAQ replica shows whether it is durable, because that depends on its build and its options. */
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
