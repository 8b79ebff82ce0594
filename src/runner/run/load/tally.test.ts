import { expect, test } from 'vitest';
import type { Op, Outcome } from '../../../base/operation.ts';
import { recordInMemory } from '../../../history/recorder.ts';
import { Tally } from './tally.ts';

function tallyOf(...rows: [times: number, op: Omit<Op, 'key'>, outcome: Outcome][]) {
  const tally = new Tally();
  const recorder = recordInMemory({ nowNs: () => 0 });
  let process = 0;
  for (const [times, op, outcome] of rows)
    for (let i = 0; i < times; i++) {
      const invocation = recorder.invoke(process++, { ...op, key: 0 }, 'n1');
      tally.take(recorder.complete(invocation, outcome), invocation);
    }
  return tally;
}

const write = { f: 'write', value: 1 };
const timeout = { type: 'info', error: 'timeout' } as const;
const ok = { type: 'ok', value: null } as const;
const fail = (error: string) => ({ type: 'fail', error }) as const;

test('flags an operation after 20 attempts without a response', () => {
  expect(tallyOf([19, write, timeout]).unanswered).toEqual([]);
  expect(tallyOf([1, write, ok], [50, write, timeout]).unanswered).toEqual([]);
  expect(tallyOf([19, write, timeout], [1, write, fail('denied')]).unanswered).toEqual([
    { operation: 'write', attempts: 20, lastError: 'denied' },
  ]);
});

test('counts mismatches and rejected locks as responses, but not other failures', () => {
  const cas = { f: 'cas', value: [1, 2] };
  expect(tallyOf([20, cas, fail('mismatch')]).unanswered).toEqual([]);
  expect(tallyOf([20, { f: 'acquire', value: null }, fail('held')]).unanswered).toEqual([]);
  expect(tallyOf([20, cas, fail('bad request')]).unanswered).toHaveLength(1);
});

test('read-only transactions do not hide that no write succeeded', () => {
  const reads = { f: 'txn', value: [['r', 0, null]] };
  const writes = { f: 'txn', value: [['w', 0, 1]] };
  expect(tallyOf([5, reads, ok], [20, writes, timeout]).unanswered).toMatchObject([
    { operation: 'txn with writes' },
  ]);
});

test('errors keep their HTTP status and the numbers that they share', () => {
  const errors = [
    'code 7 for key 1',
    'code 7 for key 22',
    'HTTP 400',
    'HTTP 404',
    'HTTP 500',
    'HTTP 500',
  ];
  const tally = tallyOf(
    ...errors.map((error): [number, typeof write, Outcome] => [1, write, fail(error)]),
  );
  expect([...tally.errors]).toEqual(
    expect.arrayContaining([
      ['code 7 for key #', 2],
      ['HTTP 400', 1],
      ['HTTP 404', 1],
      ['HTTP 500', 2],
    ]),
  );
});
