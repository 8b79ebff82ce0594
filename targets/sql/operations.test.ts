import { describe, expect, test } from 'vitest';
import { outcomeFromResponse, outcomeFromError } from '../../src/base/client-outcome.ts';
import type { Op, Outcome } from '../../src/base/operation.ts';
import type { SqlRows } from '../../src/cluster/target-api.ts';
import { SqlError, type SqlSession } from './connection.ts';
import { invokeSql, sqlAccess } from './operations.ts';

const DIALECT = {
  table: 't',
  run: 'r',
  onConflictUpdate: 'OR ELSE',
  onConflictIgnore: 'OR NOTHING',
  begin: 'BEGIN',
};

/** A mock session that responds by the first word of a statement and records the statements. */
function session(
  responses: Readonly<Record<string, Partial<SqlRows> | Error>>,
): SqlSession & { readonly said: string[] } {
  const statements: string[] = [];
  return {
    said: statements,
    close: () => void statements.push('(closed)'),
    async query(statement) {
      statements.push(statement);
      const response = responses[statement.split(' ', 1)[0] as string] ?? {};
      if (response instanceof Error) throw response;
      return { rows: [], changed: 1, ...response };
    },
  };
}

function send(sql: SqlSession, op: Op): Promise<Outcome> {
  return invokeSql(sql, DIALECT, op).then(
    (value) => outcomeFromResponse(op, value),
    (error: unknown) => outcomeFromError(op, error),
  );
}

const write: Op = { f: 'write', key: 1, value: 5 };

test('stores registers as numbers and lists with a comma after each element', async () => {
  const read: Op = { f: 'read', key: 1, value: null };
  expect(await send(session({ SELECT: { rows: [['7']] } }), read)).toEqual({
    type: 'ok',
    value: 7,
  });
  expect(await send(session({ SELECT: { rows: [['7,9,']] } }), read)).toMatchObject({
    value: [7, 9],
  });
  expect(await send(session({}), read)).toMatchObject({ value: null });
});

test('runs a txn as one transaction and returns its reads', async () => {
  const sql = session({ SELECT: { rows: [['1,']] } });
  const value = [
    ['r', 3, null],
    ['append', 4, 2],
  ];
  expect(await send(sql, { f: 'txn', key: 0, value })).toEqual({
    type: 'ok',
    value: [
      ['r', 3, [1]],
      ['append', 4, 2],
    ],
  });
  expect(sql.said.map((each) => each.split(' ', 1)[0])).toEqual([
    'BEGIN',
    'SELECT',
    'INSERT',
    'COMMIT',
  ]);
});

test("does not report the list's length for an append", async () => {
  const append: Op = { f: 'append', key: 1, value: 5 };
  expect(await send(session({}), append)).toEqual({ type: 'ok', value: 5 });
});

test('reports a mismatch if a compare-and-set changes no row', async () => {
  const sql = session({ UPDATE: { changed: 0 } });
  const outcome = await send(sql, { f: 'cas', key: 1, value: [1, 2] });
  expect(outcome).toEqual({ type: 'fail', error: 'mismatch' });
  expect(sql.said.at(-1)).toBe('ROLLBACK');
});

test.each([
  [3819, 'rejection'],
  [1105, 'other'],
])("classifies MySQL's error %i with the state HY000 as %s", (number, kind) => {
  const { classify } = sqlAccess('mysql', '', () => Promise.reject(new Error('unused')));
  expect(classify(new SqlError('HY000', '', number))).toBe(kind);
});

describe('errors', () => {
  const lost = new Error('connection lost: reset');

  test.each([
    [lost, lost.message, true],
    [new SqlError('40P01', 'deadlock detected'), 'conflict', undefined],
    [new SqlError('57P03', 'starting up'), '57P03 starting up', true],
    [new SqlError('53100', 'disk full'), '53100 disk full', undefined],
  ])('before COMMIT, %s is definite', async (INSERT, error, unavailable) => {
    const sql = session({ INSERT });
    expect(await send(sql, write)).toEqual({ type: 'fail', error, unavailable });
    expect(sql.said.at(-1)).toBe('ROLLBACK');
  });

  test.each([
    'Operation expired: Heartbeat: Transaction 1f expired or aborted by a conflict',
    'Transaction 1f expired or aborted by a conflict',
  ])("at COMMIT, YugabyteDB's %s is indeterminate", async (message) => {
    const sql = session({ COMMIT: new SqlError('40001', message) });
    expect(await send(sql, write)).toMatchObject({ type: 'info' });
  });

  test.each(['40001', '40P01'])('at COMMIT, %s is definite', async (state) => {
    const sql = session({ COMMIT: new SqlError(state, 'try again') });
    expect(await send(sql, write)).toEqual({ type: 'fail', error: 'conflict' });
  });

  test.each([
    lost,
    new SqlError('HY000', 'Got error 6 during COMMIT'),
    new SqlError('58030', 'could not fdatasync file'),
    new SqlError('40003', 'statement completion unknown'),
    new SqlError('57P01', 'terminating connection'),
  ])('at COMMIT, %s is indeterminate', async (COMMIT) => {
    const sql = session({ COMMIT });
    const error = `COMMIT failed: ${COMMIT.message}`;
    expect(await send(sql, write)).toEqual({ type: 'info', error });
    expect(sql.said.at(-1)).toBe('(closed)');
  });

  test('keeps the session open after a conflict at ROLLBACK', async () => {
    const sql = session({ UPDATE: { changed: 0 }, ROLLBACK: new SqlError('40001', 'deadlock') });
    expect(await send(sql, { f: 'cas', key: 1, value: [1, 2] })).toMatchObject({
      error: 'mismatch',
    });
    expect(sql.said.at(-1)).toBe('ROLLBACK');
  });

  test('closes the session after a failed ROLLBACK, so that no later BEGIN commits the transaction', async () => {
    const notReady = new SqlError('08S01', 'WSREP has not yet prepared node for application use');
    const sql = session({ INSERT: notReady, ROLLBACK: notReady });
    expect(await send(sql, write)).toMatchObject({ type: 'fail' });
    expect(sql.said.slice(-2)).toEqual(['ROLLBACK', '(closed)']);
  });
});
