/**
 * Creates the testbed of a Docker cluster. It works like the process testbed, except that nodes are containers and the
 * link proxies run in the hub.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { basename } from 'node:path';
import type { NodeName } from '../../../base/operation.ts';
import { createRemote, type Rpc } from '../control/rpc.ts';
import type { Links } from '../testbed/links.ts';
import type { TestbedConfig } from '../testbed/testbed.ts';
import { LocalTestbed } from '../testbed/local-testbed.ts';
import type { OnGroup } from '../testbed/spawn-group.ts';
import type { DockerConfig } from './docker-config.ts';
import { DockerNetwork } from './docker-network.ts';
import { DockerNode } from './docker-node.ts';
import { Engine } from './engine.ts';
import { EngineWatchdog } from './engine-watchdog.ts';
import { LABEL } from './labels.ts';

export function makeDockerTestbed(
  config: TestbedConfig,
  docker: DockerConfig,
  onGroup: OnGroup,
): LocalTestbed {
  const engine = new Engine(docker.engine);
  const id = randomBytes(6).toString('hex');
  const labels = {
    [LABEL.cluster]: basename(config.dir),
    [LABEL.id]: id,
    [LABEL.dir]: config.dir,
    [LABEL.host]: hostname(),
  };
  const framed = config.frames === 'replica' ? 'frames' : 'bytes';
  const hub = config.links === 'proxy' ? framed : 'none';
  const guard = new EngineWatchdog(engine, id);
  const network = new DockerNetwork({ config: docker, engine, labels, hub, onGroup, guard });
  const links = hub === 'none' ? undefined : hubLinks(network.hub);
  const nodes = new Map<NodeName, DockerNode>();
  network.events.onEvent = (action, container) => {
    for (const node of nodes.values())
      if (network.program(node.node) === container) node.handleEvent(action);
  };
  const testbed: LocalTestbed = new LocalTestbed(
    config,
    network,
    links,
    onGroup,
    (node, log, onExit) => {
      // The container is waiting for its launch line, so the node is restarted in the usual way.
      const restart = (): void => void testbed.restart(node).catch(() => {});
      const handle = new DockerNode(network, node, log, onExit, restart);
      nodes.set(node, handle);
      return handle;
    },
  );
  return testbed;
}

/** Controls the link proxies in the hub. `hub` returns the connection to it, once it has started. */
function hubLinks(hub: () => Rpc): Links {
  const inHub = createRemote<Links>(hub);
  return {
    listen: inHub('listen'),
    apply: inHub('apply'),
    undo: inHub('undo'),
    disconnect: inHub('disconnect'),
    // This fails only if the hub has exited, in which case there is nothing to forget.
    forget: (node) =>
      void hub()
        .call('forget', [node])
        .catch(() => {}),
    // The hub stops with its container.
    close: () => {},
  };
}
