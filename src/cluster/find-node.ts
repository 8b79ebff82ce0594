import type { NodeName } from '../base/operation.ts';
import type { NodeInfo } from './target/node-info.ts';

/** Returns the node with this name. Throws if it does not exist. */
export function findNode(infos: readonly NodeInfo[], name: NodeName): NodeInfo {
  const info = infos.find((each) => each.name === name);
  if (info === undefined) throw new Error(`unknown node ${name}`);
  return info;
}

/** Returns the nodes that clients connect to. In a Compose project, those are only the ones that `--address` names. */
export function clientNodes<T extends NodeInfo>(nodes: readonly T[]): T[] {
  return nodes.filter(
    ({ endpoints, name }) => endpoints?.some((each) => each.name === name) ?? true,
  );
}
