import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { checkLinearizability } from '../linearizable.ts';
import { registerModel } from '../models/register.ts';
import { callsByKey } from '../pair-calls.ts';
import { type Family, randomEvents, unevenCounterFamily } from '../random-history.case.ts';
import type { Verdict } from '../verdict.ts';
import { findOutOfBounds, isIntegerCounter, linearizeCounter } from './any-counter.ts';
import { bruteForce } from './brute-force.ts';
import { confirmPositions } from './confirm-positions.ts';
import { verifyLinearization } from './verify.ts';

const MONOTONIC = [
  unevenCounterFamily(0, 3),
  unevenCounterFamily(1, 5, true),
  unevenCounterFamily(-4, -1, true),
];
const MIXED = [unevenCounterFamily(-2, 3), unevenCounterFamily(-3, 3, true)];
const model = registerModel({ initial: 2, nullIsZero: true });

test.each([...MONOTONIC, ...MIXED])('agrees with brute force on a $name', (family) => {
  const counts = { valid: 0, invalid: 0, linearized: 0, refuted: 0 };
  for (let i = 0; i < cases(6000, 1500); i++) {
    const calls = callsByKey(randomEvents(random(`any-counter/${i}`), family))[0]?.calls ?? [];
    const isValid = bruteForce(calls, model);
    counts[isValid ? 'valid' : 'invalid']++;
    const conflict = findOutOfBounds(calls, 2);
    if (conflict?.kind === 'out-of-bounds') {
      counts.refuted++;
      expect(isValid, `seed ${i}`).toBe(false);
      expect(confirmPositions(calls, conflict, 2, 'counter'), `seed ${i}`).toBe(true);
      const wrong = { ...conflict, bound: conflict.bound + conflict.sign };
      expect(confirmPositions(calls, wrong, 2, 'counter'), `seed ${i}`).toBe(false);
      continue;
    }
    const result = linearizeCounter(calls, 2, {});
    if (result.type !== 'valid') continue;
    counts.linearized++;
    expect(verifyLinearization(calls, result.order, model), `seed ${i}`).toBeUndefined();
  }
  expect(counts.refuted / counts.invalid).toBeGreaterThan(0.7);
  if (MONOTONIC.includes(family)) expect(counts.linearized / counts.valid).toBeGreaterThan(0.99);
});

function generateLong(family: Family, seed: number): HistoryEvent[] {
  const shape = { operationsMin: 3000, operationsMax: 3000, processesMax: 10 };
  return randomEvents(random(`any-counter/long/${seed}`), family, {
    ...shape,
    sound: true,
    lostPercent: 5,
  });
}

function check(events: readonly HistoryEvent[]): Verdict {
  return checkLinearizability(
    { header: { hermes: 1, initial: 2 }, events, nemesis: [] },
    { model: 'counter' },
  );
}

test.each([...MONOTONIC, unevenCounterFamily(1, 100)])(
  'linearizes a long $name with timeouts',
  (family) => {
    for (let seed = 0; seed < cases(20, 6); seed++) {
      const events = generateLong(family, seed);
      expect(check(events), `seed ${seed}`).toMatchObject({
        valid: true,
        checker: expect.stringContaining('backtracking'),
      });
    }
  },
);

test('an earlier read exposes a stale one that the indeterminate adds alone would allow', () => {
  const steps = [
    ['add', 5, 'info'],
    ['add', 1, 'ok'],
    ['read', 8, 'ok'],
    ['add', 2, 'ok'],
    ['read', 5, 'ok'],
  ] as const;
  const events = steps
    .flatMap(([f, value, type], process) => [
      { process, f, type: 'invoke' as const, value: f === 'read' ? null : value },
      { process, f, type, value },
    ])
    .map((event, index) => ({ ...event, index, time: index }));
  expect(check(events)).toMatchObject({
    valid: false,
    anomalies: [
      {
        operations: [4, 8],
        why: expect.stringMatching(/returned 5.*returned 8.*at least 10/),
        detail: { algorithm: 'bounds', confirmed: true },
      },
    ],
  });
});

test('leaves fractions to the search, because their sum depends on their order', () => {
  const events = generateLong(unevenCounterFamily(1, 5), 0);
  const isAccepted = (scale: number): boolean => {
    const scaled = events.map((event) => ({ ...event, value: Number(event.value) * scale }));
    return isIntegerCounter(callsByKey(scaled)[0]?.calls ?? [], 2);
  };
  expect([1, 0.1, 2 ** 45].map(isAccepted)).toEqual([true, false, false]);
});

test.each([0.1, 0.2, 2 ** 52 + 1])('accepts the rounded sums of adds of %d', (value) => {
  let result = 2;
  const events = Array.from({ length: 4 }, () => [
    { type: 'invoke' as const },
    { type: 'ok' as const, result: (result += value) },
  ])
    .flat()
    .map((event, index) => ({ ...event, process: 0, f: 'add', value, index, time: index }));
  expect(check(events).valid).toBe(true);
});
