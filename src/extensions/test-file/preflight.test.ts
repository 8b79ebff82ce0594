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
  expect(await createPreflight(members).run()).toEqual({
    errors: { [subject]: 'log in' },
    stallMs: expect.any(Number),
  });
});

test('accepts an action that is rejected on a fresh key, and does not require its recovery', async () => {
  const preflight = createPreflight({ actions: { take: reject, add: () => 1 } });
  expect(await preflight.run()).toBeUndefined();
  expect([...preflight.freshInputs.keys()]).toEqual(['add']);
});

/** Returns a function whose calls advance the clock by these times, of which the last one repeats. */
function takeMs(...times: number[]): () => null {
  return () => {
    const nowMs = Math.round(performance.now());
    const ms = (times.length > 1 ? times.shift() : times[0]) as number;
    vi.spyOn(performance, 'now').mockReturnValue(nowMs + ms);
    return null;
  };
}

test.each<[string, Partial<Test>, number]>([
  ['fast calls', { observe: takeMs(10) }, 60_000],
  ['a slow first call', { actions: { add: takeMs(9000, 10) }, observe: takeMs(9000, 10) }, 60_000],
  ['a slow action', { prepare: takeMs(1000), actions: { add: takeMs(3000) } }, 64_000],
  ['slow observations', { observe: takeMs(9000) }, 72_000],
  ['very slow calls', { actions: { add: takeMs(50_000) } }, 120_000],
])('derives the timeout of eight clients from %s', async (_, members, timeoutMs) => {
  vi.spyOn(performance, 'now').mockReturnValue(0);
  const preflight = createPreflight(members);
  await preflight.run();
  expect(await preflight.deriveTimeoutMs(8)).toBe(timeoutMs);
});
