import { expect, test } from 'vitest';
import { measureFaultMs } from './fault-record.ts';

test.each([
  [{}, 25_000],
  [{ outage: 1 }, 10_000],
])(
  'a fault with the parameters %j that is recorded for 25 s was in force for %i ms',
  (params, ms) => {
    const record = { fault: { params, forNs: 10e9 }, startNs: 1e9, endNs: 26e9 };
    expect(measureFaultMs(record as never)).toBe(ms);
  },
);
