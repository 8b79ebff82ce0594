/**
 * Tests crashes, restarts, joins and leaves with real processes. Acknowledged writes must survive, and nodes must
 * reject the requests that they cannot serve. `cluster/promises.cluster.test.ts` covers the loss of a majority
 * and of a disk.
 */
import { expect, test } from 'vitest';
import {
  Connection,
  eventually,
  pause,
  waitUntilServing,
  startReplicas,
  status,
  type TestReplica,
} from './replicas.case.ts';

type Three = [TestReplica, TestReplica, TestReplica];

async function kill(node: TestReplica): Promise<void> {
  node.kill('SIGKILL');
  await node.exited();
}

/** Writes through one node until stopped, and fails over to the next node when it goes down. */
class Load {
  readonly written = new Map<string, string>();
  readonly #nodes: readonly TestReplica[];
  #running = true;
  #done: Promise<void>;
  ok = 0;
  unknown = 0;
  refused = 0;
  /** The longest time in ms without a response from a running node. */
  gapMs = 0;

  constructor(nodes: readonly TestReplica[], name: string) {
    this.#nodes = nodes;
    this.#done = this.#run(name);
  }

  async stop(): Promise<void> {
    this.#running = false;
    await this.#done;
  }

  async #run(name: string): Promise<void> {
    for (let i = 0; this.#running;) {
      const node = this.#nodes[i++ % this.#nodes.length] as TestReplica;
      try {
        await using client = await Connection.open(node.port);
        await this.#write(client, name);
      } catch {
        await pause(5);
      }
    }
  }

  /** Writes until the node rejects a request or goes down. */
  async #write(client: Connection, name: string): Promise<void> {
    while (this.#running) {
      const value = String(this.ok + this.unknown + this.refused);
      const key = `${name}:${value}`;
      const startedAt = performance.now();
      const [set, added] = await Promise.all([
        client.command(`SET ${key} ${value}`),
        client.command(`INCR ${name}`),
      ]);
      if (set === 'OK') this.written.set(key, value);
      if (added.startsWith(':')) this.ok++;
      else if (added.startsWith('-UNKNOWN')) this.unknown++;
      else this.refused++;
      if (!added.startsWith(':')) return;
      this.gapMs = Math.max(this.gapMs, performance.now() - startedAt);
    }
  }
}

test('loses no acknowledged write when each node in turn is killed and restarted under load', async () => {
  await using cluster = await startReplicas(3);
  const loads = ['a', 'b'].map((name) => new Load(cluster.nodes, name));
  for (const node of cluster.nodes) {
    await pause(300);
    await kill(node);
    await node.restart();
    await waitUntilServing(node);
  }
  await Promise.all(loads.map((load) => load.stop()));
  for (const node of cluster.nodes) {
    await using client = await Connection.open(node.port);
    for (const [i, name] of ['a', 'b'].entries()) {
      const { written, ok, unknown } = loads[i] as Load;
      expect(ok).toBeGreaterThan(50);
      const sum = Number(await client.command(`GET ${name}`));
      expect(sum).toBeGreaterThanOrEqual(ok);
      // A request on a lost connection is indeterminate.
      expect(sum).toBeLessThanOrEqual(ok + unknown + cluster.nodes.length);
      const keys = [...written.keys()];
      const values = await Promise.all(keys.map((key) => client.command(`GET ${key}`)));
      expect(values).toEqual([...written.values()]);
    }
  }
  const gaps = loads.map(({ gapMs }) => Math.round(gapMs));
  console.log(`longest wait for an update at a live node: ${Math.max(...gaps)} ms`);
}, 120_000);

test('a new node joins, serves, leaves and rejoins without changing the acceptors', async () => {
  await using cluster = await startReplicas(3);
  const [n1] = cluster.nodes as Three;
  await using old = await Connection.open(n1.port);
  expect(await old.command('SET k v')).toBe('OK');
  const n4 = await cluster.add();
  await using admin = await Connection.open(n4.port);
  await using client = await Connection.open(n4.port);
  expect(await admin.command('HERMES JOIN')).toBe('OK');
  expect(await client.command('GET k')).toBe('v');
  expect(await client.command('SET k w')).toBe('OK');
  expect(await old.command('GET k')).toBe('w');
  expect(await status(n4)).toMatchObject({ vote: 'none', acceptors: [0, 1, 2] });
  expect(await admin.command('HERMES LEAVE')).toBe('OK');
  expect((await status(n4)).state).toBe('left');
  expect(await client.command('GET k')).toMatch(/^-NOTMEMBER /);
  expect((await status(n1)).members.map(({ id }) => id)).toEqual([0, 1, 2]);
  // It stays out of the view even after a restart.
  await kill(n4);
  await n4.restart();
  await pause(1500);
  expect((await status(n4)).state).toBe('left');
  await using rejoined = await Connection.open(n4.port);
  expect(await rejoined.command('HERMES JOIN')).toBe('OK');
  expect(await rejoined.command('GET k')).toBe('w');
}, 60_000);

test('returns LOST for every operation after all members have lost their memory', async () => {
  await using cluster = await startReplicas(3, ['--option', 'durable=false']);
  await Promise.all(cluster.nodes.map(kill));
  await Promise.all(cluster.nodes.map((node) => node.restart()));
  for (const node of cluster.nodes) {
    await eventually(async () => (await status(node)).state === 'lost');
    await using client = await Connection.open(node.port);
    for (const line of ['GET k', 'SET k v', 'INCR k', 'DEL k', 'MGET a b', 'HERMES JOIN']) {
      expect(await client.command(line), line).toMatch(/^-LOST .* hermes cluster reset /);
    }
    expect(node.log().some(({ event }) => event?.startsWith('LOST: '))).toBe(true);
  }
}, 60_000);
