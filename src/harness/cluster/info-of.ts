import type { NodeName } from '../../base/operation.ts';
import type { NodeInfo } from '../target.ts';

/** The node with this name. Throws if there is none. */
export function infoOf(infos: readonly NodeInfo[], name: NodeName): NodeInfo {
  const info = infos.find((each) => each.name === name);
  if (info === undefined) throw new Error(`there is no node ${name}`);
  return info;
}
