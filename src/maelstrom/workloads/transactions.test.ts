import { expect, test } from 'vitest';
import { type Op, sequential } from '../history.case.ts';
import { txnRwRegister } from './transactions.ts';
import type { WorkloadOptions } from './workload.ts';

const options = { consistencyModels: ['read-committed'] } as unknown as WorkloadOptions;
const txn = (process: number, invoked: unknown, ok: unknown): Op => [
  process,
  'txn',
  invoked,
  { ok },
];

test('reports a value that was never written but accepts it, as Maelstrom does', () => {
  const history = sequential([
    txn(0, [['r', 1, null]], [['r', 1, 0]]),
    txn(1, [['w', 1, 5]], [['w', 1, 5]]),
    txn(2, [['r', 1, null]], [['r', 1, 5]]),
  ]);
  const { results, problems, remarks = [] } = txnRwRegister.check(history, options);
  expect(results['valid?']).toBe(true);
  expect(results['not']).toEqual(new Set());
  expect(problems).toEqual([]);
  expect(remarks.join()).toContain(
    'read 0 from key 1, but no transaction attempted to write that value. Maelstrom',
  );
});

test("rejects a read of a failed transaction's write", () => {
  const history = sequential([
    [0, 'txn', [['w', 1, 5]], 'fail'],
    txn(2, [['r', 1, null]], [['r', 1, 5]]),
  ]);
  expect(txnRwRegister.check(history, options).problems[0]?.kind).toBe('G1a');
});
