/** Forces the orders of requests in which a fault could be in effect after it has been healed. */
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { aborted } from '../../base/aborted.ts';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import type { NodeName } from '../../base/operation.ts';
import { sleep } from '../../base/timers.ts';
import { buildFault } from '../../nemesis/fault-site.case.ts';
import type { Injection } from '../../nemesis/fault.ts';
import { toPromise } from '../../nemesis/work.ts';
import type { Driver, Signal } from '../driver.ts';
import type { ProgramFaults as Hooks, Target } from '../target.ts';
import type { NodeInfo } from '../target/node-info.ts';
import { ReplicaError } from '../target/refused.ts';
import { ClusterMembers, type MembersContext } from './cluster-members.ts';
import { Cluster } from './cluster.ts';
import { ProgramFaults } from './program-faults.ts';
import type { SupervisorConfig } from './supervisor-config.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const diskFull = (id: number): Injection => buildFault(id, { kind: 'disk', shape: 'full' });

function createProgramFaults(faults: Hooks, down = new Set<NodeName>()): ProgramFaults {
  return new ProgramFaults({
    target: async () => ({ name: 'mine', faults }) as Target,
    infos: () => ['n1', 'n2'].map((name) => ({ name }) as NodeInfo),
    down: async (node) => down.has(node),
    setClocks: async () => ({}),
    keptDown: () => false,
    restart: async (node) => down.delete(node),
    signal: new AbortController().signal,
  });
}

test('no fault remains after any order of slow requests, failures, restarts and healings', async () => {
  const ms = fc.integer({ min: 0, max: 300 });
  const requests = fc.array(fc.record({ delayMs: ms, fails: fc.boolean() }), { maxLength: 12 });
  const lifetimes = fc.array(fc.record({ startMs: ms, forMs: ms }), { minLength: 1, maxLength: 3 });
  const property = fc.property(requests, lifetimes, ms, async (script, faults, restartMs) => {
    const remaining = [...script];
    const armed = new Set<number>();
    const healed = new Set<number>();
    const late: number[] = [];
    const deliver = async (effect: () => void): Promise<Record<string, number>> => {
      const { delayMs = 0, fails = false } = remaining.shift() ?? {};
      await sleep(delayMs);
      if (fails) throw new Error('timeout');
      effect();
      return {};
    };
    const programs = createProgramFaults({
      apply: (_, { id }) => deliver(() => (healed.has(id) ? late.push(id) : armed.add(id))),
      undo: (_, { id }) => deliver(() => healed.add(id) && armed.delete(id)),
    });
    const runs = faults.map(async ({ startMs, forMs }, id) => {
      await sleep(startMs);
      await programs.inject(diskFull(id), ['n1']);
      await sleep(forMs);
      await programs.heal(id);
    });
    void sleep(restartMs).then(() => programs.restarted('n1'));
    await vi.runAllTimersAsync();
    await Promise.all(runs);
    expect({ late, armed: [...armed] }).toEqual({ late: [], armed: [] });
  });
  await fc.assert(property, { seed: TEST_SEED, numRuns: cases(300, 100) });
});

test('a fault that one node rejects is healed on the others', async () => {
  const armed = new Set<NodeName>();
  const programs = createProgramFaults({
    apply: async ({ name }) => {
      if (name === 'n1') throw new ReplicaError('ERR', 'disabled');
      await sleep(100);
      armed.add(name);
      return {};
    },
    undo: async ({ name }) => (armed.delete(name), {}),
  });
  const outcome = programs.inject(diskFull(1), ['n1', 'n2']).catch(String);
  await vi.runAllTimersAsync();
  expect([await outcome, [...armed]]).toEqual(['Error: ERR disabled', []]);
});

/** Heals a fault while its node is paused, and keeps the node paused for another minute. */
async function healDuringPause() {
  const node = { isPaused: true, isArmed: true };
  const down = new Set<NodeName>();
  const undo = async (): Promise<Record<string, number>> => {
    if (node.isPaused) throw new Error('timeout');
    node.isArmed = false;
    return {};
  };
  const programs = createProgramFaults({ apply: async () => ({}), undo }, down);
  await programs.inject(diskFull(1), ['n1']);
  const healed = programs.heal(1);
  await vi.advanceTimersByTimeAsync(60_000);
  await healed;
  return { node, down, programs };
}

test('healing does not wait for a paused node, and reaches it after a pause of any length', async () => {
  const { node, programs } = await healDuringPause();
  node.isPaused = false;
  await vi.runAllTimersAsync();
  expect(node.isArmed).toBe(false);
  expect(programs.exited('n1'), 'a later exit is a crash').toBe(false);
});

test('a node that exits before the healing has reached it is restarted', async () => {
  const { down, programs } = await healDuringPause();
  down.add('n1');
  expect([programs.exited('n1'), programs.exited('n2')]).toEqual([true, false]);
  await vi.runAllTimersAsync();
  expect([...down]).toEqual([]);
});

test('a resumption does not overtake a slow pause', async () => {
  vi.useRealTimers();
  const signals: Signal[] = [];
  const driver: Partial<Driver> = {
    create: async () => [{ node: 'n1', host: '', peerPort: 0, addresses: [], dataDir: '' }],
    signal: async (_, signal) => {
      if (signal === 'pause') await sleep(1);
      return signals.push(signal) > 0;
    },
    destroy: async () => [],
  };
  const config = { nodes: ['n1'], links: 'direct' } as unknown as SupervisorConfig;
  const cluster = new Cluster(config, driver as Driver, new AbortController().signal);
  await cluster.prepare();
  await Promise.all([cluster.pause('n1', 1), cluster.resume('n1', 1)]);
  await cluster.destroy();
  expect(signals).toEqual(['pause', 'resume']);
});

test('a request that has timed out and arrives after the undo is undone too', async () => {
  let isArmed = false;
  const programs = createProgramFaults({
    apply: (_node, _fault, signal) => aborted(signal),
    undo: async () => {
      const wasArmed = isArmed;
      isArmed = false;
      if (!wasArmed) setTimeout(() => (isArmed = true), 100);
      return {};
    },
  });
  const healed = programs.inject(diskFull(1), ['n1']).then(() => programs.heal(1));
  await vi.runAllTimersAsync();
  await healed;
  expect(isArmed).toBe(false);
});

test('a node that executes a failed request to leave after the one to rejoin joins again', async () => {
  let isMember = true;
  const members: Target['members'] = {
    leave: (_, signal) => aborted(signal),
    join: async () => {
      if (isMember) setTimeout(() => (isMember = false), 100);
      isMember = true;
    },
  };
  const changes = new ClusterMembers({
    cluster: { infos: [{ name: 'n1' }], isDown: () => false },
    target: async () => ({ members }),
    signal: new AbortController().signal,
  } as unknown as MembersContext);
  const healed = toPromise(changes.leave('n1')).then(() => toPromise(changes.join('n1')));
  await vi.runAllTimersAsync();
  expect(await healed).toBe(true);
  expect(isMember).toBe(true);
});
