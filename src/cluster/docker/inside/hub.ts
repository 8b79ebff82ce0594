/**
 * The entry point of a Docker cluster's hub. It runs the link proxies, one address per node, takes RPC calls on stdin
 * and exits when stdin closes. Its argument is `frames` if links carry the built-in store's frames, and `bytes`
 * otherwise.
 */
import { FRAME_FORMAT } from '../../wire/frames.ts';
import { createObjectHandler, Rpc } from '../../control/rpc.ts';
import { runTool } from '../../netns/tool.ts';
import { LinkProxy } from '../../proxy/link-proxy.ts';

export class Hub extends LinkProxy {
  /** Adds an address to the interface on the cluster's network. */
  async addAddress(address: string): Promise<void> {
    await runTool(['ip', 'addr', 'add', address, 'dev', 'eth0']);
  }
}

const hub = new Hub(process.argv[2] === 'frames' ? FRAME_FORMAT : undefined);
void new Rpc(process.stdin, process.stdout, createObjectHandler(hub)).closed.then(() =>
  process.exit(0),
);
