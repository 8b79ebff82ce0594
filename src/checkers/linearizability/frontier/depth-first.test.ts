/**
 * The depth-first search must agree with brute force for every model, and succeed where the breadth-first search gives
 * up.
 */
import { describe, expect, test } from 'vitest';
import { random } from '../../../base/random.ts';
import { type Call, isIndeterminate } from '../../calls.ts';
import { callsByKey } from '../../pair-calls.ts';
import type { Model } from '../../checker.ts';
import { type ObjectKind, builtInModel } from '../../models/models.ts';
import {
  type Family,
  listFamily,
  multiRegisterFamily,
  mutexFamily,
  queueFamily,
  randomEvents,
  registerFamily,
  setFamily,
  stackFamily,
  textFamily,
} from '../../random-history.case.ts';
import { bruteForce } from '../brute-force.ts';
import { verifyLinearization } from '../verify.ts';
import { type FrontierResult, type TierName, checkFrontier } from './check-frontier.ts';
import { modelTask } from './model-task.ts';

const FAMILIES: readonly (readonly [ObjectKind, Family])[] = [
  ['stack', stackFamily(0)],
  ['stack', stackFamily(2, true)],
  ['queue', queueFamily(true, 0)],
  ['queue', queueFamily(true, 2, true)],
  ['bag', queueFamily(false, 2)],
  ['list', listFamily(0)],
  ['set', setFamily(true)],
  ['register', registerFamily(3)],
  ['text', textFamily()],
  ['mutex', mutexFamily()],
  ['multi-register', multiRegisterFamily()],
];

function check(calls: readonly Call[], model: Model, tier: TierName): FrontierResult {
  const late: Model = { ...model, observed: 'late' };
  return checkFrontier(modelTask(calls, late), { wantOrder: true }, tier);
}

describe('any model marked as observed late', () => {
  test.each(FAMILIES)('%s, %o', (kind, family) => {
    const counts = { valid: 0, invalid: 0 };
    for (let i = 0; i < 2000; i++) {
      const events = randomEvents(random(`depth/${i}`), family);
      const { calls } = callsByKey(events)[0] ?? { calls: [] };
      const plain = builtInModel(kind, [], family.initial);
      const model = builtInModel(kind, calls, family.initial);
      const expected = bruteForce(calls, plain);
      const { result } = check(calls, model, 'depth');
      expect(result.type, `seed ${i}`).toBe(expected ? 'valid' : 'invalid');
      if (result.type === 'valid')
        expect(verifyLinearization(calls, result.order, plain), `seed ${i}`).toBeUndefined();
      counts[expected ? 'valid' : 'invalid']++;
    }
    expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(100);
  });
});

describe('a stack', () => {
  const shape = { operationsMin: 2000, operationsMax: 2000, processesMax: 5, sound: true };
  const longHistories = Array.from({ length: 8 }, (_, i) => {
    const events = randomEvents(random(`deep/${i}`), stackFamily(0), shape);
    return (callsByKey(events)[0] as { calls: readonly Call[] }).calls;
  }).filter((calls) => calls.filter(isIndeterminate).length < 6);

  test('checks a history of thousands of operations', () => {
    expect(longHistories.length).toBeGreaterThan(1);
    for (const calls of longHistories) {
      const model = builtInModel('stack', calls, null);
      const { result } = check(calls, model, 'depth');
      expect(result.type).toBe('valid');
      if (result.type === 'valid')
        expect(verifyLinearization(calls, result.order, model)).toBeUndefined();
    }
  });

  test('limits the number of configurations and reports where the search stopped', () => {
    const calls = longHistories.find((each) => each.length > 500) as readonly Call[];
    const model = builtInModel('stack', calls, null);
    const { result } = checkFrontier(modelTask(calls, model), { limits: { steps: 200 } }, 'depth');
    expect(result).toMatchObject({ type: 'undecided', reason: 'budget' });
    const { at, width } = result as Extract<typeof result, { type: 'undecided' }>;
    expect(at).toBeGreaterThan(0);
    expect(width).toBeGreaterThan(0);
    const memory = checkFrontier(modelTask(calls, model), { limits: { bytes: 2000 } }, 'depth');
    expect(memory.result).toMatchObject({ type: 'undecided', reason: 'memory' });
  });
});
