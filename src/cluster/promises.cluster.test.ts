/**
 * Tests the protocol's guarantees when their assumptions are deliberately violated. A request must then be rejected or
 * return LOST, and never return stale or empty data.
 */
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import type { NodeName, NodeStatus, Op, Outcome, Value } from '../base/operation.ts';
import type { Injection } from '../nemesis/fault.ts';
import type { System } from './system.ts';
import { resetCluster, resetNode } from '../cli/cluster/reset.ts';
import type { ProgressObserver } from '../cli/cluster/members.ts';
import { requireSupervisor } from './supervisor/supervisor-client.ts';
import { usePrivateStateDirectory } from './lab.case.ts';
import { attachCluster } from './open-cluster.ts';
import { RUNTIMES } from './runtimes.ts';
import { replicaTarget } from '../kv/target/replica.ts';

const ALL = ['n1', 'n2', 'n3'];
const state = usePrivateStateDirectory();
let lab: Lab | undefined;
afterEach(async () => {
  await lab?.stop();
  lab = undefined;
});
afterAll(() => state.remove());

/** A three-node cluster and a client's view of it. */
class Lab {
  readonly name: string;
  readonly system: System;
  /** The system that clients use. A reset creates a new cluster, so clients must attach again. */
  #front: System;
  #id = 0;

  private constructor(name: string, system: System) {
    this.name = name;
    this.system = system;
    this.#front = system;
  }

  static async open(name: string, options: Record<string, boolean> = {}): Promise<Lab> {
    const system = await RUNTIMES.process.open(
      replicaTarget({ protocol: 'hermes', options }),
      { name, nodes: ALL, links: 'proxy' },
      () => {},
      new AbortController().signal,
    );
    return (lab = new Lab(name, system));
  }

  async submit(node: NodeName, op: Op): Promise<Outcome> {
    const session = this.#front.session(node);
    try {
      await new Promise<void>((up) => session.onUp(up));
      return await new Promise((done) => session.submit(op, done));
    } finally {
      session.close();
    }
  }

  write(node: NodeName, key: number, value: Value): Promise<Outcome> {
    return this.submit(node, { f: 'write', key, value });
  }

  read(node: NodeName, key: number): Promise<Outcome> {
    return this.submit(node, { f: 'read', key, value: null });
  }

