/** Compares the simulator's messages per request at the busiest node with real replicas and with closed forms. */
import { expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import {
  Connection,
  pause,
  startReplicas,
  status,
  type TestReplica,
} from '../../kv/server/replicas.case.ts';
import { resolveProtocolMode } from '../subject.ts';
import { simulateLoad } from './simulate-load.ts';
import { COSTS } from './simulate-paper-figures.ts';

const NODES = 5;
const WRITES = 50;
const IN_FLIGHT = 64;
/** Four heartbeat intervals. */
const IDLE_MS = 2000;
/** The number of real heartbeats is an estimate, and the simulator draws its requests randomly. */
const TOLERANCE = 0.1;

/** The messages per write at the busiest node, if nothing is batched and each node receives an equal share. */
const CLOSED_FORMS = {
  // The coordinator exchanges INV, ACK and VAL with each follower, and every node coordinates its share.
  hermes: (6 * (NODES - 1)) / NODES,
  // A middle node receives and sends PUT and CLEAN, and forwards its share to the head.
  craq: 4 + 1 / NODES,
  // The leader exchanges PROPOSE and ACK with each follower. A follower's write adds FORWARD, COMMIT and HEARD.
  'zab:local': 2 * (NODES - 1) + (3 * (NODES - 1)) / NODES,
};
type Store = keyof typeof CLOSED_FORMS;

async function countFrames(nodes: readonly TestReplica[]): Promise<number[]> {
  const statuses = await Promise.all(nodes.map(status));
  return statuses.map(({ counters }) => counters['framesSent']! + counters['framesReceived']!);
}

async function countFramesDuring(nodes: readonly TestReplica[], work: () => Promise<unknown>) {
  const before = await countFrames(nodes);
  const startMs = performance.now();
  await work();
  const after = await countFrames(nodes);
  return { frames: after.map((n, i) => n - before[i]!), ms: performance.now() - startMs };
}

/** Sends `count` requests one after another, to each of the nodes in turn. */
async function runClient(
  nodes: readonly TestReplica[],
  name: string,
  count: number,
): Promise<void> {
  const connections = await Promise.all(nodes.map(({ port }) => Connection.open(port)));
  for (let i = 0; i < count; i++) {
    const connection = connections[Math.floor((i * nodes.length) / count)] as Connection;
    const isWrite = (i * WRITES) % 100 < WRITES;
    const command = isWrite ? `SET ${name}-${i} v` : `GET ${name}-${i}`;
    expect(await connection.command(command)).not.toMatch(/^-/);
  }
  for (const connection of connections) await connection[Symbol.asyncDispose]();
}

/** Runs a client for each group of nodes, and returns the messages per request at the busiest node. */
async function measure(
  nodes: readonly TestReplica[],
  groups: readonly (readonly TestReplica[])[],
  count: number,
): Promise<number> {
  const idle = await countFramesDuring(nodes, () => pause(IDLE_MS));
  const { frames, ms } = await countFramesDuring(nodes, () =>
    Promise.all(groups.map((group, i) => runClient(group, `k${i}`, count))),
  );
  // Heartbeats are subtracted, because their share of the messages grows on a slow machine.
  const forRequests = frames.map((n, i) => n - (idle.frames[i]! * ms) / idle.ms);
  return Math.max(...forRequests) / (groups.length * count);
}

function expectClose(actual: number, expected: number): void {
  expect(Math.abs(actual / expected - 1), `${actual} against ${expected}`).toBeLessThan(TOLERANCE);
}

test.each(selectVariants(Object.keys(CLOSED_FORMS) as Store[]))('%s', async (store) => {
  const { protocol, mode } = resolveProtocolMode(store);
  const flags = ['--protocol', protocol.name, '--mode', mode.name, '--time-scale', '10'];
  await using cluster = await startReplicas(NODES, flags);
  const { nodes } = cluster;
  const load = {
    store,
    nodes: NODES,
    writes: WRITES,
    chosen: 'uniform',
    inFlight: IN_FLIGHT,
  } as const;
  const closedForm = (CLOSED_FORMS[store] * WRITES) / 100;

  // Requests that do not overlap cannot be batched.
  const sequential = await measure(nodes, [nodes], 1000);
  const light = simulateLoad({ ...load, rate: 10_000 }, COSTS, 1).busiestMessages;
  expectClose(sequential, closedForm);
  expectClose(light, closedForm);
  expectClose(light, sequential);

  const groups = nodes.flatMap((node) => Array.from({ length: IN_FLIGHT }, () => [node]));
  const concurrent = await measure(nodes, groups, 30);
  const saturated = simulateLoad(load, COSTS, 1).busiestMessages;
  // The size of ZAB's batches depends on the machine's timing, so only their effect is checked.
  if (store === 'zab:local') expect(Math.max(concurrent, saturated)).toBeLessThan(closedForm / 2);
  else expectClose(saturated, concurrent);
});
