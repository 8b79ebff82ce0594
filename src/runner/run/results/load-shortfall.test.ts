import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../history/event.ts';
import { listShortfalls } from './load-shortfall.ts';
import type { RunRecord } from '../run-record.ts';

/** Ten operations in one second, and a final read much later. */
const EVENTS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 900].map(
  (tenths) => ({ type: 'invoke', time: tenths * 1e8 }) as HistoryEvent,
);
const RECORD = { tally: { invoked: 10 }, interrupted: false } as RunRecord;

test('states the count and the rate that were not reached', () => {
  expect(listShortfalls({ ops: 50, rate: '50' }, RECORD, EVENTS)).toEqual([
    'only 10 of the 50 operations were sent',
    'the rate was 10.0 operations per second instead of 50',
  ]);
});

test.each([{}, { ops: 10, rate: '11' }, { rate: 'max' }])('%j was reached', (request) => {
  expect(listShortfalls(request, RECORD, EVENTS)).toEqual([]);
});

test('an interrupted run has no shortfall', () => {
  expect(listShortfalls({ ops: 50 }, { ...RECORD, interrupted: true }, EVENTS)).toEqual([]);
});
