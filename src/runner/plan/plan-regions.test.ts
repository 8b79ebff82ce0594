import { expect, test } from 'vitest';
import { simulatePlan } from '../../kv/simulate/simulate-plan.ts';
import { EXAMPLE_REGIONS } from '../../cluster/regions/regions.ts';
import { makePlan } from './make-plan.ts';
import type { Plan } from './plan.ts';
import type { PlanRequest } from './plan-request.ts';
import { prepareTest } from '../../extensions/extensions.ts';

const REQUEST = { runtime: 'sim', protocol: 'abd', regions: 'example' };
const { context } = await prepareTest(REQUEST);
const plan = (request: PlanRequest, more = {}): Plan =>
  makePlan({ ...REQUEST, ...request }, 1, { ...context, ...more });

test('timeouts and faults slow down with the longest round trip', () => {
  const { regions: _, ...local } = context;
  const nemesis = ['classic'];
  const { faults } = makePlan({ nemesis }, 1, local);
  expect(plan({ nemesis })).toMatchObject({
    regions: EXAMPLE_REGIONS,
    timing: { scale: 3 },
    clients: { timeoutMs: 4500 },
    faults: faults.map(({ atNs, forNs }) => ({
      atNs: expect.closeTo(3 * atNs, -3),
      forNs: expect.closeTo(3 * forNs, -3),
    })),
  });
  expect(plan({ timeScale: 2 }).timing.scale).toBe(2);
  const ends = plan({ nemesis, timeLimitS: 20 }).faults.map(({ atNs, forNs }) => atNs + forNs);
  expect(Math.max(...ends)).toBeLessThanOrEqual(20e9);
});

test('zones default to the regions that have nodes', () => {
  const subject = { ...context.subject, options: ['zones'] };
  expect(plan({}).options).toEqual({});
  expect(plan({ nodes: 10 }, { subject }).options).toEqual({ zones: 5 });
  expect(plan({ nodes: 3 }, { subject }).options).toEqual({ zones: 3 });
  expect(plan({ options: ['zones=2'] }, { subject }).options).toEqual({ zones: 2 });
});

test('nodes that hermes does not start cannot be placed in regions', async () => {
  await expect(prepareTest({ regions: 'example', address: '127.0.0.1:1' })).rejects.toThrow(
    '--regions cannot be combined with --address',
  );
});

test('a stored plan keeps its delays during and after link faults', async () => {
  const nemesis = ['link,messages,partition,disconnect'];
  const stored = JSON.parse(JSON.stringify(plan({ nemesis, mix: 'write=1' }))) as Plan;
  const { verdict, history } = await simulatePlan(stored, { workload: context.workload });
  expect(verdict.valid).toBe(true);
  // A write takes two round trips to a majority, which includes the second nearest other region.
  const minimumMs = { n1: 144, n2: 176, n3: 290, n4: 186, n5: 242 };
  const startNs = new Map<unknown, number>();
  const fastestMs: Record<string, number> = {};
  for (const { type, f, process, node = '', time } of history.events) {
    if (type === 'invoke') startNs.set(process, time);
    if (type !== 'ok' || f !== 'write') continue;
    const ms = (time - (startNs.get(process) as number)) / 1e6;
    fastestMs[node] = Math.min(ms, fastestMs[node] ?? Infinity);
  }
  for (const [node, ms] of Object.entries(minimumMs))
    expect(fastestMs[node], node).toBeGreaterThanOrEqual(ms);
});
