import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import type { Model } from '../checker.ts';
import { builtInModel, type ObjectKind } from '../models/models.ts';
import { callsByKey } from '../pair-calls.ts';
import {
  type Family,
  mutexFamily,
  queueFamily,
  randomEvents,
  registerFamily,
  setFamily,
} from '../random-history.case.ts';
import { bruteForce } from './brute-force.ts';
import { searchGreedily } from './greedy.ts';
import { verifyLinearization } from './verify.ts';

test.each<[ObjectKind, Family]>([
  ['register', registerFamily(3)],
  ['queue', queueFamily(true, 3)],
  ['set', setFamily(true)],
  ['mutex', mutexFamily()],
])('finds only real linearizations of a %s, and nearly all of them', (kind, family) => {
  const counts = { invalid: 0, found: 0, missed: 0 };
  for (let seed = 0; seed < 1500; seed++) {
    const calls = callsByKey(randomEvents(random(seed), family))[0]?.calls ?? [];
    const model = builtInModel(kind, calls, null);
    const order = searchGreedily(calls, model);
    if (order !== undefined) expect(verifyLinearization(calls, order, model)).toBeUndefined();
    counts[order ? 'found' : bruteForce(calls, model) ? 'missed' : 'invalid']++;
  }
  expect(Math.min(counts.invalid, counts.found)).toBeGreaterThan(100);
  expect(counts.missed).toBeLessThan(0.1 * counts.found);
});

test('gives up soon after a violation, and at the limit of steps', () => {
  const shape = { operationsMin: 5000, operationsMax: 5000, processesMax: 5, sound: true };
  const events = randomEvents(random(1), registerFamily(5), shape);
  const calls = (callsByKey(events)[0]?.calls ?? []).filter(({ end }) => end !== undefined);
  const inner = builtInModel('register', calls, null);
  let steps = 0;
  const model: Model = { ...inner, step: (...args) => (steps++, inner.step(...args)) };
  const at = calls.findIndex(
    ({ invoke, end }, i) => i > 100 && invoke.f === 'read' && end?.type === 'ok',
  );
  const read = calls[at]!;
  expect(
    searchGreedily(calls.with(at, { ...read, end: { ...read.end!, value: 99 } }), model),
  ).toBeUndefined();
  expect(steps).toBeLessThan(30_000);
  expect(searchGreedily(calls, model, 10)).toBeUndefined();
});

test('linearizes a long history with timeouts and unique values', () => {
  const shape = { operationsMin: 5000, operationsMax: 5000, processesMax: 10, sound: true };
  for (let seed = 0; seed < 5; seed++) {
    const events = randomEvents(random(seed), registerFamily(0), { ...shape, lostPercent: 5 });
    const calls = callsByKey(events)[0]?.calls ?? [];
    const model = builtInModel('register', calls, null);
    const order = searchGreedily(calls, model);
    expect(order, `seed ${seed}`).toBeDefined();
    expect(verifyLinearization(calls, order ?? [], model)).toBeUndefined();
  }
});

test('finds an old indeterminate write that takes effect late', () => {
  const writes = Array.from({ length: 100 }, (_, i) => [i, 'write', i, 'info'] as const);
  const events = [...writes, [100, 'read', 3, 'ok'] as const]
    .flatMap(([process, f, value, type]) => [
      { process, f, value, type: 'invoke' as const },
      { process, f, value, type },
    ])
    .map((event, index) => ({ ...event, index, time: index }));
  const calls = callsByKey(events)[0]?.calls ?? [];
  expect(searchGreedily(calls, builtInModel('register', calls, null))).toEqual([3, 100]);
});
