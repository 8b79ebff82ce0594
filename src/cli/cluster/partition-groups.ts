/**
 * Parses the arguments of `hermes cluster partition`: groups of nodes separated by slashes, as in `n1 n2 / n3`. A
 * single group is isolated from all other nodes. With several groups, unlisted nodes keep all their links.
 */
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { cut } from '../../nemesis/draw.ts';
import type { Link } from '../../nemesis/fault.ts';
import { parseNodeNames } from '../../cluster/supervisor/faults.ts';

/** Returns the links to cut, in both directions. Throws a `UserError` if the groups are invalid. */
export function partitionLinks(words: readonly string[], nodes: readonly NodeName[]): Link[] {
  const groups = parseGroups(words);
  const listedNodes = groups.flat();
  parseNodeNames(listedNodes, nodes);
  const duplicate = listedNodes.find((node, i) => listedNodes.indexOf(node) < i);
  if (duplicate !== undefined) throw new UserError(`${duplicate} is listed more than once.`, USAGE);
  if (groups.length === 1) groups.push(nodes.filter((node) => !listedNodes.includes(node)));
  const links = groups.flatMap((left, i) =>
    groups.slice(i + 1).flatMap((right) => cut(left, right)),
  );
  if (links.length === 0) throw new UserError('this partition cuts no links.', USAGE);
  return links;
}

const USAGE = 'For example: hermes cluster partition n1 n2 / n3';

function parseGroups(words: readonly string[]): NodeName[][] {
  const text = words.join(' ').replaceAll(',', ' ');
  const groups = text.split('/').map((group) => group.split(/\s+/).filter((word) => word !== ''));
  if (groups.some((group) => group.length === 0))
    throw new UserError('a group has no nodes.', USAGE);
  return groups;
}
