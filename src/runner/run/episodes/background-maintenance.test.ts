import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createBackgroundMaintenance } from './background-maintenance.ts';
import { planOf } from '../fixtures/map-plan.case.ts';
import type { RunControls } from '../run-extension.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** Starts the maintenance of three nodes, of which a fault affects n1. */
function start(callMs: number, more: Partial<RunControls> = {}) {
  const calls: { node: string; name: string; startMs: number }[] = [];
  const maintenance = createBackgroundMaintenance(planOf({ maintenance: ['compact', 'vacuum'] }))!;
  maintenance.start!({
    system: {
      nodes: ['n1', 'n2', 'n3'],
      nowNs: () => Date.now() * 1e6,
      at(ns, fn) {
        const timer = setTimeout(fn, ns / 1e6 - Date.now());
        return () => clearTimeout(timer);
      },
      async maintain(node, name) {
        calls.push({ node, name, startMs: Date.now() });
        await new Promise((resolve) => setTimeout(resolve, callMs));
        if (name === 'vacuum') throw new Error('permission denied');
      },
    },
    faultsStarted: Promise.resolve(),
    listActiveFaults: () => [{ nodes: ['n1'] }],
    sample() {},
    ...more,
  } as RunControls);
  return { maintenance, calls };
}

test.each([1, 100, 3000])('calls of %i ms take at most a fifth of the time', async (callMs) => {
  const { maintenance, calls } = start(callMs);
  await vi.advanceTimersByTimeAsync(120_000);
  for (const [i, { startMs }] of calls.slice(1).entries())
    expect(startMs - calls[i]!.startMs).toBeGreaterThanOrEqual(5 * callMs);
  expect(new Set(calls.map(({ node }) => node))).toEqual(new Set(['n2', 'n3']));
  const [compact, vacuum] = maintenance.totals!.maintenance!;
  expect(compact!.succeeded).toBeGreaterThan(2);
  expect(vacuum).toEqual({ name: 'vacuum', succeeded: 0, error: 'permission denied' });
});

test('stopping waits for the call in flight, and no other follows', async () => {
  const { maintenance, calls } = start(3000);
  await vi.advanceTimersByTimeAsync(1000);
  let stoppedMs = 0;
  void maintenance.stopLoad!()?.then(() => (stoppedMs = Date.now()));
  await vi.advanceTimersByTimeAsync(60_000);
  expect(calls).toHaveLength(1);
  expect(stoppedMs).toBe(calls[0]!.startMs + 3000);
});

test.each([{ isFollower: true }, { faultsStarted: new Promise<void>(() => {}) }])(
  'a run calls nothing if it follows another, or before its faults start: %o',
  async (controls) => {
    const { calls } = start(1, controls);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(calls).toEqual([]);
  },
);
