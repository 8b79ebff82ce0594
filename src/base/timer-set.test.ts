import { expect, test } from 'vitest';
import { TimerSet } from './timer-set.ts';

test('closing cancels only the pending timers, and ignores later ones', () => {
  const callbacks: (() => void)[] = [];
  const cancelled: number[] = [];
  const fired: number[] = [];
  const timers = new TimerSet({
    at(ns, fn) {
      callbacks.push(fn);
      return () => cancelled.push(ns);
    },
  });
  for (const ns of [1, 2]) timers.at(ns, () => fired.push(ns));
  callbacks[0]?.();
  timers.close();
  timers.at(3, () => fired.push(3));
  // A clock may already have dequeued the timer that is cancelled.
  callbacks[1]?.();
  expect({ fired, cancelled }).toEqual({ fired: [1], cancelled: [2] });
  expect(callbacks).toHaveLength(2);
});
