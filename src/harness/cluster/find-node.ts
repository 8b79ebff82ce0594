import type { NodeName } from '../../base/operation.ts';
import type { NodeInfo } from '../target.ts';

/** Returns the node with this name. Throws if it does not exist. */
export function findNode(infos: readonly NodeInfo[], name: NodeName): NodeInfo {
  const info = infos.find((each) => each.name === name);
  if (info === undefined) throw new Error(`unknown node ${name}`);
  return info;
}
