import { expect, test } from 'vitest';
import { isCountdown } from './countdown.ts';

/** Each observation takes 50 ms, and the second one begins 20 s after the first. */
test.each([
  [{ ttl: 3_595_000, n: 1 }, { ttl: 3_574_970, n: 1 }, false, true],
  [{ ttl: '3595' }, { ttl: '3574' }, false, true],
  [{ ttl: 3595.5 }, { ttl: 3575.49 }, false, true],
  [{ ttl: 3595, n: 1 }, { ttl: 3575, n: 2 }, false, false],
  [{ ttl: 3595, n: 2 }, { ttl: 3575, n: 1 }, true, false],
  [{ ttl: 3595, status: 'new' }, { ttl: 3575, status: 'paid' }, false, false],
  [[3595], [3575, 1], false, false],
  [{ backlog: 900 }, { backlog: 885 }, false, false],
  [{ backlog: 900 }, { backlog: 800 }, false, false],
  [{ done: 900 }, { done: 920 }, false, false],
  [{ retryInS: 310 }, { retryInS: 290 }, false, false],
  [{ lease: 90_000 }, { lease: 70_000 }, false, false],
  [{ lease: 90_000 }, { lease: 70_000 }, true, true],
])('%j, then %j, with a declared settle: %s', (earlier, later, declaresSettle, expected) => {
  const observe = (state: unknown, startNs: number) => ({
    text: JSON.stringify(state),
    startNs,
    endNs: startNs + 50e6,
  });
  expect(isCountdown(observe(earlier, 0), observe(later, 20e9), declaresSettle)).toBe(expected);
});
