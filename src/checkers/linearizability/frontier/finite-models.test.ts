/** A custom model with few states gets the tiers of a register, and the traits that it does not declare. */
import { expect, test } from 'vitest';
import { cases } from '../../../base/cases.case.ts';
import { random } from '../../../base/random.ts';
import type { Call } from '../../calls.ts';
import type { Model } from '../../checker.ts';
import { checkLinearizability } from '../../linearizable.ts';
import { type ObjectKind, builtInModel } from '../../models/models.ts';
import { callsByKey } from '../../pair-calls.ts';
import {
  type Family,
  counterFamily,
  mutexFamily,
  randomEvents,
  registerFamily,
  setFamily,
} from '../../random-history.case.ts';
import { checkLinearizable } from '../../user-checks.ts';
import { bruteForce } from '../brute-force.ts';
import { confirmUnreachable } from '../confirm.ts';
import { verifyLinearization } from '../verify.ts';
import { checkFrontier } from './check-frontier.ts';
import { listReachableStates, modelTask } from './model-task.ts';

function customModel(kind: ObjectKind, calls: readonly Call[]): Model {
  const { init, key, step } = builtInModel(kind, calls, null);
  return { name: 'custom', init, key, step };
}

function generate(family: Family, seed: number): readonly Call[] {
  return callsByKey(randomEvents(random(`finite/${seed}`), family))[0]?.calls ?? [];
}

test.each<[ObjectKind, Family]>([
  ['register', registerFamily(3)],
  ['mutex', mutexFamily()],
  ['set', setFamily(true)],
])('every tier agrees with brute force on a custom %s', (kind, family) => {
  let refutedByRelaxing = 0;
  for (let seed = 0; seed < cases(4000, 1500); seed++) {
    const calls = generate(family, seed);
    const model = customModel(kind, calls);
    const isValid = bruteForce(calls, model);
    for (const tier of ['when needed', 'relaxed', 'ranked', 'exact'] as const) {
      const result = checkFrontier(modelTask(calls, model), { wantOrder: true }, tier)?.result;
      if (result?.type === 'valid')
        expect(verifyLinearization(calls, result.order, model), `seed ${seed}`).toBeUndefined();
      if (result?.type === 'invalid') expect(isValid, `seed ${seed}`).toBe(false);
      if (tier === 'exact') expect(result?.type).toBe(isValid ? 'valid' : 'invalid');
      if (tier === 'relaxed' && result?.type === 'invalid') refutedByRelaxing++;
    }
  }
  expect(refutedByRelaxing).toBeGreaterThan(20);
});

test('only an invalid history has a response that is confirmed to be unreachable', () => {
  let confirmed = 0;
  for (let seed = 0; seed < cases(4000, 1500); seed++) {
    const calls = generate(registerFamily(3), seed);
    const model = customModel('register', calls);
    const states = listReachableStates(calls, model) ?? [];
    // The verifier must not trust a list that lacks a state.
    for (const listed of [states, states.slice(1), states.slice(0, -1)])
      if (calls.some((call) => confirmUnreachable(calls, call, model, listed))) {
        confirmed++;
        expect(bruteForce(calls, model), `seed ${seed}`).toBe(false);
      }
  }
  expect(confirmed).toBeGreaterThan(100);
});

test('does not enumerate a counter, or a model that throws', () => {
  const shape = { operationsMin: 30, operationsMax: 30, sound: true };
  const calls = callsByKey(randomEvents(random(1), counterFamily(1, null, 0), shape))[0]!.calls;
  const counter = customModel('register', calls);
  expect(listReachableStates(calls, counter)).toBeUndefined();
  expect(listReachableStates(calls, customModel('mutex', calls))).toBeUndefined();
});

test('a model that modifies its state gets no verdict', () => {
  const plain = customModel('register', []);
  const model: Model<{ value: unknown }> = {
    name: 'custom',
    init: { value: null },
    key: ({ value }) => plain.key(value),
    step(state, op, outcome) {
      const value = plain.step(state.value, op, outcome);
      return value === undefined ? undefined : Object.assign(state, { value });
    },
  };
  const events = randomEvents(random(1), registerFamily(3), {
    operationsMin: 50,
    operationsMax: 50,
    sound: true,
  });
  expect(checkLinearizable({ header: { hermes: 1 }, events, nemesis: [] }, model)).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('modified its state'),
  });
});

test.each(['custom', 'built-in'])(
  'with a %s model, one read is the evidence of a value that was never written',
  (name) => {
    const shape = { operationsMin: 5000, operationsMax: 5000, processesMax: 10, sound: true };
    const valid = randomEvents(random(2), registerFamily(5), { ...shape, lostPercent: 5 });
    const at = valid.findLastIndex(({ f, type }) => f === 'read' && type === 'ok');
    const events = valid.with(at, { ...valid[at]!, value: 9 });
    const model = name === 'custom' ? customModel('register', []) : 'cas-register';
    expect(
      checkLinearizability({ header: { hermes: 1 }, events, nemesis: [] }, { model }),
    ).toMatchObject({
      valid: false,
      anomalies: [{ operations: [expect.any(Number)], optional: [], detail: { confirmed: true } }],
    });
  },
);
