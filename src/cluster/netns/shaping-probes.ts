/**
 * Probes which link faults the kernel supports. The probes use one node's loopback interface, which carries no cluster
 * traffic, and clean up after themselves.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeName } from '../../base/operation.ts';
import { qdiscArgs } from './shaping.ts';
import type { Site } from './site.ts';
import { runTool } from './tool.ts';

/** How long a reset connection may take to close. */
const RESET_TIMEOUT_MS = 500;

/** Probes netem under an htb class, which delays, reorders, corrupts and duplicates the packets of a single link. */
export function probeNetem(site: Site, node: NodeName): Promise<true | string> {
  const delay = qdiscArgs({ type: 'delay', delayMs: 1, jitterMs: 0, distribution: 'uniform' });
  return probeQdisc(site, node, delay, 'sch_netem');
}

/** Probes tbf under an htb class, which limits the rate of a single link. */
export function probeRate(site: Site, node: NodeName): Promise<true | string> {
  return probeQdisc(site, node, qdiscArgs({ type: 'rate', kbit: 1000 }), 'sch_tbf');
}

/** Probes packet duplication with an iptables rule. */
export async function probeDuplication(site: Site, node: NodeName): Promise<true | string> {
  const match = ['-d', '192.0.2.1', '-m', 'owner', '--socket-exists'];
  const rule = ['OUTPUT', ...match, '-j', 'TEE', '--gateway', '192.0.2.1'];
  return probeModule('xt_TEE with xt_owner', async () => {
    await site.run(node, ['iptables', '-w', '5', '-A', ...rule]);
    expectIn(await site.run(node, ['iptables', '-S', 'OUTPUT']), 'TEE');
    await site.run(node, ['iptables', '-w', '5', '-D', ...rule]);
  });
}

/** Resets a TCP connection from this process to itself. Throws an error with the message `failure` if it stays open. */
export async function probeDisconnect(host: string, failure: string): Promise<void> {
  const server = createServer((socket) => socket.on('error', () => {}));
  server.listen(0, host);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = connect(port, host);
  try {
    await once(socket, 'connect');
    socket.on('error', () => {});
    const closed = new Promise((resolve) => socket.once('close', () => resolve(true)));
    await runTool(['ss', '-HKtn', `( dst ${host} and dport = :${port} )`]);
    const wasReset = await Promise.race([closed, sleep(RESET_TIMEOUT_MS, false, { ref: false })]);
    if (wasReset === false) throw new Error(failure);
  } finally {
    socket.destroy();
    server.close();
  }
}

function probeQdisc(
  site: Site,
  node: NodeName,
  qdisc: string,
  module: string,
): Promise<true | string> {
  const lines = [
    'qdisc add dev lo root handle 1: htb',
    'class add dev lo parent 1: classid 1:10 htb rate 1gbit quantum 60000',
    `qdisc add dev lo parent 1:10 handle 10: ${qdisc}`,
    'filter add dev lo parent 1: protocol ip prio 1 u32 match ip dst 192.0.2.1/32 flowid 1:10',
  ];
  return probeModule(module, async () => {
    try {
      await site.run(node, ['tc', '-batch', '-'], `${lines.join('\n')}\n`);
      const kind = qdisc.split(' ')[0] as string;
      expectIn(await site.run(node, ['tc', 'qdisc', 'show', 'dev', 'lo']), kind);
    } finally {
      // The qdisc does not exist if the first command failed.
      await site.run(node, ['tc', 'qdisc', 'del', 'dev', 'lo', 'root']).catch(() => {});
    }
  });
}

/**
 * Throws unless the output mentions `qdisc`. The exit code is not enough, because on a node without a network every
 * command succeeds and prints nothing.
 */
function expectIn(output: string, qdisc: string): void {
  if (!output.includes(qdisc))
    throw new Error(`cannot probe ${qdisc} because the node currently has no network`);
}

/** Returns whether a failure may go away on retry. Only a missing kernel module is permanent. */
export function isTransient(result: true | string): boolean {
  return result !== true && !result.startsWith(MISSING_MODULE_PREFIX);
}

const MISSING_MODULE_PREFIX = 'the kernel has no ';

/** Matches the errors with which tc and iptables report a missing kernel module. */
const NO_MODULE =
  /kind is unknown|No chain\/target\/match|Extension .* is not supported|missing kernel module/i;

async function probeModule(module: string, work: () => Promise<void>): Promise<true | string> {
  const output = await attempt(work);
  return output !== true && NO_MODULE.test(output) ? `${MISSING_MODULE_PREFIX}${module}` : output;
}

/** Runs `work` and returns true, or the error message if it throws. */
export async function attempt(work: () => Promise<unknown>): Promise<true | string> {
  try {
    await work();
    return true;
  } catch (error) {
    return (error as Error).message;
  }
}
