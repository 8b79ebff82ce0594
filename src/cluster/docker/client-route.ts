/**
 * Routes clients to the nodes of an internal Docker network. No ports are published, because a remote engine would have
 * to expose them to its whole network, and old engines let neighbouring machines reach even ports published on
 * loopback.
 */
import { runTool } from '../netns/tool.ts';
import { forward } from '../proxy/forward.ts';
import type { Tunnel } from './tunnel.ts';

/** Forwards a client's connection to an address in the cluster's network. */
export type ClientRoute = Pick<Tunnel, 'forward'>;

/**
 * Returns a direct route if the network's bridge is on this machine, which is not the case if the engine is remote,
 * rootless or in a virtual machine. The bridge is looked up by network id, because another engine may use the same
 * subnet.
 */
export async function directRoute(id: string, gateway: string): Promise<ClientRoute | undefined> {
  const show = ['ip', '-4', '-o', 'addr', 'show', 'dev', `br-${id.slice(0, 12)}`];
  const addresses = await runTool(show).catch(() => '');
  if (!addresses.includes(` ${gateway}/`)) return undefined;
  return {
    // Binding to the bridge's address fails once the bridge is gone, so no traffic leaks through the default route.
    forward: (client, to) => forward(client, [{ ...to, localAddress: gateway, noDelay: true }]),
  };
}
