/**
 * The simulated cluster must pass the same `System` suites as real ones. It runs one event at a time so that the
 * suite's promises can settle in between.
 */
import { describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import { linksConform } from '../../cluster/link-faults.case.ts';
import { CLIENT_TIMEOUT_MS, conforms } from '../../cluster/target.case.ts';
import { drawConditions } from './conditions.ts';
import { SimSystem } from './sim-system.ts';

/** Opens a system that yields after every event. */
function openSystem(seed: number, invariants: number): SimSystem {
  const conditions = drawConditions(random(seed), 3);
  const system = new SimSystem({
    protocol: hermes,
    nodes: ['n1', 'n2', 'n3'],
    seed,
    // A high client latency limits the number of operations that the suite has to read back.
    conditions: { ...conditions, clientUs: [2000, 1000] },
    options: { batchBytes: conditions.limits!.batchBytes },
    bugs: [],
    timeScale: 1,
    clientTimeoutMs: CLIENT_TIMEOUT_MS,
    encoding: { elementBytes: 0, valueBytes: 0 },
    invariants,
    record: false,
    stepsPerSlice: 1,
    yieldToEventLoop: () => new Promise((resolve) => setImmediate(resolve)),
  });
  expect(system.ready()).toBe(true);
  void system.run();
  return system;
}

conforms({
  name: 'the simulator',
  async open() {
    const system = openSystem(1, 100);
    return {
      system,
      crash: async (node) => system.crash(node),
      leftovers: async () => system.running,
    };
  },
  skips: [],
});

linksConform({ name: 'the simulator', open: async () => openSystem(2, 100) });

test('a request that arrives during a pause is served when the node resumes', async () => {
  const system = openSystem(4, 100);
  const session = system.session('n2');
  await new Promise<void>((done) => session.onUp(done));
  const pause = {
    id: 1,
    kind: 'pause',
    shape: 'one',
    nodes: ['n2'],
    links: [],
    params: {},
  } as const;
  await new Promise((done) => system.inject({ ...pause, atNs: 0, forNs: 0 }, done));
  const resumeNs = system.nowNs() + 100e6;
  system.at(resumeNs, () => system.undo(1, () => {}));
  const outcome = await new Promise((done) =>
    session.submit({ f: 'read', key: 1, value: null }, done),
  );
  expect(outcome).toMatchObject({ type: 'ok' });
  expect(system.nowNs()).toBeGreaterThan(resumeNs);
  system.finish();
});

describe('a failing state machine', () => {
  test('is reported with the name of the violated invariant', async () => {
    const system = openSystem(3, 1);
    const events = new Promise((done) => system.onEvent(done));
    const { hosts } = system.world;
    // Give two replicas different values for a key under the same timestamp.
    const session = system.session('n1');
    await new Promise<void>((done) => session.onUp(done));
    const write = { f: 'write', key: 1, value: 1 };
    await new Promise((done) => session.submit(write, done));
    const state = hosts[1]?.state as { core: { keys: Map<string, { value: Uint8Array }> } };
    const rec = state.core.keys.get('k1');
    if (rec !== undefined) rec.value = Buffer.from('7');
    session.submit({ ...write, value: 2 }, () => {});
    expect(await events).toMatchObject({
      type: 'broken',
      kind: 'invariant',
      name: expect.any(String),
    });
    system.finish();
  });
});
