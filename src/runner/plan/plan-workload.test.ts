/** Tests how plans choose and validate the transaction length and the size of values. */
import { describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import listAppend from '../../../workloads/list-append.ts';
import rmw from '../../../workloads/rmw.ts';
import type { Workload } from '../clients/workload.ts';
import type { PlanContext } from './plan-context.ts';
import { warnOfNoPayloads } from './plan-payloads.ts';
import { formatRepeatCommand } from './plan-request.ts';
import { planMix, planTxnLength, planWorkload } from './plan-workload.ts';

const lists = listAppend as Workload;
const hermes = {
  system: 'hermes',
  operations: ['read', 'write', 'append'],
} as unknown as PlanContext;
const bank = { system: 'bank', operations: ['txn'] } as unknown as PlanContext;

describe('--max-txn-length', () => {
  test('defaults to four micro-operations on a system with transactions', () => {
    expect(planTxnLength(undefined, lists, bank)).toEqual({ txnLength: 4 });
    expect(planTxnLength(9, lists, bank)).toEqual({ txnLength: 9 });
    expect(() => planTxnLength(1001, lists, bank)).toThrow(UserError);
  });

  test('needs only the txn operation from such a system', () => {
    expect(planMix(undefined, lists, bank)).toEqual(lists.mix);
    expect(planMix('append=3', lists, bank)).toEqual({ read: 0, append: 3 });
    expect(() => planMix(undefined, rmw as Workload, bank)).toThrow('supports none of the updates');
  });

  test('rejects a read-only workload unless --mix asks for it', () => {
    const register = { ...bank, operations: ['read', 'write'] } as PlanContext;
    expect(() => planMix(undefined, lists, register)).toThrow('bank supports none of the updates');
    expect(planMix('read=1', lists, register)).toEqual({ read: 1, append: 0 });
  });

  test('allows only one micro-operation on the built-in store', () => {
    expect(planTxnLength(undefined, lists, hermes)).toEqual({});
    expect(planTxnLength(1, lists, hermes)).toEqual({});
    expect(() => planTxnLength(2, lists, hermes)).toThrow(
      /hermes does not support multi-key transactions/,
    );
  });

  test('distinguishes a workload without transactions from a system without them', () => {
    expect(() => planTxnLength(2, rmw as Workload, bank)).toThrow(
      'the workload rmw has no transactions',
    );
    const plain = { ...bank, operations: ['read', 'append'] } as PlanContext;
    expect(() => planTxnLength(2, lists, plain)).toThrow(
      'bank does not support multi-key transactions',
    );
  });

  test('appears in the repeat command', () => {
    expect(formatRepeatCommand({ workload: 'list-append', maxTxnLength: 3 }, 7)).toBe(
      'hermes fuzz --workload list-append --max-txn-length 3 --seed 7',
    );
  });
});

describe('--value-size', () => {
  const on = (workload: object, maxValueBytes?: number): PlanContext =>
    ({ ...bank, workload, subject: { target: { maxValueBytes } } }) as PlanContext;

  test.each([
    [500, rmw, { valueBytes: 500, payloads: { bytes: 500 } }],
    [9000, rmw, { valueBytes: 9000, payloads: { bytes: 8000 } }],
    ['mixed', rmw, { valueBytes: 8000, payloads: { bytes: 8000, mixed: true } }],
    [500, lists, { valueBytes: 500, payloads: { bytes: 100 }, opsPerKey: 20 }],
  ] as const)('%s stays within the limit of the target', (valueBytes, workload, expected) => {
    expect(planWorkload({ valueBytes }, on(workload, 8000), {})).toMatchObject(expected);
    expect(warnOfNoPayloads({ valueBytes }, on(workload, 8000))).toEqual([]);
  });

  test.each([
    ['maxValueBytes', on(rmw)],
    ['opaqueValues', on({ ...rmw, opaqueValues: false }, 8000)],
  ])('only warns without %s', (member, context) => {
    expect(planWorkload({ valueBytes: 500 }, context, {}).payloads).toBeUndefined();
    expect(warnOfNoPayloads({ valueBytes: 500 }, context).join()).toContain(member);
  });
});
