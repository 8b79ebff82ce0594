import { expect, test } from 'vitest';
import { duration } from '../../../base/format.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import type { Test } from '../../test-file/test.ts';
import { KeyStatuses } from '../key-statuses.ts';
import { Simulation } from '../simulation.case.ts';
import { SettlingGate } from './settling-gate.ts';

const SETTLE_MS = 15_000;
const HOLDS = { violated: [] };
const PENDING = { violated: ['done'] };
const THROWS = { violated: [], errors: { done: 'state is null' } };

/** `observe` returns the result of the assertion, or undefined if the observation has failed. */
function createGate(
  sim: Simulation,
  observe: (key: number) => Promise<object | undefined>,
  leftMs = Infinity,
) {
  const observer: { f: string; key: number; time: number; value: object }[] = [];
  const retired = new Set<number>();
  const run = {
    load: { pause: () => () => {} },
    keys: { retire: (key: number) => retired.add(key) },
    recorder: { history: { observer } },
    nowNs: sim.tracer.nowNs,
  } as unknown as RunControls;
  const inspect = async (key: number) => {
    const value = await observe(key);
    if (value !== undefined && value !== observer.findLast((each) => each.key === key)?.value)
      observer.push({ f: 'observe', key, time: run.nowNs(), value });
    return value !== undefined;
  };
  const statuses = new KeyStatuses(run, { inspect }, {
    eventually: { done() {} },
  } as unknown as Test);
  const gate = new SettlingGate({
    run,
    clock: sim,
    tracer: sim.tracer,
    services: sim.services,
    statuses,
    settleMs: SETTLE_MS,
    isStopped: () => false,
  });
  /** Returns whether the run continues after calls on these keys. */
  const pass = async (...keys: number[]) => {
    for (const key of keys) gate.take({ key, time: run.nowNs() } as HistoryEvent);
    await sim.run(gate.pass(leftMs));
    return gate.quietSinceNs === undefined;
  };
  return { gate, pass, retired, statuses };
}

test('a key has not settled while its assertion throws', async () => {
  const sim = new Simulation();
  const { pass } = createGate(sim, async () => (sim.nowMs() < 2000 ? THROWS : HOLDS));
  expect(await pass(0)).toBe(true);
  expect(sim.nowMs()).toBeGreaterThanOrEqual(2000);
});

test('slow observations of many keys do not time out in their queue', async () => {
  const sim = new Simulation();
  let queue = Promise.resolve(HOLDS);
  const { gate, pass } = createGate(sim, () => {
    queue = queue.then(() => sim.sleep(200)).then(() => HOLDS);
    return Promise.race([queue, sim.sleep(10_000).then(() => undefined)]);
  });
  gate.takeFiring();
  expect(await pass(...Array(200).keys())).toBe(true);
});

test('an observation that fails for some keys ends the run only if a trigger may be the cause', async () => {
  const sim = new Simulation();
  const observe = async (key: number) => (key % 2 === 0 ? HOLDS : undefined);
  const early = createGate(sim, observe);
  expect([await early.pass(0, 1), await early.pass(2, 3)]).toEqual([true, true]);
  expect(sim.nowMs()).toBeLessThan(2 * SETTLE_MS);
  const late = createGate(sim, observe);
  late.gate.takeFiring();
  expect(await late.pass(2, 3)).toBe(false);
});

test('the other keys are retired, and so observed, while one fails to settle', async () => {
  const { pass, retired } = createGate(new Simulation(), async (key) => (key ? PENDING : HOLDS));
  expect([await pass(0), retired.size]).toEqual([true, 0]);
  expect([await pass(1), retired.has(0)]).toEqual([false, true]);
});

test.each([
  ['slow observations', 14_000, Infinity, 120_000],
  ['an observation that never returns', 500_000, Infinity, 120_000],
  ['a key that is pending at the limit of the phase', 10, 9000, 9000],
])('a wait for %s keeps its printed time, and is inconclusive', async (_, ms, leftMs, limitMs) => {
  const sim = new Simulation();
  let activity: string | undefined;
  const observe = (key: number) => {
    activity = gate.activity;
    return sim.sleep(ms).then(() => (key === 0 ? PENDING : HOLDS));
  };
  const { gate, pass } = createGate(sim, observe, leftMs);
  gate.takeFiring();
  expect([await pass(...Array(100).keys()), gate.isCutShort]).toEqual([true, true]);
  expect(activity).toContain(`up to ${duration(limitMs)}`);
  expect(sim.nowMs()).toBeGreaterThanOrEqual(limitMs);
  expect(sim.nowMs()).toBeLessThanOrEqual(limitMs + 100);
});

test('a key that was seen to settle is observed again only after a trigger', async () => {
  const sim = new Simulation();
  const observed: number[] = [];
  const { gate, pass, statuses } = createGate(
    sim,
    async (key) => (observed.push(key) && HOLDS) || undefined,
  );
  const observeEarly = async (key: number) => {
    gate.take({ key, time: sim.tracer.nowNs() } as HistoryEvent);
    await sim.run(sim.sleep(10).then(() => statuses.observe(key)));
    await sim.run(sim.sleep(10));
  };
  await observeEarly(0);
  await pass();
  await observeEarly(1);
  gate.takeFiring();
  await pass();
  expect(observed).toEqual([0, 1, 1]);
});
