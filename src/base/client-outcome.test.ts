import { expect, test } from 'vitest';
import { outcomeFromResponse, outcomeFromError } from './client-outcome.ts';
import { Definite, Unavailable, type Op } from './operation.ts';
import { backsOff, isRefusal } from './outcomes.ts';

const op = (f: string, value: Op['value'] = null): Op => ({ f, key: 1, value });

test('treats a bare value as the value of a read and as the result of other operations', () => {
  expect(outcomeFromResponse(op('read'), 5)).toEqual({ type: 'ok', value: 5 });
  expect(outcomeFromResponse(op('read'), undefined)).toEqual({ type: 'ok', value: null });
  expect(outcomeFromResponse(op('add', 1), 8)).toEqual({ type: 'ok', value: 1, result: 8 });
  expect(outcomeFromResponse(op('getset', 4), null)).toEqual({
    type: 'ok',
    value: 4,
    result: null,
  });
});

test('ignores the value that a write returns', () => {
  expect(outcomeFromResponse(op('write', 3), 'OK')).toEqual({ type: 'ok', value: 3 });
  expect(outcomeFromResponse(op('cas', [1, 2]), 2)).toEqual({ type: 'ok', value: [1, 2] });
  expect(outcomeFromResponse(op('append', 'x'), undefined)).toEqual({ type: 'ok', value: 'x' });
});

test('passes an outcome through unchanged and treats bytes as a value', () => {
  const fail = { type: 'fail', error: 'no' } as const;
  expect(outcomeFromResponse(op('write', 1), fail)).toBe(fail);
  expect(outcomeFromResponse(op('read'), { b64: 'AA==' })).toEqual({
    type: 'ok',
    value: { b64: 'AA==' },
  });
});

test('treats only Definite errors and failed reads as failures', () => {
  expect(outcomeFromError(op('cas', [1, 2]), new Definite('mismatch', null))).toEqual({
    type: 'fail',
    error: 'mismatch',
    observed: null,
  });
  expect(outcomeFromError(op('write', 1), new Definite('refused'))).toEqual({
    type: 'fail',
    error: 'refused',
  });
  expect(outcomeFromError(op('write', 1), new Error('reset'))).toEqual({
    type: 'info',
    error: 'reset',
  });
  expect(outcomeFromError(op('read'), 'odd')).toEqual({ type: 'fail', error: 'odd' });
});

test('an Unavailable error keeps its message, and makes the client back off', () => {
  const outcome = outcomeFromError(op('write', 1), new Unavailable('no leader'));
  expect(outcome).toEqual({ type: 'fail', error: 'no leader', unavailable: true });
  expect([backsOff(outcome), isRefusal(outcome)]).toEqual([true, false]);
  expect(backsOff(outcomeFromError(op('write', 1), new Definite('no leader')))).toBe(false);
});

test('recognizes a Definite error from another copy of the module', () => {
  const other = Object.assign(new Error('refused'), { name: 'Definite', observed: 3 });
  expect(outcomeFromError(op('write', 1), other)).toEqual({
    type: 'fail',
    error: 'refused',
    observed: 3,
  });
  expect(new Error('refused') instanceof Definite).toBe(false);
});
