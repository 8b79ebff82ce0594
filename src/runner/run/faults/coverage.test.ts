/** Runs that end by coverage, in virtual time. */
import { expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { numberFaults } from '../../../nemesis/fault.ts';
import { isHandover } from '../../../nemesis/timing-access.ts';
import {
  buildHandoverSchedule,
  type HandoverOptions,
} from '../../../nemesis/schedules/handover-schedule.ts';
import type { Plan } from '../../plan/plan.ts';
import { CoverageMeter } from './coverage.ts';
import { ElectingMap, NODES, planWithHandovers } from './handovers.case.ts';
import { runPlan } from '../fixtures/map-plan.case.ts';
import { listUnmet } from '../verdict/run-requirements.ts';

function planFor(more: Partial<Plan> = {}, options: Partial<HandoverOptions> = {}): Plan {
  const period = { fromNs: 0, toNs: 3e9 };
  const { faults, ...schedule } = buildHandoverSchedule(random(1), period, {
    kinds: ['partition'],
    replicas: NODES,
    bystanders: [],
    failoverNs: 1e9,
    outlastNs: 0,
    awaitsRead: true,
    delaysLinks: true,
    data: undefined,
    crashAll: undefined,
    steersLoad: true,
    rounds: 2,
    ...options,
  });
  const plan = planWithHandovers(numberFaults(faults.map((fault) => ({ ...fault, links: [] }))), 5);
  return { ...plan, ...schedule, timeLimitMs: 200_000, ...more };
}

async function run(plan: Plan, electionNs?: number) {
  const system = new ElectingMap();
  if (electionNs !== undefined) system.electionNs = electionNs;
  const { record, history } = await runPlan(plan, system);
  const handovers = record.faults.filter(({ fault }) => isHandover(fault));
  const endNs = handovers.at(-1)?.stopNs as number;
  const invoked = history.events.filter(({ type, final }) => type === 'invoke' && !final);
  const requirements = { schedule: plan, hasHandovers: true, canFailOver: true };
  const unmet = listUnmet(record, { allowMissingFaults: false, ...requirements });
  return { record, handovers, endNs, invoked, problems: unmet.map(({ problem }) => problem) };
}

test('a slower system takes longer for the same handovers, and the delay lasts until the last one ends', async () => {
  const plan = planFor({ minOps: 100 });
  const fast = await run(plan, 200e6);
  const slow = await run(plan, 1500e6);
  expect(slow.endNs).toBeGreaterThan(3 * fast.endNs);
  for (const { record, handovers, endNs, problems } of [fast, slow]) {
    expect(handovers.length).toBeGreaterThanOrEqual(plan.coverage?.handovers as number);
    expect(handovers.length).toBeLessThanOrEqual((plan.coverage?.handovers as number) + 3);
    expect(record.faults.find(({ fault }) => fault.kind === 'link')?.endNs).toBe(endNs);
    expect(problems).toEqual([]);
  }
});

test('the handovers continue until enough updates have been acknowledged', async () => {
  const plan = planFor({ ops: 20_000, minOps: 0 });
  const coverage = { ...plan.coverage!, updates: 600 };
  const { record, handovers } = await run({ ...plan, coverage });
  expect(handovers.length).toBeGreaterThan(coverage.handovers);
  expect(record.updates?.succeeded).toBeGreaterThanOrEqual(600);
});

test('the load ends with the faults, unless it has too few operations by then', async () => {
  const ended = await run(planFor({ ops: 20_000, minOps: 100 }));
  expect(ended.invoked.length).toBeLessThan(20_000);
  const late = ended.invoked.filter(({ time }) => time > ended.endNs + 10e6);
  expect(late.filter(({ f }) => f !== 'read')).toEqual([]);
  const filled = await run(planFor({ ops: 20_000, minOps: 19_000 }));
  expect(filled.invoked.length).toBeGreaterThanOrEqual(19_000);
});

test.each([
  ['handovers', 200e6],
  ['handovers', 1500e6],
  ['bursts', 200e6],
  ['bursts', 1500e6],
] as const)(
  'the load %s spreads a fixed number of operations over all handovers, with elections of %i ns',
  async (pacing, electionNs) => {
    const plan = planFor({ ops: 2000 }, { ops: 2000, steersLoad: pacing === 'handovers' });
    const result = await run({ ...plan, clients: { ...plan.clients, pacing } }, electionNs);
    const times = result.invoked.slice(0, 2000).map(({ time }) => time / result.endNs);
    expect(times).toHaveLength(2000);
    expect(times.filter((share) => share > 0.75 && share < 1).length).toBeGreaterThan(50);
    expect(times.filter((share) => share > 1).length).toBeLessThan(1000);
    expect(result.problems).toEqual([]);
  },
);

/** Returns the share of the operations that six clients begin during the faults. */
async function measureShare(ops: number, hasGoal: boolean): Promise<number> {
  const plan = planFor({ ops }, { ops, data: 'memory', steersLoad: hasGoal });
  const { invoked, endNs } = await run({ ...plan, clients: { ...plan.clients, count: 6 } }, 200e6);
  return invoked.filter(({ time }) => time < endNs).length / ops;
}

test('the handovers continue until nine tenths of the operations have begun', async () => {
  expect(await measureShare(2000, false)).toBeLessThan(0.6);
  expect(await measureShare(2000, true)).toBeGreaterThan(0.9);
});

test('a load that is far behind adds reads', async () => {
  expect(await measureShare(4000, true)).toBeGreaterThan(1.1 * (await measureShare(4000, false)));
});

test.each([
  [400, true],
  [500, false],
  [1000, true],
])('with %i of 1,000 operations, the coverage is reached: %s', (invoked, isReached) => {
  const goal = { handovers: 0, updates: 0, ops: 1000, minNs: 0, limitNs: 1e9, handoverNs: 1e9 };
  const coverage = new CoverageMeter(goal, [], () => 0);
  for (let i = 0; i < invoked; i++) coverage.observe({ type: 'invoke' } as HistoryEvent, 'read');
  expect(coverage.isReached).toBe(isReached);
});

test('a pass is weak if the limit leaves a sequence untried', async () => {
  const plan = planFor();
  const faults = plan.faults.map((fault) =>
    fault.deadlineNs === undefined ? fault : { ...fault, deadlineNs: 3e9 },
  );
  const coverage = { ...plan.coverage!, limitNs: 3e9 };
  const { problems } = await run({ ...plan, faults, coverage }, 500e6);
  expect(problems).toEqual([expect.stringMatching(/^the faults reached their limit of 3.* "/)]);
});

test('a system that never fails over ends at the limit, with a weak pass', async () => {
  const plan = planFor();
  const { endNs, problems } = await run(plan, Infinity);
  expect(endNs).toBeLessThan((plan.coverage?.limitNs as number) + 5e9);
  expect(problems).toContainEqual(expect.stringContaining('no majority served'));
});

test('the estimate converges without jumps, and the share never decreases', () => {
  const goal = { handovers: 20, updates: 0, minNs: 5e9, limitNs: 100e9, handoverNs: 1e9 };
  let nowNs = 0;
  const coverage = new CoverageMeter(goal, [], () => nowNs);
  let previous = coverage.advance();
  while (!coverage.isReached) {
    nowNs += 100e6;
    if (nowNs % 2e9 === 0) coverage.onHandoverEnd();
    const current = coverage.advance();
    expect(current.share).toBeGreaterThan(previous.share);
    expect(current.leftNs).toBeLessThanOrEqual(1.2 * previous.leftNs + 1e9);
    if (nowNs === 20e9) expect(current.leftNs).toBeGreaterThan(15e9);
    previous = current;
  }
  expect(previous.share).toBeGreaterThan(0.9);
});

test('a view that polls the progress does not change the pace of the load', () => {
  const goal = { handovers: 20, updates: 0, minNs: 5e9, limitNs: 100e9, handoverNs: 1e9 };
  const findShare = (isPolled: boolean) => {
    let nowNs = 1e9;
    const coverage = new CoverageMeter(goal, [], () => nowNs);
    if (isPolled) coverage.measure();
    nowNs = 4e9;
    return coverage.advance().share;
  };
  expect(findShare(true)).toBe(findShare(false));
});
