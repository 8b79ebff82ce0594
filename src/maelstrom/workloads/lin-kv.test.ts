import { expect, test } from 'vitest';
import { type Op, sequential } from '../history.case.ts';
import { linKv } from './lin-kv.ts';
import type { WorkloadResult } from '../checkers/workload-result.ts';
import type { WorkloadOptions } from './workload.ts';

const check = (...ops: Op[]): WorkloadResult => linKv.check(sequential(ops), {} as WorkloadOptions);
const rejected: Op = [2, 'write', [1, 4], 'fail'];

test('passes with a remark if one key was never served', () => {
  const { results, remarks } = check(
    [0, 'write', [0, 3], { ok: [0, 3] }],
    [1, 'read', [0, null], { ok: [0, 3] }],
    rejected,
  );
  expect(results['valid?']).toBe(true);
  expect(remarks).toEqual([expect.stringMatching(/^Key 1: None of the 1 operations/)]);
});

test('is unknown if no key was served', () => {
  expect(check(rejected).results['valid?']).toBe('unknown');
});