  status(node: NodeName): Promise<NodeStatus | undefined> {
    return new Promise((done) => this.#front.status(node, done));
  }

  async states(): Promise<(string | undefined)[]> {
    return (await Promise.all(ALL.map((node) => this.status(node)))).map((output) => output?.state);
  }

  /** Kills the nodes simultaneously and returns a function that restarts them. */
  async kill(nodes: readonly NodeName[]): Promise<() => Promise<void>> {
    const id = ++this.#id;
    const fault: Injection = { id, ...KILL, nodes };
    const report = await new Promise((done) => this.system.inject(fault, done));
    expect(report).toMatchObject({ bitten: true, counters: { killed: nodes.length } });
    return async () => {
      const undone = await new Promise((done) => this.system.undo(id, done));
      expect(undone).toMatchObject({ counters: { restarted: nodes.length } });
    };
  }

  /** Resets the whole cluster and returns the lines that the user would see. */
  async reset(): Promise<readonly string[]> {
    const { lines } = await resetCluster(this.name, WATCH);
    // Clients of the old cluster must not recognize the new nodes.
    expect(await this.status('n1')).toBeUndefined();
    this.#front = await attachCluster(this.name, replicaTarget({ protocol: 'hermes' }));
    return lines;
  }

  async stop(): Promise<void> {
    if (this.#front !== this.system) await this.#front.stop();
    await this.system.stop();
  }

  /** Restarts the nodes with empty disks. */
  async wipe(nodes: readonly NodeName[]): Promise<void> {
    const supervisor = await requireSupervisor(this.name);
    await Promise.all(nodes.map((node) => supervisor.call('wipe', { node })));
    supervisor.close();
  }
}

const KILL = { kind: 'kill', shape: '', atNs: 0, forNs: 0, links: [], params: {} } as const;

const WATCH: ProgressObserver = {
  onPhase: () => {},
  onState: () => {},
  signal: new AbortController().signal,
};

/** Polls until the condition holds. On timeout, fails with the last value. */
async function eventually<T>(poll: () => Promise<T>, holds: (seen: T) => boolean): Promise<T> {
  let seen = await poll();
  for (let i = 0; i < 400 && !holds(seen); i++) {
    await new Promise((resolve) => setTimeout(resolve, 50));
    seen = await poll();
  }
  expect(holds(seen), `at last: ${JSON.stringify(seen)}`).toBe(true);
  return seen;
}

const ok = ({ type }: Outcome): boolean => type === 'ok';
const isAll = (wanted: string) => (states: readonly unknown[]) =>
  states.every((each) => each === wanted);

/** Reads a key from the nodes while `work` runs, and returns the results. */
async function readingDuring(
  { read }: { read: (node: NodeName) => Promise<Outcome> },
  nodes: readonly NodeName[],
  work: () => Promise<unknown>,
): Promise<Outcome[]> {
  const seen: Outcome[] = [];
  let over = false;
  const readers = nodes.map(async (node) => {
    while (!over) seen.push(await read(node));
  });
  await work();
  over = true;
  await Promise.race([Promise.all(readers), new Promise((resolve) => setTimeout(resolve, 2_000))]);
  return seen;
}

describe('protocol guarantees', () => {
  test('returns LOST instead of stale or empty data when all memory is lost, until a reset (nightly)', async () => {
    const lab = await Lab.open('all-memory', { durable: false });
    expect(ok(await lab.write('n1', 1, 7))).toBe(true);
    const restart = await lab.kill(ALL);
    const seen = await readingDuring({ read: (node) => lab.read(node, 1) }, ALL, async () => {
      await restart();
      await eventually(() => lab.states(), isAll('lost'));
    });
    // No node may ever report the key as absent.
    expect(seen.filter(ok)).toEqual([]);
    for (const node of ALL) {
      expect(await lab.read(node, 1)).toMatchObject({
        type: 'fail',
        error: expect.stringContaining('LOST'),
      });
      expect(await lab.write(node, 1, 8)).toMatchObject({
        type: 'fail',
        error: expect.stringContaining('LOST'),
      });
    }
    const lines = await lab.reset();
    expect(lines[0]).toContain('EMPTY');
    expect(await lab.states()).toEqual(['serving', 'serving', 'serving']);
    expect(await lab.read('n2', 1)).toEqual({ type: 'ok', value: null });
    expect(ok(await lab.write('n3', 1, 9))).toBe(true);
    expect(await lab.read('n1', 1)).toEqual({ type: 'ok', value: 9 });
  });

  test('stops serving while a majority is down and resumes when it returns', async () => {
    const lab = await Lab.open('majority');
    expect(ok(await lab.write('n2', 1, 7))).toBe(true);
    const restart = await lab.kill(['n2', 'n3']);
    const seen = await readingDuring({ read: (node) => lab.read(node, 1) }, ['n1'], () =>
      eventually(
        () => lab.read('n1', 1),
        (read) => read.type === 'fail',
      ),
    );
    // The node's data is current while its lease lasts. After that, it must not serve reads.
    for (const read of seen)
      if (ok(read)) expect(read).toEqual({ type: 'ok', value: 7 });
      else
        expect(read).toMatchObject({ type: 'fail', error: expect.stringContaining('NOTSERVING') });
    for (let i = 0; i < 5; i++)
      expect(await lab.read('n1', 1)).toMatchObject({
        type: 'fail',
        error: expect.stringContaining('NOTSERVING'),
      });
    expect(await lab.write('n1', 1, 8)).toMatchObject({
      type: 'fail',
      error: expect.stringContaining('NOTSERVING'),
    });
    expect(await lab.status('n1')).toMatchObject({ state: 'no-lease' });
    await restart();
    await eventually(() => lab.states(), isAll('serving'));
    for (const node of ALL) expect(await lab.read(node, 1)).toEqual({ type: 'ok', value: 7 });
    expect(ok(await lab.write('n3', 1, 9))).toBe(true);
    expect(await lab.read('n1', 1)).toEqual({ type: 'ok', value: 9 });
  });

  test('lets an acceptor that lost its disk vote again once it has rejoined', async () => {
    const lab = await Lab.open('one-disk');
    expect(ok(await lab.write('n1', 1, 7))).toBe(true);
    await lab.wipe(['n2']);
    await eventually(() => lab.states(), isAll('serving'));
    expect(await lab.read('n2', 1)).toEqual({ type: 'ok', value: 7 });
    const { lines } = await resetNode(lab.name, 'n2', WATCH);
    expect(lines[0]).toContain('n2 can vote');
    expect((await lab.status('n2'))?.vote).toBe('yes');
    const again = await lab.kill(['n3']);
    await eventually(() => lab.write('n1', 1, 8), ok);
    expect(await lab.read('n2', 1)).toEqual({ type: 'ok', value: 8 });
    await again();
    await eventually(() => lab.states(), isAll('serving'));
    expect(await lab.read('n3', 1)).toEqual({ type: 'ok', value: 8 });
  });

  test('rejects all requests until a reset when a majority of acceptors lose their disks (nightly)', async () => {
    const lab = await Lab.open('two-disks');
    expect(ok(await lab.write('n1', 1, 7))).toBe(true);
    const seen = await readingDuring({ read: (node) => lab.read(node, 1) }, ALL, async () => {
      await lab.wipe(['n2', 'n3']);
      await eventually(
        () => lab.states(),
        (states) => !states.includes('serving'),
      );
      await new Promise((resolve) => setTimeout(resolve, 1_000));
    });
    for (const read of seen.filter(ok)) expect(read).toEqual({ type: 'ok', value: 7 });
    for (const node of ALL) {
      expect((await lab.read(node, 1)).type).toBe('fail');
      expect((await lab.write(node, 1, 8)).type).toBe('fail');
    }
    for (const node of ['n2', 'n3']) {
      expect((await lab.status(node))?.vote).toBe('lost');
      await expect(resetNode(lab.name, node, WATCH)).rejects.toThrow(
        /cannot vote yet.*needs a majority of the other acceptors/,
      );
    }
    await lab.reset();
    for (const node of ALL) expect(await lab.read(node, 1)).toEqual({ type: 'ok', value: null });
    expect(ok(await lab.write('n2', 1, 9))).toBe(true);
  });
});
