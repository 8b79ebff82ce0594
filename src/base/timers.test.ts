import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { abortAfter, retry, setLongTimeout, waitUntil } from './timers.ts';

const DAY_MS = 86_400_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([1, 30, 100])('a timer of %i days fires once, and on time', (days) => {
  let calls = 0;
  setLongTimeout(() => calls++, days * DAY_MS);
  const signal = abortAfter(days * DAY_MS);
  vi.advanceTimersByTime(days * DAY_MS - 1);
  expect([calls, signal.aborted]).toEqual([0, false]);
  vi.advanceTimersByTime(10);
  expect([calls, signal.aborted, vi.getTimerCount()]).toEqual([1, true, 0]);
});

test('an infinite timer never fires', () => {
  const signal = abortAfter(Infinity);
  vi.advanceTimersByTime(1000 * DAY_MS);
  expect(signal.aborted).toBe(false);
});

/** Starts a wait whose condition holds from check number `succeedsAt`, and returns its result and the times of the checks. */
async function poll(polling: Parameters<typeof waitUntil>[1], succeedsAt = Infinity) {
  const start = performance.now();
  const times: number[] = [];
  const result = waitUntil(() => times.push(performance.now() - start) >= succeedsAt, polling);
  await vi.advanceTimersByTimeAsync(1000);
  return [await result, times];
}

test('a wait ends with its condition, its timeout, its cancellation or its signal', async () => {
  expect(await poll({ intervalMs: 10 }, 3)).toEqual([true, [0, 10, 20]]);
  expect(await poll({ intervalMs: 10, timeoutMs: 15 })).toEqual([false, [0, 10, 20]]);
  expect(await poll({ intervalMs: 10, isCancelled: () => true })).toEqual([false, [0]]);
  expect(await poll({ intervalMs: 10, signal: abortAfter(15) })).toEqual([false, [0, 10]]);
  expect(await poll({ intervalMs: 10, signal: abortAfter(0) }, 1)).toEqual([false, []]);
});

test('the interval of a wait grows to its maximum', async () => {
  expect(await poll({ intervalMs: 50, maxIntervalMs: 65 }, 5)).toEqual([
    true,
    [0, 50, 110, 175, 240],
  ]);
});

test.each([
  [100, '', 'done'],
  [100, 'attempt 2', 'attempt 2'],
  [5, '', 'attempt 1'],
])('retries for %i ms with the final error "%s" end with %s', async (ms, final, expected) => {
  let attempts = 0;
  const result = retry(
    async () => (++attempts < 4 ? Promise.reject(new Error(`attempt ${attempts}`)) : 'done'),
    (error) => (error as Error).message === final,
    { intervalMs: 10, signal: abortAfter(ms) },
  ).catch((error: Error) => error.message);
  await vi.advanceTimersByTimeAsync(1000);
  expect(await result).toBe(expected);
});
