import { expect, test } from 'vitest';
import rmw from '../../../../workloads/rmw.ts';
import type { Op } from '../../../base/operation.ts';
import { checkHistory } from '../../../checkers/check.ts';
import type { Target } from '../../../cluster/target.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { makeExplicit } from '../../../search/trials/explicit-plan.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { isLargeValueKey } from '../../clients/send.ts';
import type { Workload } from '../../clients/workload.ts';
import { buildHeader } from '../../plan/history-header.ts';
import type { Plan } from '../../plan/plan.ts';
import { planOf } from '../fixtures/map-plan.case.ts';
import { RunClock } from '../run-clock.ts';
import { Runner } from '../runner.ts';
import { createBulkLoad } from './bulk-load.ts';

const FAULT: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'kill',
  shape: 'one',
  atNs: 1e8,
  forNs: 20e9,
  nodes: ['n1'],
  links: [],
  params: {},
  during: [{ type: 'large-values', bytes: 4e6, valueBytes: 500_000 }],
};
const PLAN = planOf({ faults: [FAULT], ops: 50, final: { rejoinMs: 1, timeoutMs: 9000 } });

interface Conditions {
  readonly bytesPerSecond?: number;
  readonly freeBytes?: number;
  readonly plan?: Partial<Plan>;
  /** Whether the workload's own operations fail. */
  readonly rejectsWorkload?: boolean;
}

/** Only n3 accepts large values, each after the time that `bytesPerSecond` allows. */
async function run({ bytesPerSecond = 100e6, freeBytes, ...conditions }: Conditions = {}) {
  const plan = { ...PLAN, ...conditions.plan };
  const system = Object.assign(new MapSystem({ seed: 1, nodes: 3 }), {
    infos: [{ name: 'n2', peers: [] }] as never,
  });
  const writes: { node: string; key: number; bytes: number }[] = [];
  // The map stores the integers, so another client measures their payloads.
  const sizes: number[] = [];
  const invoke = async ({ value }: Op): Promise<void> => void sizes.push((value as string).length);
  const measuring = { connect: async () => ({ invoke }) };
  const context = { runtime: 'netns' } as never;
  const load = createBulkLoad(plan, context, { freeBytes: async () => freeBytes } as never);
  const target = load?.wrapTarget?.(measuring as never) as Target;
  const client = await target.connect({} as never, AbortSignal.abort());
  const openSession = system.session.bind(system);
  system.session = (node) => {
    const session = openSession(node);
    return {
      ...session,
      submit(op, done) {
        const isLarge = isLargeValueKey(op.key);
        const reject = (): void =>
          void system.at(system.nowNs() + 1e6, () => done({ type: 'fail', error: 'no leader' }));
        if (op.f === 'read' || !(isLarge || conditions.rejectsWorkload))
          return session.submit(op, done);
        if (!isLarge) return reject();
        void client.invoke(op, AbortSignal.abort());
        const bytes = sizes.at(-1) as number;
        writes.push({ node, key: op.key, bytes });
        if (node !== 'n3') return reject();
        system.at(system.nowNs() + (1e9 * bytes) / bytesPerSecond, () => session.submit(op, done));
      },
    };
  };
  await load?.prepare?.(system);
  const clock = new RunClock(system);
  const workload = rmw as Workload;
  const header = buildHeader(plan, workload);
  const recorder = recordInMemory({ header, nowNs: () => clock.nowNs() });
  const extensions = load === undefined ? [] : [load];
  const record = await new Runner({ plan, system, workload, extensions, clock, recorder }).run();
  const largest = Math.max(...writes.map(({ bytes }) => bytes));
  const kept = [...new Map(writes.map(({ key, bytes }) => [key, bytes])).values()];
  return { writes, largest, kept, record, history: recorder.history };
}

test('writes the bytes through a node that serves, and keeps the last values', async () => {
  const { writes, largest, kept, record } = await run();
  expect(record.bulkBytes).toBeGreaterThanOrEqual(4e6);
  expect(record.bulkBytes).toBeLessThanOrEqual(5e6);
  expect(largest).toBe(500_000);
  expect(writes.map(({ node }) => node)).not.toContain('n1');
  expect(kept).toEqual([500_000, 500_000]);
});

test('the values are read back, and again in the final phases on every node', async () => {
  const { history } = await run();
  const large = history.events.filter(({ key, type }) => isLargeValueKey(key) && type === 'ok');
  const read = new Set(
    large.filter(({ f, value }) => f === 'read' && value).map(({ value }) => value),
  );
  // Only two values remain for the final reads.
  expect(read.size).toBeGreaterThan(2);
  expect(large.filter(({ node }) => node === 'n1')).toMatchObject([{ f: 'read' }, { f: 'read' }]);
  expect(history.final?.filter(({ key }) => isLargeValueKey(key))).toHaveLength(6);
  expect(checkHistory(history).valid).toBe(true);
});

test('the values do not count as operations of the workload', async () => {
  const { record, history } = await run({ rejectsWorkload: true });
  expect(record.bulkBytes).toBeGreaterThan(0);
  expect(record.updates?.succeeded).toBe(0);
  expect(record.tally.invoked).toBe(PLAN.ops);
  expect(makeExplicit(PLAN, history.events).operations).toHaveLength(PLAN.ops);
});

test('with server settings, smaller values remain', async () => {
  expect((await run({ plan: { knobs: ['snapshots=often'] } })).kept).toEqual([64_000, 64_000]);
});

test('a slow system gets smaller values', async () => {
  expect((await run({ bytesPerSecond: 500_000 })).largest).toBeLessThan(200_000);
});

test('a store with little free space gets a small part of it', async () => {
  const { record } = await run({ freeBytes: 8e6 });
  expect(record.bulkBytes).toBeGreaterThan(0);
  expect(record.bulkBytes).toBeLessThanOrEqual(1e6);
});

test.each(['cluster default', 'address redis://db', 'compose'])(
  'a stored plan writes nothing on %s',
  (runtime) => expect(createBulkLoad(PLAN, { runtime } as never, {} as never)).toBeUndefined(),
);
