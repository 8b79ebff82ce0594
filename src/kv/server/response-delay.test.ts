import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MAX_DELAY_MS, MIN_DELAYED_PIPELINE, ResponseDelay } from './response-delay.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('never delays a shallow pipeline, however many requests it has carried', () => {
  const delay = new ResponseDelay(() => expect.fail('timed out'));
  for (let replies = 1; replies < 100; replies++)
    expect(delay.mayWrite(replies, replies + MIN_DELAYED_PIPELINE - 2)).toBe(true);
  vi.runAllTimers();
});

test('waits for the requests that were in flight, but not for later ones', () => {
  const delay = new ResponseDelay(() => expect.fail('timed out'));
  expect(delay.mayWrite(1, 16)).toBe(false);
  expect(delay.mayWrite(15, 30)).toBe(false);
  expect(delay.mayWrite(16, 30)).toBe(true);
  expect(delay.mayWrite(17, 30)).toBe(false);
  expect(delay.mayWrite(30, 30)).toBe(true);
  vi.runAllTimers();
});

test('ends a delay when nothing is worth waiting for', () => {
  const delay = new ResponseDelay(() => {});
  expect(delay.mayWrite(1, 16)).toBe(false);
  expect(delay.mayWrite(2, 0)).toBe(true);
});

test('ends each delay after the timeout', () => {
  const onTimeout = vi.fn<() => void>();
  const delay = new ResponseDelay(onTimeout);
  for (let replies = 1; replies <= 3; replies++) {
    expect(delay.mayWrite(replies, 16)).toBe(false);
    vi.advanceTimersByTime(MAX_DELAY_MS - 1);
    expect(delay.mayWrite(replies, 16)).toBe(false);
    vi.advanceTimersByTime(1);
    expect(onTimeout).toHaveBeenCalledTimes(replies);
    expect(delay.mayWrite(replies, 16)).toBe(true);
  }
});
