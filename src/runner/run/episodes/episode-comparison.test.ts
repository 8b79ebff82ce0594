import { expect, test } from 'vitest';
import rmw from '../../../../workloads/rmw.ts';
import type { NodeName } from '../../../base/operation.ts';
import { checkDivergence } from '../../../checkers/divergence.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { makeExplicit } from '../../../search/trials/explicit-plan.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { FIRST_FRESH_KEY } from '../../clients/send.ts';
import type { Workload } from '../../clients/workload.ts';
import type { Plan } from '../../plan/plan.ts';
import { planOf } from '../fixtures/map-plan.case.ts';
import { RunClock } from '../run-clock.ts';
import { Runner } from '../runner.ts';
import { SharedNemesis } from '../faults/shared-nemesis.ts';
import { createEpisodeComparison } from './episode-comparison.ts';

const SECOND = 1e9;
const SLOTS = 5;

/** Returns whether the copy of n2 lacks a key, given the times of its last update and of the reading. */
type Defect = (key: number, updatedNs: number, nowNs: number) => boolean;

class DefectiveSystem extends MapSystem {
  readonly peeks: { readonly node: NodeName; readonly ns: number }[] = [];
  readonly #updatedNs = new Map<number, number>();
  readonly #lacks: Defect;

  constructor(lacks: Defect) {
    super({ seed: 1, nodes: 3 });
    this.#lacks = lacks;
  }

  override session(node: NodeName): ReturnType<MapSystem['session']> {
    const session = super.session(node);
    return {
      ...session,
      submit: (op, done) => {
        if (op.f !== 'read') this.#updatedNs.set(op.key, this.nowNs());
        session.submit(op, done);
      },
    };
  }

  override peek(...[node, key, done]: Parameters<MapSystem['peek']>): void {
    this.peeks.push({ node, ns: this.nowNs() });
    const lacks = node === 'n2' && this.#lacks(key, this.#updatedNs.get(key) ?? 0, this.nowNs());
    super.peek(node, key, (copy) => done(lacks ? { ...copy, value: null } : copy));
  }
}

/** The faults leave no gap as long as the deadline of 3 s. */
const KILLS: readonly Fault[] = Array.from({ length: 8 }, (_, i) => ({
  ...ON_SCHEDULE,
  id: i + 1,
  kind: 'kill',
  shape: 'one',
  atNs: (2 * i + 1) * SECOND,
  forNs: SECOND,
  nodes: ['n3'],
  links: [],
  params: {},
  waits: [{ type: 'busy', timeoutNs: 0 }],
  part: { type: 'episode', number: i + 1, action: 'kill' },
}));

const PLAN: Plan = planOf({
  clients: { count: 5, timeoutMs: 1500, pacing: { opsPerSecond: 50 } },
  ops: 1000,
  writeOnceMs: 250,
  faults: KILLS,
  final: { rejoinMs: 2000, timeoutMs: 3000, writeMs: 10_000 },
});

const losesUntil =
  (repairNs: number): Defect =>
  (key, updatedNs, nowNs) =>
    key >= SLOTS && key < FIRST_FRESH_KEY && updatedNs < SECOND && nowNs < repairNs;

async function run(defect: Defect, plan: Plan = PLAN, independentKeys: boolean = false) {
  const system = new DefectiveSystem(defect);
  const clock = new RunClock(system);
  const recorder = recordInMemory({ nowNs: () => clock.nowNs() });
  const workload = rmw as Workload;
  const extensions = [createEpisodeComparison(plan, independentKeys) ?? []].flat();
  const runner = new Runner({
    plan,
    system,
    workload,
    extensions,
    clock,
    recorder,
    independentKeys,
  });
  const { faults } = await runner.run();
  const { history } = recorder;
  return { ...checkDivergence(history.final ?? []), faults, history, system };
}

test('a difference that persists without faults is recorded, while the load continues', async () => {
  const { anomalies, notServed, faults, history } = await run(losesUntil(10 * SECOND));
  expect(anomalies).toMatchObject([{ type: 'divergent', detail: { episode: 1 } }]);
  expect(anomalies[0]?.why).toMatch(
    /^After episode 1, the replicas held different values: n1 \d+, n2 null/,
  );
  expect(notServed).toEqual([]);
  const recordedNs = history.final?.[0]?.time as number;
  expect(recordedNs - (faults[0]?.stopNs as number)).toBeGreaterThan(3 * SECOND);
  expect(faults[1]?.startNs).toBeGreaterThanOrEqual(recordedNs);
  expect(faults.filter(({ stopNs }) => stopNs !== undefined)).toHaveLength(KILLS.length);
  const meanwhile = history.events.filter(({ time }) => time > 3 * SECOND && time < 4 * SECOND);
  expect(meanwhile.length).toBeGreaterThan(90);
});

