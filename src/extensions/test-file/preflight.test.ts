import { afterEach, expect, test, vi } from 'vitest';
import { Definite } from '../../base/operation.ts';
import { createClients } from './clients.case.ts';
import { Preflight } from './preflight.ts';
import type { Test } from './test.ts';

afterEach(() => vi.restoreAllMocks());

function createPreflight(members: Partial<Test>): Preflight {
  const subject = { actions: { add: () => 1 }, ...members };
  const { signal } = new AbortController();
  const options = {
    actions: Object.keys(subject.actions),
    firstId: 100,
    timeoutMs: 60_000,
    signal,
  };
  return new Preflight(createClients(subject), options);
}

/** Each rejection advances the clock, so that the retries end without a long wait. */
function reject(): never {
  const nowMs = performance.now();
  vi.spyOn(performance, 'now').mockReturnValue(nowMs + 2000);
  throw new Definite('log in');
}

test.each<[string, Partial<Test>]>([
  ['prepare', { prepare: reject }],
  ['the action add', { actions: { add: reject } }],
  ['observe', { observe: reject }],
])('fails if %s never works', async (subject, members) => {
  expect(await createPreflight(members).run()).toEqual({ errors: { [subject]: 'log in' } });
});

test('accepts an action that is rejected on a fresh key, and does not require its recovery', async () => {
  const preflight = createPreflight({ actions: { take: reject, add: () => 1 } });
  expect(await preflight.run()).toBeUndefined();
  expect([...preflight.freshInputs.keys()]).toEqual(['add']);
});
