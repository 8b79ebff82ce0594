import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { abortAfter, setLongTimeout } from './timers.ts';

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
