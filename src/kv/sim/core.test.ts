import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { scaledTiming } from '../protocols/protocol.ts';
import type { Core, CpuCosts } from './core.ts';
import { Driver } from './driver.ts';
import { Network } from './network.ts';
import { NO_DEADLINE } from './step.ts';
import { TINY } from './tiny.case.ts';
import { World } from './world.ts';

const COSTS = { requestUs: 10, messageUs: 1 };
const LINK = { minUs: 100, spanUs: 0, slow: [0, 1], slowFactor: 1, ordered: true } as const;

/** Starts two nodes, of which the second forwards its requests to the first. */
function start(costs?: CpuCosts) {
  const timing = scaledTiming(TINY);
  const keys = ['register'] as const;
  const world = new World(TINY, { nodes: 2, timing, options: {}, bugs: [], seed: 1, keys });
  const driver = new Driver(world, new Network(2, LINK, random(1)), () => 0, costs);
  const responses: number[] = [];
  let node = 0;
  driver.responded = () => responses.push(driver.cores[node]?.nowUs ?? world.atUs);
  const read = (at: number): void => {
    node = at;
    const request = () => world.request(at, 0, { f: 'read', key: 0, value: null }, NO_DEADLINE);
    if (costs === undefined) request();
    else driver.cores[at]?.submitRequest(request);
  };
  const run = (): void => driver.run(1000, () => false);
  return { driver, core: driver.cores[0] as Core, responses, read, run };
}

test('without costs, only the network takes time', () => {
  const { driver, responses, read, run } = start();
  read(1);
  run();
  expect(driver.cores).toEqual([]);
  expect(responses).toEqual([200]);
});

test('concurrent requests wait for the core', () => {
  const { responses, read, run } = start(COSTS);
  for (let i = 0; i < 3; i++) read(0);
  run();
  expect(responses).toEqual([10, 20, 30]);
});

test('a round trip costs the request and both ends of both messages', () => {
  const { driver, responses, read, run } = start(COSTS);
  read(1);
  run();
  expect(responses).toEqual([10 + 4 + 200]);
  expect(driver.cores.map(({ messages }) => messages)).toEqual([2, 2]);
});

test('a message waits for its own node only', () => {
  const { core, responses, read, run } = start(COSTS);
  for (let i = 0; i < 50; i++) core.submitRequest(() => {});
  read(1);
  run();
  expect(responses).toEqual([500 + 3 + 100]);
});

test('a broadcast is charged once, and counted for each recipient', () => {
  const { core } = start(COSTS);
  const message = { kind: 'INV' };
  for (let i = 0; i < 4; i++) core.send(message);
  expect(core).toMatchObject({ nowUs: 1, messages: 4 });
});

test('a batch is counted once, and charged for each entry', () => {
  const { core } = start(COSTS);
  core.send({ entries: [1, 2, 3] });
  core.receive({ writes: [1, 2] });
  core.receive({ entries: [] });
  expect(core).toMatchObject({ nowUs: 6, messages: 3 });
});

test('work outside the queue delays a task that is already scheduled', () => {
  const { driver, core, run } = start(COSTS);
  let startUs = 0;
  core.submit(() => (startUs = driver.world.atUs));
  core.send({});
  run();
  expect(startUs).toBe(1);
});
