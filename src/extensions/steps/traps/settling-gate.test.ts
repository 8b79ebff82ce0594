import { expect, test } from 'vitest';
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
function createGate(sim: Simulation, observe: (key: number) => Promise<object | undefined>) {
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
  const gate = new SettlingGate({
    run,
    clock: sim,
    tracer: sim.tracer,
    services: sim.services,
    statuses: new KeyStatuses(run, { inspect }, { eventually: { done() {} } } as unknown as Test),
    settleMs: SETTLE_MS,
    isStopped: () => false,
  });
  /** Returns whether the run continues after calls on these keys. */
  const pass = async (...keys: number[]) => {
    for (const key of keys) gate.take({ key } as HistoryEvent);
    await sim.run(gate.pass());
    return gate.quietSinceNs === undefined;
  };
  return { gate, pass, retired };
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

test('an observation that fails for some keys ends the run only if a trap may be the cause', async () => {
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
