/** Controls the link proxies of a Docker cluster, which run in its hub. */
import { remote, type Rpc } from '../control/rpc.ts';
import type { Links } from '../testbed/links.ts';

/** @param hub Returns the connection to the hub, once the hub has started. */
export function hubLinks(hub: () => Rpc): Links {
  const inHub = remote<Links>(hub);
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
