import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { decideSettlement } from './settling.ts';

/** Observes every second a system whose state changes until `busyMs`, and that is complete from `completeMs` on. */
function settle(busyMs: number, completeMs: number, declaredMs?: number) {
  for (let waitedMs = 0; ; waitedMs += 1000) {
    const changedMs = Math.min(waitedMs, busyMs);
    const isPending = waitedMs < completeMs;
    const outcome = decideSettlement({ waitedMs, changedMs, isPending }, declaredMs);
    if (outcome !== undefined) return { outcome, waitedMs, isPending, changedMs };
  }
}

test.each([
  ['a system at rest', [0, 0], 'settled', 3000],
  ['a declared time, although everything holds', [0, 0, 20_000], 'settled', 20_000],
  ['a missing effect', [0, Infinity], 'settled', 60_000],
  ['a backlog', [100_000, 100_000], 'settled', 103_000],
  ['a backlog that outlasts the declared time', [30_000, 30_000, 9000], 'changing', 9000],
  ['a state that never rests', [Infinity, 0], 'changing', 300_000],
] as const)('waits for %s', (_, [busyMs, completeMs, declaredMs], outcome, waitedMs) => {
  expect(settle(busyMs, completeMs, declaredMs)).toMatchObject({ outcome, waitedMs });
});

test('never accuses a system that completes in time or is still working', () => {
  const source = random(1);
  for (let i = 0; i < 2000; i++) {
    const declaredMs = source.pick([undefined, source.between(4000, 90_000)]);
    const busyMs = source.below(120_000);
    const completeMs = source.pick([source.below(120_000), Infinity]);
    const { outcome, waitedMs, isPending, changedMs } = settle(busyMs, completeMs, declaredMs);
    expect(waitedMs).toBeGreaterThanOrEqual(declaredMs ?? 0);
    if (outcome !== 'settled' || !isPending) continue;
    expect(completeMs).toBeGreaterThan(declaredMs ?? 60_000);
    expect(changedMs).toBe(busyMs);
  }
});

test('waits longer after an outage, but only while the background work needs it', () => {
  const round = { waitedMs: 12_000, changedMs: 0, isPending: true, extraMs: 10_000 };
  expect(decideSettlement(round, 3000)).toBeUndefined();
  expect(decideSettlement({ ...round, waitedMs: 13_000 }, 3000)).toBe('settled');
  expect(decideSettlement({ ...round, isPending: false }, 3000)).toBe('settled');
  expect(decideSettlement({ ...round, isPending: false, changedMs: 12_000 }, 3000)).toBeUndefined();
});

test('does not take a state for changing because a slow round has noticed its last change late', () => {
  const round = { waitedMs: 41_000, changedMs: 40_000, isPending: false };
  expect(decideSettlement(round, 15_000)).toBeUndefined();
  expect(decideSettlement({ ...round, changedMs: 50_000 }, 15_000)).toBe('changing');
});