test('the replicas are compared after each repetition of a recipe', async () => {
  const faults = KILLS.map((fault): Fault => ({
    ...fault,
    waits: [],
    part: { type: 'repetition', number: fault.id },
  }));
  const { anomalies } = await run(losesUntil(10 * SECOND), { ...PLAN, faults });
  expect(anomalies).toMatchObject([{ type: 'divergent', detail: { episode: 1 } }]);
});

test('a difference that ends before the deadline does not count', async () => {
  const { anomalies, faults } = await run(losesUntil(4.5 * SECOND));
  expect(anomalies).toEqual([]);
  expect(faults.filter(({ stopNs }) => stopNs !== undefined)).toHaveLength(KILLS.length);
});

test.each<[string, Defect]>([
  ['lags by more than the deadline', (_, updatedNs, nowNs) => nowNs < updatedNs + 4 * SECOND],
  [
    'is stuck for most of the run',
    (_, updatedNs, nowNs) => updatedNs > SECOND && nowNs < 18 * SECOND,
  ],
])('a replica that %s neither diverges nor delays a fault', async (_, defect) => {
  const { anomalies, faults } = await run(defect);
  expect(anomalies).toEqual([]);
  for (const { fault, startNs = Infinity } of faults)
    expect(startNs - fault.atNs).toBeLessThan(SECOND / 2);
});

test.each([
  ['n3', true],
  ['n2', false],
])('while %s is killed, the barrier is awaited on n2: %s', async (killed, isRead) => {
  const plan = { ...PLAN, faults: KILLS.map((fault) => ({ ...fault, nodes: [killed] })) };
  const { system, faults } = await run(
    (_, updatedNs, nowNs) => nowNs < updatedNs + 1.5 * SECOND,
    plan,
  );
  const isFaulty = (ns: number): boolean =>
    faults.some(({ startNs = 0, stopNs = 0 }) => ns > startNs && ns < stopNs);
  expect(system.peeks.some(({ node, ns }) => node === 'n2' && isFaulty(ns))).toBe(isRead);
});

test('independent keys and plans without write-once keys are compared only at the end', async () => {
  const { writeOnceMs: _, ...without } = PLAN;
  expect((await run(losesUntil(10 * SECOND), PLAN, true)).anomalies).toEqual([]);
  const { system } = await run(losesUntil(10 * SECOND), without);
  expect(system.peeks[0]?.ns).toBeGreaterThan(16 * SECOND);
});

test('a plan that lists its operations finds the same divergence', async () => {
  const first = await run(losesUntil(10 * SECOND));
  const { anomalies } = await run(
    losesUntil(10 * SECOND),
    makeExplicit(PLAN, first.history.events),
  );
  expect(anomalies).toMatchObject([{ key: first.anomalies[0]?.key, detail: { episode: 1 } }]);
});

test('a difference in the second run of a round suspends the shared faults, which then resume', async () => {
  const system = new DefectiveSystem(losesUntil(10 * SECOND));
  const finish = system.finish.bind(system);
  let unfinished = 2;
  // The runs share the virtual time, which must continue until both have finished.
  system.finish = () => (--unfinished === 0 ? finish() : undefined);
  const nemesis = new SharedNemesis(system, KILLS, 2);
  const { writeOnceMs: _, ...uncompared } = PLAN;
  const idle = { ...uncompared, workload: { ...PLAN.workload, mix: { read: 1 } } };
  const runs = [idle, PLAN].map(async (plan, i) => {
    const clock = new RunClock(system);
    const recorder = recordInMemory({ nowNs: () => clock.nowNs() });
    const createNemesis = nemesis.join.bind(nemesis, i);
    const workload = rmw as Workload;
    const extensions = [createEpisodeComparison(plan) ?? []].flat();
    const runner = new Runner({
      plan,
      system,
      workload,
      extensions,
      clock,
      recorder,
      createNemesis,
    });
    const { faults } = await runner.run();
    return { faults, ...checkDivergence(recorder.history.final ?? []) };
  });
  const [first, second] = await Promise.all(runs);
  expect(second?.anomalies).toMatchObject([{ type: 'divergent', detail: { episode: 1 } }]);
  expect(first?.faults[1]?.startNs).toBeGreaterThan(5 * SECOND);
  expect(first?.faults.filter(({ stopNs }) => stopNs !== undefined)).toHaveLength(KILLS.length);
});
