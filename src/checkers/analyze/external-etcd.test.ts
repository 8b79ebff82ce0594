/** Tests the reports of etcd's robustness tests. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { locate } from '../../history/store.ts';
import {
  type Exchange,
  operationFiles,
  put,
  putOperation,
  range,
  remove,
  revoke,
  timedOut,
  txn,
  writeReport,
} from '../../history/import/tools/etcd.case.ts';
import { checkJob } from './check-job.ts';
import { checkText, dir } from './external.case.ts';

async function checkFiles(files: readonly string[]): Promise<boolean | 'unknown'> {
  return (await checkJob({ path: writeReport(dir, files), request: {} })).verdict.valid;
}

/** Returns a transaction that puts a=3 if key a has the given modification revision, and otherwise puts a=4. */
function conditionalPut(modRevision: number, failed = false): Exchange {
  const fields = {
    Conditions: [{ Key: 'a', ExpectedRevision: modRevision, ExpectedVersion: 0 }],
    OperationsOnSuccess: [putOperation('a', '3')],
    OperationsOnFailure: [putOperation('a', '4')],
  };
  return txn(4, fields, { Failure: failed });
}

const A1 = put('a', '1', 2);
const A2 = put('a', '2', 3);
const B1 = put('b', '1', 3);
const READ_1 = range('a', [['a', '1', 2]]);
const READ_2 = range('a', [['a', '2', 3]]);
const READ_NOTHING = range('a', []);
/** The FNV-1a hash of the alphabet. */
const ALPHABET_HASH = { Hash: 0xb0_bc_0c_82 };

test.each<[string, readonly Exchange[], boolean]>([
  ['a current read', [A1, A2, READ_2], true],
  ['a stale read', [A1, A2, READ_1], false],
  ['a lost put', [A1, READ_NOTHING], false],
  ['a read at a past revision', [A1, A2, range('a', [['a', '1', 2]], { Revision: 2 })], true],
  ['a failed read', [A1, timedOut(READ_NOTHING), READ_1], true],
  ['a failed put that takes effect late', [A1, timedOut(A2), READ_1, READ_2], true],
  ['a failed put that is undone', [A1, timedOut(A2), READ_2, READ_1], false],
  ['a delete', [A1, remove('a', 1, 3), READ_NOTHING], true],
  ['a delete that misses its key', [A1, remove('a', 0, 2), READ_NOTHING], false],
  [
    'a deleted key in a list',
    [A1, remove('a', 1, 3), range('a', [['a', '1', 2]], { End: 'c' })],
    false,
  ],
  ['a list that omits a key', [A1, B1, range('a', [['a', '1', 2]], { End: 'c' })], false],
  [
    'an unbounded list that omits a key',
    [A1, B1, range('a', [['a', '1', 2]], { End: '\0' })],
    false,
  ],
  ['a list that ends before a key', [A1, B1, range('a', [['a', '1', 2]], { End: 'b' })], true],
  ['a list with a limit', [A1, B1, range('a', [['a', '1', 2]], { End: 'c', Limit: 1 })], true],
  [
    'a current list of keys only',
    [A1, A2, range('a', [['a', '', 3]], { End: 'c', KeysOnly: true })],
    true,
  ],
  [
    'a stale list of keys only',
    [A1, A2, range('a', [['a', '', 2]], { End: 'c', KeysOnly: true })],
    false,
  ],
  ['a condition that holds', [A1, A2, conditionalPut(3), range('a', [['a', '3', 4]])], true],
  ['a condition on an old revision', [A1, A2, conditionalPut(2)], false],
  ['a condition that an existing key is absent', [A1, conditionalPut(0)], false],
  ['a condition that fails', [A1, A2, conditionalPut(2, true), range('a', [['a', '4', 4]])], true],
  [
    'a transaction with an unknown branch',
    [A1, timedOut(conditionalPut(0)), range('a', [['a', '4', 3]])],
    true,
  ],
  ['a revoked lease', [put('a', '1', 2, 7), revoke(7, 3), READ_NOTHING], true],
  ['a key that left its lease', [put('a', '1', 2, 7), A2, revoke(7, 3), READ_NOTHING], false],
  ['a key of another lease', [put('a', '1', 2, 7), revoke(8, 2), READ_NOTHING], false],
  [
    'a hashed value',
    [put('a', 'abcdefghijklmnopqrstuvwxyz', 2), range('a', [['a', ALPHABET_HASH, 2]])],
    true,
  ],
])('%s', async (_, exchanges, valid) => {
  expect(await checkFiles(operationFiles(exchanges))).toBe(valid);
});

test('rejects an unknown request type by name', async () => {
  const files = operationFiles([[{ Type: 'leaseKeepAlive' }, { Revision: 1 }]]);
  await expect(checkFiles(files)).rejects.toThrow(
    /client-2.operations.json, line 1: the request type "leaseKeepAlive" is not supported/,
  );
});

test("never checks one client's operations without the others", async () => {
  const files = operationFiles([A1, READ_1]);
  const report = writeReport(dir, files);
  for (const path of [report, join(report, 'client-1'), join(report, 'client-1/operations.json')])
    expect(await locate(path)).toEqual({ history: report });
  expect(await checkText(files[0] as string)).toMatch(/^rejected: .*only one client/);
});

test('accepts a report without a response at revision 1 if its updates account for all revisions', async () => {
  const withoutFirstRead = (...exchanges: readonly Exchange[]): Promise<unknown> => {
    const [first = '', ...others] = operationFiles(exchanges);
    return checkFiles([first.slice(first.indexOf('\n{') + 1), ...others]);
  };
  expect(await withoutFirstRead(A1, A2, range('a', [['a', '2', 3]], {}, 3))).toBe(true);
  expect(await withoutFirstRead(A1, A2, range('a', [['a', '1', 2]], {}, 3))).toBe(false);
  await expect(withoutFirstRead(A2, READ_2)).rejects.toThrow('the report is incomplete');
});
