import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { parseNodeNames } from '../../cluster/supervisor/faults.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';

/** Parses the arguments of a command that takes a list of nodes. Throws a `UserError` if it is empty. */
export function selectNodes(
  { nodes }: ClusterDescription,
  words: readonly string[],
): readonly NodeName[] {
  const names = nodes.map(({ name }) => name);
  const selected = parseNodeNames(words, names);
  if (selected.length > 0) return selected;
  throw new UserError('expected at least one node.', `Nodes of this cluster: ${names.join(', ')}.`);
}
