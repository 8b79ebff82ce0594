/** Gives simulated nodes the disk probe of a real host, which the simulator otherwise omits. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { MAX_SYNC_MS } from '../server/disk-probe.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { SimSystem } from './sim-system.ts';

const PROBED = 'PROBED';

/** Lets the protocol receive the result of a probe as an admin command. */
export function acceptProbes(protocol: Protocol): Protocol {
  return {
    ...protocol,
    admin: (words) => (words[0] === PROBED ? protocol.healthyDiskCommand : protocol.admin?.(words)),
  };
}

/** Answers the probes of the nodes that exist now, unless their syncs are delayed for too long. */
export function answerProbes(system: SimSystem, getDelayMs: (node: NodeName) => number): void {
  const { world } = system;
  for (const host of world.hosts) {
    const probeDisk = (): void => {
      const delayMs = getDelayMs(nodeName(host.id));
      if (delayMs <= MAX_SYNC_MS)
        system.at(system.nowNs() + (1 + delayMs) * 1e6, () => world.admin(host.id, [PROBED]));
    };
    Object.assign(host, { probeDisk });
  }
}
