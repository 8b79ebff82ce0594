/** Indeterminate operations accumulate in a long history, which must not prevent a verdict or short evidence. */
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { checkLinearizability } from '../linearizable.ts';
import { reentrantMutexModel } from '../models/mutex.ts';
import { callsByKey } from '../pair-calls.ts';
import { mutexFamily, randomEvents } from '../random-history.case.ts';
import type { Verdict } from '../verdict.ts';
import { bruteForce } from './brute-force.ts';
import { ModelTransitions } from './frontier/model-task.ts';
import { findSecondHolder } from './lock-counts.ts';

type Step = Pick<HistoryEvent, 'type' | 'f' | 'value' | 'result'>;

/** Checks the steps as a sequential history, in which each has its own process. */
function check(model: string, steps: readonly Step[]): Verdict {
  const events = steps
    .flatMap((step, process) => [
      { process, type: 'invoke' as const, f: step.f, value: step.f === 'read' ? null : step.value },
      { process, ...step },
    ])
    .map((event, index) => ({ ...event, index, time: index }));
  return checkLinearizability({ header: { hermes: 1 }, events, nemesis: [] }, { model });
}

function expectShortEvidence(verdict: Verdict): void {
  expect(verdict).toMatchObject({ valid: false, anomalies: [{ detail: { confirmed: true } }] });
  const { operations = [], optional = [] } =
    verdict.valid === false ? (verdict.anomalies[0] ?? {}) : {};
  expect(operations.length + optional.length).toBeLessThan(10);
}

test.each(['versioned-register', 'revision-register'])(
  'a %s forgets the timeouts of replaced versions',
  (model) => {
    // Either of two indeterminate updates explains each odd version.
    const steps = Array.from({ length: 3000 }, (_, i): Step[] => [
      { type: 'info', f: 'cas-version', value: [2 * i, 3 * i] },
      { type: 'info', f: 'cas-version', value: [2 * i, 3 * i + 1] },
      { type: 'ok', f: 'cas-version', value: [2 * i + 1, 3 * i + 2], result: 2 * i + 2 },
      { type: 'ok', f: 'read', value: 3 * i + 2, result: 2 * i + 2 },
    ]).flat();
    expectShortEvidence(check(model, [...steps, { type: 'ok', f: 'read', value: 2, result: 2 }]));
  },
);

test.each(['mutex', 'reentrant-mutex'])('counting shows that a %s has two holders', (model) => {
  const steps = Array.from({ length: 3000 }, (_, i): Step[] => [
    { type: 'info', f: 'acquire', value: i % 7 },
    { type: 'ok', f: 'acquire', value: i % 10 },
    { type: 'info', f: 'release', value: i % 10 },
  ]).flat();
  const verdict = check(model, [
    ...steps,
    ...[1, 2].map((value): Step => ({ type: 'ok', f: 'acquire', value })),
  ]);
  expectShortEvidence(verdict);
  expect(verdict).toMatchObject({ anomalies: [{ why: expect.stringContaining('two holders') }] });
});

test('counting refutes only the histories of a reentrant mutex that brute force rejects', () => {
  let refuted = 0;
  for (let seed = 0; seed < cases(3000); seed++) {
    const events = randomEvents(random(`holders/${seed}`), mutexFamily());
    const calls =
      callsByKey(events.map((event) => ({ ...event, value: Number(event.process) % 2 })))[0]
        ?.calls ?? [];
    if (findSecondHolder(calls) === undefined) continue;
    refuted++;
    expect(bruteForce(calls, reentrantMutexModel), `seed ${seed}`).toBe(false);
  }
  expect(refuted).toBeGreaterThan(10);
});

test('the cache of transitions does not outgrow a Map (nightly)', () => {
  const op = { f: 'write', key: 1, value: null };
  const kind = {
    op,
    outcome: { type: 'info' as const, error: 'timeout' },
    pure: false,
    total: false,
    reset: false,
  };
  const kinds = Array.from({ length: 2 ** 12 + 1 }, () => kind);
  const model = { name: 'chain', init: 0, key: Number, step: (state: number) => state + 1 };
  const moves = new ModelTransitions(model, kinds, kinds.length, 0);
  for (let state = 0; state < 2 ** 12; state++)
    for (let id = 0; id < kinds.length; id++) moves.step(state, id);
  expect(moves.step(0, 0)).toBe(1);
});
