/** Creates the testbed for a configuration in this process. */
import { UserError } from '../../../base/user-error.ts';
import type { Target } from '../../target.ts';
import { importFile } from '../../../base/modules/import-file.ts';
import { FRAME_FORMAT, type FrameFormat } from '../../wire/frames.ts';
import { LinkProxy } from '../proxy/link-proxy.ts';
import type { RemoteHost } from '../hosts/remote-host.ts';
import { HostNode } from '../hosts/host-node.ts';
import { HostsNetwork } from '../hosts/hosts-network.ts';
import { NetnsNetwork } from '../netns/netns-network.ts';
import type { Frames, TestbedConfig } from './testbed.ts';
import type { Links } from './links.ts';
import { LocalTestbed } from './local-testbed.ts';
import { LOOPBACK_NETWORK } from './loopback.ts';
import type { OnGroup } from './spawn-group.ts';

export async function createTestbed(
  config: TestbedConfig,
  onGroup?: OnGroup,
): Promise<LocalTestbed> {
  const proxy =
    config.links === 'proxy' ? new LinkProxy(await loadFrameFormat(config.frames)) : undefined;
  if (config.hosts !== undefined) return makeHostsTestbed(config, config.hosts, proxy, onGroup);
  const network =
    config.runtime === 'process'
      ? LOOPBACK_NETWORK
      : new NetnsNetwork({ keep: [config.dir, config.logDir], iptables: config.iptables });
  return new LocalTestbed(config, network, proxy, onGroup);
}

async function loadFrameFormat(frames: Frames): Promise<FrameFormat | undefined> {
  if (frames === null) return undefined;
  if (frames === 'replica') return FRAME_FORMAT;
  const loaded = (await importFile(frames.module)) as { default?: Target };
  if (loaded.default?.frames === undefined)
    throw new UserError(`${frames.module} no longer defines frames.`);
  return loaded.default.frames;
}

/** Creates the testbed of a cluster on remote hosts, where an agent on each host runs the processes. */
function makeHostsTestbed(
  config: TestbedConfig,
  hosts: readonly RemoteHost[],
  proxy: Links | undefined,
  onGroup: OnGroup = () => {},
): LocalTestbed {
  const network = new HostsNetwork({ hosts, dir: config.dir, onGroup });
  return new LocalTestbed(config, network, proxy, onGroup, (node, log, onExit) => {
    const location = { line: () => network.line(node), directory: () => network.directory(node) };
    const handle = new HostNode(location, node, log, onExit);
    network.nodes.set(node, handle);
    return handle;
  });
}
