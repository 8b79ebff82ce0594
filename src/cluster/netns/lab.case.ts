/**
 * The init process of a test network. It creates the network, starts an agent on each node, forwards datagrams in the
 * hub as the link proxy forwards frames, and takes commands over IPC.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { fileURLToPath } from 'node:url';
import { LAB_PORT, type FromAgent, type ToAgent } from './lab-agent.case.ts';
import { NETNS } from './addresses.ts';
import { type IptablesName, netnsSite } from './site.ts';
import { NodePackets } from './node-packets.ts';
import { prepareMounts } from './unshare.ts';
import { isClean } from './fake-iptables.case.ts';
import { createNetwork, insideNode, removeNode } from './create-network.ts';
import { runTool } from './tool.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { Link } from '../../nemesis/fault.ts';

export type LabCommand =
  | { readonly do: 'cut'; readonly id: number; readonly links: readonly Link[] }
  | {
      readonly do: 'lose';
      readonly id: number;
      readonly links: readonly Link[];
      readonly percent: number;
      readonly burst: number;
    }
  | { readonly do: 'undo'; readonly id: number }
  | { readonly do: 'disconnect'; readonly links: readonly Link[] }
  | { readonly do: 'clean' | 'heard' | 'destroy' }
  | { readonly do: 'agent'; readonly node: string; readonly order: ToAgent };

/** The messages that each node has received since the last query. */
export type Received = Record<string, FromAgent[]>;

async function lab(iptables: IptablesName, nodes: readonly string[]): Promise<void> {
  await prepareMounts([]);
  await createNetwork(nodes);
  const packets = new NodePackets(netnsSite(iptables));
  const agents = new Map<string, ChildProcess>();
  const received: Received = {};
  for (const node of nodes) agents.set(node, await startAgent(node, (received[node] = [])));
  const sockets = await forwarders(nodes);
  process.on('message', ({ number, order }: { number: number; order: LabCommand }) => {
    execute(packets, iptables, agents, received, order)
      .then((response) => process.send?.({ number, answer: response ?? null }))
      .catch((error: Error) => process.send?.({ number, error: error.message }));
  });
  process.on('disconnect', () => process.exit(0));
  process.send?.({ number: 0, answer: sockets.size });
}

async function execute(
  packets: NodePackets,
  iptables: IptablesName,
  agents: ReadonlyMap<string, ChildProcess>,
  received: Received,
  order: LabCommand,
): Promise<Counters | number | boolean | Received | readonly string[] | void> {
  switch (order.do) {
    case 'cut':
      return packets.apply(order.id, order.links, { type: 'cut' });
    case 'lose':
      return packets.apply(order.id, order.links, {
        type: 'lose',
        percent: order.percent,
        burst: order.burst,
      });
    case 'undo':
      return packets.undo(order.id);
    case 'disconnect':
      return packets.disconnect(order.links);
    case 'clean': {
      const saved = [...agents.keys()].map((node) =>
        runTool([...insideNode(node), `${iptables}-save`]),
      );
      return (await Promise.all(saved)).every(isClean);
    }
    case 'heard': {
      const all = structuredClone(received);
      for (const list of Object.values(received)) list.length = 0;
      return all;
    }
    case 'agent':
      agents.get(order.node)?.send(order.order);
      return;
    case 'destroy':
      for (const agent of agents.values()) await ended(agent);
      for (const node of agents.keys()) await removeNode(node);
      return [];
  }
}

function ended(child: ChildProcess): Promise<void> {
  if (child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.on('exit', () => resolve());
    child.kill('SIGKILL');
  });
}

function startAgent(node: string, received: FromAgent[]): Promise<ChildProcess> {
  const entry = fileURLToPath(new URL('./lab-agent.case.ts', import.meta.url));
  const [command, ...args] = [...insideNode(node), process.execPath, entry, NETNS.node(node)];
  const child = spawn(command as string, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  return new Promise((resolve) => {
    child.on('message', (message: FromAgent) => {
      if (message.type === 'ready') resolve(child);
      else received.push(message);
    });
  });
}

/** Listens in the hub at 100 + j for each node j, and forwards datagrams from node i to j from 100 + i. */
async function forwarders(nodes: readonly string[]): Promise<Map<string, Socket>> {
  const sockets = new Map<string, Socket>();
  for (const to of nodes) {
    const socket = createSocket('udp4');
    sockets.set(NETNS.node(to), socket);
    socket.on('message', (text, { address }) =>
      sockets.get(address)?.send(text, LAB_PORT, NETNS.node(to)),
    );
    await new Promise<void>((resolve) => socket.bind(LAB_PORT, NETNS.proxy(to), resolve));
  }
  return sockets;
}

if (import.meta.main) await lab(process.argv[2] as IptablesName, process.argv.slice(3));
