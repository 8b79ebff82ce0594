/** Tests transactional histories with shapes that the random generators do not produce. */
import { expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Verdict } from '../verdict.ts';
import { type TransactionsRequest, checkTxnHistory } from './check-transactions.ts';

type Row = readonly [process: number, type: HistoryEvent['type'], micros: string | null];

/** Parses micro-operations such as `append x 1; r y [2]`. Values are JSON. */
function parse(micros: string): Value {
  return micros.split('; ').map((micro) => {
    const [f = '', key = '', value = ''] = micro.split(' ');
    return [f, key, JSON.parse(value) as Value];
  });
}

function check(rows: readonly Row[], request: TransactionsRequest = {}): Verdict {
  const events = rows.map(([process, type, micros], index): HistoryEvent => {
    return { index, time: index, process, type, f: 'txn', value: micros && parse(micros) };
  });
  return checkTxnHistory({ header: { hermes: 1 }, events, nemesis: [] }, request);
}

function run(micros: string, outcome: Row[1] = 'ok'): Row[] {
  return [
    [0, 'invoke', micros],
    [0, outcome, micros],
  ];
}

test('accepts list transactions whose micro-operations appear only in the completion', () => {
  const read: Row[] = [[1, 'invoke', null], ...run('append x 1'), [1, 'ok', 'r x [1]']];
  expect(check(read)).toMatchObject({ valid: true, proved: true });
  const append: Row[] = [
    ...run('append x 1'),
    [1, 'invoke', null],
    ...run('r x [1]; append x 3'),
    [1, 'ok', 'append x 2'],
  ];
  expect(check(append)).toMatchObject({ valid: true, proved: true });
});

test('verifies a cycle through a list that is never read', () => {
  const rows = [...run('append x 1; r y [2]'), ...run('append x 2; append y 2')];
  expect(
    check(rows, { consistencyModels: ['serializable'], keyAssumptions: ['linearizable-keys'] }),
  ).toMatchObject({ valid: false, anomalies: [{ type: 'G1c' }] });
});

test.each([
  ['append', '[1]', '[1,2]'],
  ['w', '1', '2'],
])('lets an indeterminate %s take effect late under sequential-keys', (f, before, after) => {
  const rows = [
    ...run(`${f} x 1`),
    ...run(`${f} x 2`, 'info'),
    ...run(`r x ${before}`),
    ...run(`r x ${after}`),
  ];
  expect(check(rows, { keyAssumptions: ['sequential-keys'] })).toMatchObject({ valid: true });
});

test('does not mistake a written nil for the initial state', () => {
  const rows = (outcome: Row[1]): Row[] => [
    ...run('w x 1'),
    ...run('w x null', outcome),
    ...run('r x null'),
  ];
  expect(check(rows('ok'))).toMatchObject({ valid: 'unknown', reason: 'not-applicable' });
  expect(check(rows('fail'))).toMatchObject({ valid: false });
});

test('injects violations into registers that hold strings', () => {
  const verdict = check([...run('w x "a"'), ...run('r x "a"')]);
  expect(verdict).toMatchObject({ valid: true, proved: true });
  expect(verdict).not.toHaveProperty('weak');
});

test('does not report a read of a value that an indeterminate transaction without micro-operations may have written', () => {
  const rows: Row[] = [[1, 'invoke', null], ...run('w y 1'), ...run('r x 1')];
  expect(check([...rows, [1, 'info', null]])).toMatchObject({
    valid: 'unknown',
    consistency: { refuted: [] },
  });
  expect(check([...rows, [1, 'fail', null]])).toMatchObject({
    anomalies: [{ type: 'garbage-read' }],
  });
});

test('reports a non-repeatable read under repeatable-read', () => {
  const rows = [...run('w x 1'), ...run('w x 2'), ...run('r x 1; r x 2')];
  expect(check(rows, { consistencyModels: ['repeatable-read'] })).toMatchObject({
    anomalies: [{ type: 'internal' }],
  });
});

test.each([
  ['an unknown micro-operation', run('delete y null')],
  ['a value that is written twice', [...run('w y 1'), ...run('w y 1')]],
])('%s does not hide an anomaly on another key', (_, unreadable) => {
  const stale = [...run('w x 1'), ...unreadable, ...run('r x null')];
  expect(check(stale)).toMatchObject({
    valid: false,
    anomalies: [{ type: 'G-single-item-realtime' }],
  });
});

test('does not report a read that an unknown micro-operation on the same key may explain', () => {
  expect(() => check([...run('w x 1'), ...run('delete x null'), ...run('r x null')])).toThrow(
    '"delete" is not valid',
  );
});

test('a write cycle through an indeterminate transaction violates read committed, but not read uncommitted', () => {
  const rows: Row[] = [
    [1, 'invoke', 'append k 10; append k 11'],
    ...run('append k 20; r k [10,20]'),
    [1, 'info', 'append k 10; append k 11'],
  ];
  for (const model of ['read-uncommitted', 'strong-read-uncommitted'])
    expect(check(rows, { consistencyModels: [model] })).toMatchObject({ valid: true });
  expect(check(rows, { consistencyModels: ['read-committed'] })).toMatchObject({
    valid: false,
    anomalies: [{ type: 'G1c', why: expect.stringContaining('an indeterminate transaction') }],
    consistency: { not: ['read-committed'] },
  });
});

test('a write cycle is G0 if it remains without the indeterminate transaction inside it', () => {
  const rows: Row[] = [
    [1, 'invoke', 'append x 1; append y 2'],
    [2, 'invoke', 'append x 2'],
    ...run('append x 3; append y 1'),
    [1, 'ok', 'append x 1; append y 2'],
    [2, 'info', 'append x 2'],
    ...run('r x [1,2,3]; r y [1,2]'),
  ];
  expect(check(rows, { consistencyModels: ['read-uncommitted'] })).toMatchObject({
    valid: false,
    anomalies: [{ type: 'G0', operations: { length: 2 } }],
  });
});
