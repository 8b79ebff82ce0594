/** The link proxies of a cluster in containers, which run in its hub. */
import { remote, type Rpc } from '../control/rpc.ts';
import type { Links } from '../testbed/links.ts';

/** `hub`: gives the connection to the hub, once there is one. */
export function hubLinks(hub: () => Rpc): Links {
  const inHub = remote<Links>(hub);
  return {
    listen: inHub('listen'),
    apply: inHub('apply'),
    undo: inHub('undo'),
    disconnect: inHub('disconnect'),
    // Fails only if the hub is gone, and then there is nothing to forget.
    forget: (node) =>
      void hub()
        .call('forget', [node])
        .catch(() => {}),
    // The hub ends with its container.
    close: () => {},
  };
}
