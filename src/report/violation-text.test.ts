import { expect, test } from 'vitest';
import type { Anomaly } from '../checkers/verdict.ts';
import { violationLines } from './violation-text.ts';

const found = { columns: ['room'], rows: [['4'], [null]] };
const format = (detail: NonNullable<Anomaly['detail']>): string =>
  violationLines({
    type: 'invariant-violation',
    why: 'Double booking.',
    operations: [],
    detail,
  }).join('\n');

test('shows the rows, the transactions and their schedule', () => {
  const suspects = [{ name: 'book', key: 1, event: 7, variables: 'day = 2' }];
  const steps = [{ session: 0, statements: ['COMMIT;'], waits: true, result: '' }];
  expect(format({ ...found, suspects, schedule: { ...found, setup: ['BEGIN;'], steps } })).toMatch(
    /room\s+4\s+NULL.*event 7 +book +key = 1, day = 2.*BEGIN;.*session 1: book.*COMMIT;\s+-- waits.*room/s,
  );
});

test.each([
  {},
  { columns: [], rows: 3 },
  { ...found, suspects: [null] },
  { ...found, schedule: { steps: [{}] } },
])("leaves a custom checker's detail %j to the general report", (detail) =>
  expect(format(detail)).toBe(''),
);
