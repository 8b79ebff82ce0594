import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { type Failure, followEvidence, shrinkInParallel } from './shrink-parallel.ts';
import { type ExplicitPlan, sizeOf } from '../trials/explicit-plan.ts';

const S = 1e9;

function fault(id: number): Fault {
  return {
    ...ON_SCHEDULE,
    id,
    kind: 'pause',
    shape: 'one',
    atNs: id * 5 * S,
    forNs: 4 * S,
    nodes: ['n1'],
    links: [],
    params: {},
  };
}

/** Operation `i` writes the value `i`, at `i / 10` seconds. */
const PLAN = {
  runtime: 'process',
  nodes: ['n1', 'n2', 'n3'],
  clients: { count: 3 },
  faults: [0, 1, 2, 3].map(fault),
  operations: Array.from({ length: 200 }, (_, i) => ({
    client: i % 3,
    atNs: (i * S) / 10,
    f: 'write',
    key: i % 5,
    value: i,
  })),
} as unknown as ExplicitPlan;

/** Runs a plan on a fake system that has an anomaly for each group of values whose operations all occur. */
function run(plan: ExplicitPlan, groups: readonly (readonly number[])[]): Failure {
  const events = plan.operations.flatMap(({ client, atNs, f, key, value }, i) =>
    ['invoke', 'ok'].map(
      (type, n) =>
        ({
          index: 2 * i + n,
          type,
          process: client,
          time: atNs + n,
          f,
          key,
          value,
        }) as HistoryEvent,
    ),
  );
  const anomalies = groups
    .map((values) => values.map((value) => events.findIndex((event) => event.value === value)))
    .filter((operations) => !operations.includes(-1))
    .map((operations) => ({ type: 'nonlinearizable', why: '', operations }));
  return { plan, events, anomalies };
}

/** Shrinks a plan whose evidence is the operations 55 and 60, and that also needs `isNeeded` to fail. */
async function shrink(first: ExplicitPlan, isNeeded: (plan: ExplicitPlan) => boolean) {
  let races = 0;
  const best = await shrinkInParallel(run(first, [[55, 60]]), async (candidates) => {
    if (candidates.length > 0) races++;
    return candidates
      .filter(isNeeded)
      .map((plan) => run(plan, [[55, 60]]))
      .find(({ anomalies }) => anomalies.length > 0);
  });
  return { best, races };
}

test('cuts after the earliest anomaly, wherever the checker lists it', () => {
  const plans = followEvidence(
    run(PLAN, [
      [150, 155],
      [55, 60],
    ]),
  );
  expect(plans.map(({ operations, faults }) => [operations.length, faults.length])).toEqual([
    [2, 1],
    [2, 2],
    [13, 2],
    [61, 2],
  ]);
  expect(plans[0]?.faults).toMatchObject([{ id: 1, atNs: 0, forNs: 2 * S + 1 }]);
});

test('keeps the planned times of operations that were invoked late', () => {
  const failure = run(PLAN, [[55, 60]]);
  const events = failure.events.map((event) => ({ ...event, time: event.time + 25e6 }));
  const [, minimal] = followEvidence({ ...failure, events });
  expect(minimal?.operations.map(({ atNs }) => atNs)).toEqual([5.5 * S, 6 * S]);
});

test('goes straight to the evidence and the fault that it needs', async () => {
  const { best, races } = await shrink(PLAN, ({ faults }) => faults.some(({ id }) => id === 1));
  expect(sizeOf(best)).toMatchObject({ faults: 1, operations: 2 });
  expect(races).toBeLessThan(10);
});

test('keeps an operation that the failure needs but the evidence does not cite', async () => {
  const { best } = await shrink(PLAN, ({ operations }) =>
    operations.some(({ value }) => value === 7),
  );
  expect(best.operations.map(({ value }) => value)).toEqual([7, 55, 60]);
  expect(best.faults).toEqual([]);
});

test.each([
  [{ runtime: 'netns' }, 2],
  [{ runtime: 'compose' }, 3],
  [{ runtime: 'address a:1,b:1,c:1' }, 3],
  [{ runtime: 'cluster mine' }, 3],
  [{ runtime: 'ssh', hosts: ['a', 'b'] }, 3],
])('%j keeps %i nodes', async (deployment, nodes) => {
  const plan = { ...PLAN, ...deployment };
  expect((await shrink(plan, () => true)).best.nodes).toHaveLength(nodes);
});
