import { expect, test } from 'vitest';
import { cases, TEST_SEED } from './cases.case.ts';
import { type Interval, IntervalIndex } from './interval-index.ts';
import { random } from './random.ts';

test('finds the same intervals as a scan', () => {
  const source = random(TEST_SEED);
  const draw = (): Interval => {
    const fromNs = source.below(50);
    return { fromNs, toNs: fromNs + source.pick([0, 1, 5, 30, Infinity]) };
  };
  for (let i = 0; i < cases(400, 100); i++) {
    const intervals = Array.from({ length: source.below(30) }, draw);
    const period = draw();
    const expected = intervals
      .filter(({ fromNs, toNs }) => fromNs <= period.toNs && toNs >= period.fromNs)
      .toSorted((a, b) => a.fromNs - b.fromNs);
    expect(new IntervalIndex(intervals).findOverlapping(period)).toEqual(expected);
  }
});
