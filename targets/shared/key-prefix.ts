import type { NodeInfo } from '../../src/cluster/target-api.ts';
import { isExternal, runNamespace } from './run-namespace.ts';

/** Returns the prefix of a run's keys. With `--address` it is also unique among runs on other machines. */
export function keyPrefix(node: NodeInfo): string {
  return isExternal(node) ? runNamespace(node) : node.run;
}
