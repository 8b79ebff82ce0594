/**
 * Entry of the hub of a cluster in containers: the link proxies, at an address for each node, driven by calls on stdin.
 * Ends when stdin ends. Its argument: `frames` if links carry our replica's frames, or `bytes`.
 */
import { FRAME_FORMAT } from '../../../wire/frames.ts';
import { answerBy, Rpc } from '../../control/rpc.ts';
import { tool } from '../../netns/tool.ts';
import { LinkProxy } from '../../proxy/link-proxy.ts';

class Hub extends LinkProxy {
  /** Adds an address to the interface that leads to the nodes. */
  async address(address: string): Promise<void> {
    await tool(['ip', 'addr', 'add', address, 'dev', 'eth0']);
  }
}

const hub = new Hub(process.argv[2] === 'frames' ? FRAME_FORMAT : undefined);
void new Rpc(process.stdin, process.stdout, answerBy(hub)).closed.then(() => process.exit(0));
