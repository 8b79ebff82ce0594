import { expect, test } from 'vitest';
import { measureOutage } from './crash.ts';

/** Returns the response counts for consecutive 10 ms intervals. */
const steps = (count: number, each: number): number[] => Array.from({ length: count }, () => each);

test('measures the longest outage and the throughput before and after it', () => {
  const all = [
    ...steps(100, 50),
    ...steps(2, 0),
    ...steps(3, 20),
    ...steps(30, 1),
    ...steps(65, 40),
    ...steps(50, 0),
  ];
  expect(measureOutage(all, { killedMs: 1000, revivedMs: 2000 })).toMatchObject({
    outageMs: { median: 300 },
    before: 5000,
    after: 4000,
  });
});

test('reports no outage if throughput never drops', () => {
  const found = measureOutage(steps(100, 10), { killedMs: 300, revivedMs: 700 });
  expect(found).toMatchObject({ outageMs: { median: 0 }, before: 1000, after: 1000 });
});
