import { expect, test } from 'vitest';
import { random } from '../base/random.ts';
import {
  addDiskCoverage,
  addDiskOperations,
  aimBreakpoint,
  NO_DISK_COVERAGE,
  type DiskCoverage,
} from './disk-coverage.ts';

const STEPS = {
  'write to log': { seen: 900, crashed: 0 },
  'sync of log': { seen: 800, crashed: 0 },
  'first sync of snapshot': { seen: 2, crashed: 1 },
  'rename of snapshot': { seen: 2, crashed: 0 },
};
const COVERAGE: DiskCoverage = { running: STEPS, recovery: STEPS };

function listInOrder(step?: string): string[] {
  const { delaysMs = {} } = aimBreakpoint(
    step === undefined ? {} : { step },
    COVERAGE,
    'running',
    random(1),
  );
  return Object.entries(delaysMs)
    .toSorted(([, a], [, b]) => a - b)
    .map(([name]) => name);
}

test('a running node is crashed at a rare operation first, and at one that was already tried last', () => {
  expect(listInOrder()).toEqual([
    'rename of snapshot',
    'sync of log',
    'write to log',
    'first sync of snapshot',
  ]);
  expect(listInOrder('sync')).toEqual(['sync of log', 'first sync of snapshot']);
});

test.each(['running', 'recovery'] as const)(
  'a named operation is never delayed in the phase %s',
  (phase) => {
    const step = 'first sync of snapshot';
    expect(aimBreakpoint({ step }, COVERAGE, phase, random(1)).delaysMs).toEqual({ [step]: 0 });
  },
);

test('successive recoveries reach every operation, even if the one that was tried least never recurs', () => {
  const order = Array.from({ length: 20 }, (_, i) => `step ${i}`);
  const seen = Object.fromEntries([...order, 'obsolete step'].map((step) => [step, { seen: 1 }]));
  let coverage = addDiskOperations(NO_DISK_COVERAGE, 'recovery', seen);
  const source = random(1);
  for (let crash = 0; crash < 200; crash++) {
    const { delaysMs } = aimBreakpoint({}, coverage, 'recovery', source);
    const step = order.find((each) => delaysMs?.[each] === 0);
    if (step !== undefined)
      coverage = addDiskOperations(coverage, 'recovery', { [step]: { crashed: 1 } });
  }
  expect(order.filter((step) => coverage.recovery[step]?.crashed === 0)).toEqual([]);
});

test('the early syncs of a recovery do not keep a breakpoint from the frequent one behind them', () => {
  const order = ['first sync of epoch', 'first sync of log', 'sync of log'];
  const seen = Object.fromEntries(order.map((step, i) => [step, { seen: i < 2 ? 50 : 1000 }]));
  let coverage = addDiskOperations(NO_DISK_COVERAGE, 'recovery', seen);
  const source = random(1);
  for (let crash = 0; crash < 60; crash++) {
    const { delaysMs } = aimBreakpoint({ step: 'sync' }, coverage, 'recovery', source);
    const step = order.find((each) => delaysMs?.[each] === 0) as string;
    coverage = addDiskOperations(coverage, 'recovery', { [step]: { crashed: 1 } });
  }
  const crashes = order.map((step) => coverage.recovery[step]?.crashed ?? 0);
  expect(crashes[2]).toBeGreaterThan(30);
  expect(Math.min(...crashes)).toBeGreaterThan(0);
});

test('the coverage of two runs adds up', () => {
  const other = addDiskOperations(NO_DISK_COVERAGE, 'running', {
    'sync of log': { seen: 1, crashed: 1 },
  });
  expect(addDiskCoverage(COVERAGE, other)).toEqual({
    running: { ...STEPS, 'sync of log': { seen: 801, crashed: 1 } },
    recovery: STEPS,
  });
});
