/** Tests what the conformance suite leaves out: other cluster sizes, frequent recovery, and the bounds on state. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import type { Result } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import { buildModel } from '../../explore/build-model.ts';
import { parseConfiguration } from '../../explore/configurations.ts';
import { explore } from '../../explore/explore.ts';
import { runNamedTrace } from '../../replay/named-trace.ts';
import { Driver } from '../../sim/driver.ts';
import { RELIABLE_LINK } from '../../sim/network.case.ts';
import { Network } from '../../sim/network.ts';
import { NO_DEADLINE } from '../../sim/step.ts';
import { World } from '../../sim/world.ts';
import { NO_EFFECTS } from '../machine.ts';
import { scaledTiming } from '../protocol.ts';
import { WINDOW, quorumSizes } from './core/state.ts';
import { epaxos } from './epaxos.ts';
import { simulateRecoveries } from './recovery.case.ts';
import type { EpaxosState } from './store.ts';

test('the quorums satisfy the bound that recovery needs', () => {
  const fast = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((n) => quorumSizes(n).fast);
  expect(fast).toEqual([1, 2, 2, 3, 3, 4, 5, 6, 6]);
  for (let n = 1; n <= 64; n++) {
    const { majority, e } = quorumSizes(n);
    const f = n - majority;
    expect(n).toBeGreaterThanOrEqual(Math.max(2 * e + f - 1, 2 * f + 1));
    expect(e).toBeLessThanOrEqual(f);
  }
});

test.each([1, 2, 3, 4, 5, 6, 7])('%i nodes stay linearizable with frequent recovery', (nodes) => {
  const seeds = cases(20, 3);
  for (let seed = 1; seed <= seeds; seed++)
    expect(simulateRecoveries(seed, nodes).failure, `seed ${seed}`).toBeUndefined();
});

test.each([
  ['no-validation', 1007, 5],
  ['order-by-id', 1618, 3],
])('simulation finds %s, which the explorer cannot reach', (bug, seed, nodes) => {
  expect(simulateRecoveries(seed, nodes, [bug]).failure?.kind).toMatch(/invariant|history/);
  expect(simulateRecoveries(seed, nodes).failure).toBeUndefined();
});

test('the explorer finds single-ballot', { timeout: 120_000 }, async () => {
  const bounds = { ...parseConfiguration('3-w1-e3', epaxos)!, bugs: ['single-ballot'] };
  const { counterexample } = await explore(buildModel(epaxos, bounds), {
    limits: { states: 70_000 },
  });
  expect(counterexample?.violation.name).toBe('agreement');
});

test.each(epaxos.bugs)('the trace of $name fails only with the bug', async ({ id }) => {
  expect((await runNamedTrace(id, { rules: 'published' })).broken).not.toEqual([]);
  expect((await runNamedTrace(id, { rules: 'ours' })).broken).toEqual([]);
});

test('rejects a compare-and-set that does not fit into a message', () => {
  const { machine } = epaxos;
  const timing = scaledTiming(epaxos);
  const config = {
    self: 0,
    members: [0, 1, 2],
    timing,
    options: {},
    bugs: new Set<string>(),
    seed: 1,
  };
  const s = machine.init(config, { incarnation: 1, records: [] }, 0, NO_EFFECTS);
  const value = new Uint8Array(4 * 1024 * 1024);
  const command = { f: 'cas', key: 'k', expected: value, value } as const;
  const results: Result[] = [];
  const out = { ...NO_EFFECTS, reply: (_id: number, result: Result) => void results.push(result) };
  machine.step(s, { kind: 'request', id: 1, command, deadlineUs: Infinity }, 0, out);
  expect(results).toMatchObject([{ code: 'ERR' }]);
  expect(s.core.active.size).toBe(0);
});

describe('with one node down', () => {
  function createCluster() {
    const options = { retain: 16, compact: 50 };
    const config = { nodes: 3, timing: scaledTiming(epaxos), options, bugs: [], seed: 1 };
    const world = new World(epaxos, { ...config, keys: ['counter'] });
    const driver = new Driver(world, new Network(3, RELIABLE_LINK, random(1)));
    const run = (us = 10_000_000): void => driver.run(world.atUs + us, () => false);
    run();
    world.crash(2);
    const request = (node: number, client: number, f: string, value: number | null): void =>
      void world.request(node, client, { f, key: 0, value }, NO_DEADLINE);
    const state = (node: number): EpaxosState => world.hosts[node]!.state as EpaxosState;
    return { world, run, request, state };
  }

  test('memory and log stay bounded, and the node catches up when it returns', () => {
    const { world, run, request, state } = createCluster();
    for (let i = 0; i < 500; i++) request(i % 2, i, 'add', 1);
    expect(state(0).core.active.get('k0')?.instances).toHaveLength(WINDOW);
    run();
    expect(state(0).core.active.size).toBe(0);
    expect(state(0).core.retained).toHaveLength(16);
    expect(world.hosts[0]!.disk.records().length).toBeLessThan(60 + 2 * WINDOW);
    world.restart(2);
    request(2, 0, 'add', 1);
    run(100_000);
    expect(world.ledger.events.at(-1)).toMatchObject({ type: 'ok', result: 501 });
    expect(world.failure).toBeUndefined();
  });

  test('EP-20: a node that returns without its disk neither serves nor votes', () => {
    const { world, run, request, state } = createCluster();
    world.restart(2, true);
    world.crash(1);
    request(2, 0, 'add', 1);
    request(0, 1, 'add', 1);
    run();
    expect(epaxos.machine.status(state(2), 0).state).toBe('lost');
    expect(world.ledger.events.map(({ type }) => type)).toEqual(['invoke', 'fail', 'invoke']);
  });
});
