/** Creates the testbed for a configuration in this process. */
import { UserError } from '../../../base/user-error.ts';
import type { Target } from '../../target.ts';
import { importFile } from '../../../base/modules/import-file.ts';
import { FRAME_FORMAT, type FrameFormat } from '../../wire/frames.ts';
import { LinkProxy } from '../proxy/link-proxy.ts';
import { makeHostsTestbed } from '../hosts/hosts-testbed.ts';
import { NetnsNetwork } from '../netns/netns-network.ts';
import type { Frames, TestbedConfig } from './testbed.ts';
import { LocalTestbed } from './local-testbed.ts';
import { LOOPBACK_NETWORK } from './loopback.ts';
import type { OnGroup } from './spawn-group.ts';

export async function makeTestbed(config: TestbedConfig, onGroup?: OnGroup): Promise<LocalTestbed> {
  const proxy = config.links === 'proxy' ? new LinkProxy(await formatOf(config.frames)) : undefined;
  if (config.hosts !== undefined) return makeHostsTestbed(config, config.hosts, proxy, onGroup);
  const network =
    config.runtime === 'process'
      ? LOOPBACK_NETWORK
      : new NetnsNetwork({ keep: [config.dir, config.logDir], iptables: config.iptables });
  return new LocalTestbed(config, network, proxy, onGroup);
}

async function formatOf(frames: Frames): Promise<FrameFormat | undefined> {
  if (frames === null) return undefined;
  if (frames === 'replica') return FRAME_FORMAT;
  const loaded = (await importFile(frames.module)) as { default?: Target };
  if (loaded.default?.frames === undefined)
    throw new UserError(`${frames.module} no longer defines frames.`);
  return loaded.default.frames;
}
