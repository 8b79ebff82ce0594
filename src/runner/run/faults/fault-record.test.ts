import { expect, test } from 'vitest';
import { measureFaultMs } from './fault-record.ts';

test.each([
  ['duration', 25_000],
  ['outage', 10_000],
])('a fault with the end %s that is recorded for 25 s was in force for %i ms', (type, ms) => {
  const record = { fault: { end: { type }, forNs: 10e9 }, startNs: 1e9, endNs: 26e9 };
  expect(measureFaultMs(record as never)).toBe(ms);
});
