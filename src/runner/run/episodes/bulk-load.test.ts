import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { EventQueue } from '../../../base/event-queue.ts';
import type { Op, Outcome } from '../../../base/operation.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { createBulkLoad } from './bulk-load.ts';

const FAULT = {
  id: 1,
  during: [{ type: 'large-values', bytes: 4e6, valueBytes: 500_000 }],
} as unknown as Fault;
const PLAN = { seed: 1, faults: [FAULT] } as never;

/** Writes for a fault that stops n1. Only n3 accepts writes, each after the time that `bytesPerSecond` allows. */
async function write(bytesPerSecond: number, freeBytes?: number) {
  const timers = new EventQueue<() => void>();
  const writes: { node: string; key: number; bytes: number }[] = [];
  let nowNs = 0;
  const at = (ns: number, fn: () => void) => {
    timers.push(Math.max(ns, nowNs), fn);
    return () => {};
  };
  const session = (node: string) => ({
    onUp: (fn: () => void) => fn(),
    close() {},
    submit({ key, value }: Op, done: (outcome: Outcome) => void) {
      const bytes = (value as string).length;
      writes.push({ node, key, bytes });
      const outcome = node === 'n3' ? { type: 'ok', value } : { type: 'fail', error: 'no leader' };
      at(nowNs + (1e9 * bytes) / bytesPerSecond, () => done(outcome as Outcome));
    },
  });
  const system = { nodes: ['n1', 'n2', 'n3'], infos: [{}], nowNs: () => nowNs, at, session };
  const target = { freeBytes: async () => freeBytes };
  const load = createBulkLoad(PLAN, { runtime: 'netns' } as never, target as never);
  await load?.prepare?.(system as never);
  load?.onFault?.(FAULT, ['n1'], 'start');
  for (await setImmediate(); timers.nextUs() < Infinity; await setImmediate()) {
    nowNs = timers.nextUs();
    timers.pop()?.();
  }
  const largest = Math.max(...writes.map(({ bytes }) => bytes));
  return { writes, largest, total: load?.totals?.bulkBytes ?? 0 };
}

test('writes the bytes through a node that serves, and leaves only small values', async () => {
  const { writes, largest, total } = await write(100e6);
  expect(total).toBeGreaterThanOrEqual(4e6);
  expect(total).toBeLessThanOrEqual(5e6);
  expect(largest).toBe(500_000);
  expect(writes.map(({ node }) => node)).not.toContain('n1');
  const last = new Map(writes.map(({ key, bytes }) => [key, bytes]));
  expect(Math.max(...last.values())).toBeLessThan(20);
});

test('a slow system gets smaller values', async () => {
  expect((await write(500_000)).largest).toBeLessThan(200_000);
});

test('a store with little free space gets a small part of it', async () => {
  const { total } = await write(100e6, 8e6);
  expect(total).toBeGreaterThan(0);
  expect(total).toBeLessThanOrEqual(1e6);
});

test.each(['cluster default', 'address redis://db', 'compose'])(
  'a stored plan writes nothing on %s',
  (runtime) => expect(createBulkLoad(PLAN, { runtime } as never, {} as never)).toBeUndefined(),
);
