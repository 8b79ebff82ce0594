import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { NodeName } from '../../base/operation.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { ClockErrors } from './clock-errors.ts';
import { ClockFaults } from './clock-faults.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Creates a node that, like a real one, reports the errors that it had before each call. */
function createNode() {
  const node = {
    errors: undefined as ClockErrors | undefined,
    down: false,
    failing: false,
    calls: 0,
  };
  const faults = new ClockFaults({
    async setClocks(_name, errors) {
      node.calls++;
      if (node.failing) throw new Error('permission denied');
      const { wall = {}, monotonic = {} } = node.errors ?? {};
      node.errors = errors;
      return {
        wallMovedMs: Math.abs(wall.offsetMs ?? 0),
        clockMovedUs: (monotonic.offsetMs ?? 0) * 1000,
      };
    },
    down: async () => node.down,
    signal: new AbortController().signal,
  });
  const nodes: readonly NodeName[] = ['n1'];
  const inject = (id: number, shape: string, params: Injection['params']): Promise<unknown> =>
    faults.inject({ id, kind: 'clock', shape, atNs: 0, forNs: 0, nodes, links: [], params });
  return { node, faults, inject };
}

test('combines overlapping faults, and reports what was measured while each was active', async () => {
  const { node, faults, inject } = createNode();
  expect(await inject(1, 'skew', { offsetMs: 5000 })).toEqual({});
  await inject(2, 'skew', { offsetMs: -2000 });
  await inject(3, 'strobe', { offsetMs: 700, periodMs: 50 });
  expect(node.errors?.wall).toEqual({ offsetMs: 3000, strobeMs: 700, periodMs: 50 });
  expect(await faults.heal(1)).toEqual({ wallMovedMs: 5000 });
  await faults.heal(3);
  expect(await faults.heal(2)).toEqual({ wallMovedMs: 3000 });
  expect(node.errors?.wall).toEqual({ offsetMs: 0, strobeMs: 0 });
});

test('bumps only forward, and keeps a healed bump until the node restarts', async () => {
  const { node, faults, inject } = createNode();
  await inject(1, 'bump', { offsetMs: -4000 });
  expect(await faults.heal(1)).toEqual({ clockMovedUs: 4_000_000 });
  await inject(2, 'drift', { ratePpm: -2_000_000 });
  expect(node.errors?.monotonic).toEqual({ offsetMs: 4000, ratePpm: -900_000 });
  await faults.restarted('n1');
  expect(node.errors?.monotonic).toEqual({ offsetMs: 0, ratePpm: -900_000 });
});

test('applies a fault after a restart and after exec, until it is healed', async () => {
  const { node, faults, inject } = createNode();
  node.down = true;
  await inject(1, 'skew', { offsetMs: 5000 });
  expect(node.calls).toBe(0);
  node.down = false;
  await faults.restarted('n1');
  expect(node.errors).toMatchObject({ wall: { offsetMs: 5000 } });
  node.errors = undefined;
  await vi.advanceTimersToNextTimerAsync();
  expect(node.errors).toMatchObject({ wall: { offsetMs: 5000 } });
  await faults.heal(1);
  expect(vi.getTimerCount()).toBe(0);
});

test('reports a failure, and keeps trying to heal', async () => {
  const { node, faults, inject } = createNode();
  await inject(1, 'skew', { offsetMs: 5000 });
  node.failing = true;
  await expect(inject(2, 'skew', { offsetMs: 1000 })).rejects.toThrow('permission denied');
  await expect(faults.heal(1)).rejects.toThrow('permission denied');
  node.failing = false;
  await vi.advanceTimersToNextTimerAsync();
  expect(node.errors?.wall.offsetMs).toBe(0);
  expect(vi.getTimerCount()).toBe(0);
});
