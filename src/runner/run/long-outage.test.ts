import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { measureAvailability } from './availability.ts';
import { findLongOutage } from './long-outage.ts';

/** Each operation has its start and end in seconds, and its error. */
function history(...operations: [number, number, string?][]): HistoryEvent[] {
  return operations
    .flatMap(([from, to, error]) => [
      { type: 'invoke', time: from * 1e9 },
      { type: error === undefined ? 'ok' : 'fail', error, time: to * 1e9 },
    ])
    .map(
      (event, index) =>
        ({ ...event, index, process: 0, f: 'cas', node: 'n1', value: null }) as HistoryEvent,
    );
}

const outageMs = (
  events: HistoryEvent[],
  faults: Parameters<typeof findLongOutage>[2] = [],
  ops = 9,
) => findLongOutage({ maxOutageMs: 3000, ops }, events, faults)?.detail?.['outageMs'];

test('an outage lasts from the first unserved request to the next response', () => {
  expect(outageMs(history([0, 1], [2, 4, 'timeout'], [5, 6]))).toBe(4000);
  expect(outageMs(history([0, 1], [2, 9, 'timeout']))).toBe(7000);
  expect(outageMs(history([0, 1], [8, 9]))).toBeUndefined();
});

test('a mismatch is a response', () => {
  const events = history([0, 1, 'mismatch'], [2, 3, 'mismatch'], [4, 5, 'mismatch']);
  expect(outageMs(events)).toBeUndefined();
  expect(measureAvailability(events, [], []).longestGapMs).toBe(1000);
});

test('a kill is an outage if it keeps the clients from sending their remaining operations', () => {
  const kill = { fault: { kind: 'kill', shape: 'all' } as Fault, startNs: 2e9, endNs: 7e9 };
  expect(outageMs(history([0, 1], [8, 9]), [kill])).toBe(7000);
  expect(outageMs(history([0, 1], [8, 9]), [kill], 1)).toBeUndefined();
});
