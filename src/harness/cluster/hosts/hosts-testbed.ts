/**
 * Creates the testbed of a cluster on remote hosts. It works like the process testbed, except that an agent on each
 * host runs the processes.
 */
import type { TestbedConfig } from '../testbed/testbed.ts';
import { LocalTestbed } from '../testbed/local-testbed.ts';
import type { Links } from '../testbed/links.ts';
import type { OnGroup } from '../testbed/spawn-group.ts';
import type { FarHost } from './far-host.ts';
import { HostNode } from './host-node.ts';
import { HostsNetwork } from './hosts-network.ts';

export function makeHostsTestbed(
  config: TestbedConfig,
  hosts: readonly FarHost[],
  proxy: Links | undefined,
  onGroup: OnGroup = () => {},
): LocalTestbed {
  const network = new HostsNetwork({ hosts, dir: config.dir, onGroup });
  return new LocalTestbed(config, network, proxy, onGroup, (node, log, onExit) => {
    const place = { line: () => network.line(node), folder: () => network.folder(node) };
    const made = new HostNode(place, node, log, onExit);
    network.nodes.set(node, made);
    return made;
  });
}
