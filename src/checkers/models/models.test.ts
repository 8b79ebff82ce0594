import { expect, test } from 'vitest';
import type { Outcome, Value } from '../../base/operation.ts';
import { parseEvents } from '../history.case.ts';
import { appendListModel } from './append-list.ts';
import { inferModel } from '../infer-model.ts';
import { registerModel } from './register.ts';

const ok = (value: Value, result?: Value): Outcome =>
  result === undefined ? { type: 'ok', value } : { type: 'ok', value, result };
const lost: Outcome = { type: 'info', error: 'timeout' };
const found = (observed: Value): Outcome => ({ type: 'fail', error: 'mismatch', observed });

test.each<[Value, string, Value, Outcome, Value | undefined]>([
  [1, 'read', null, ok(1), 1],
  [1, 'read', null, ok(2), undefined],
  [1, 'read', null, ok('1'), undefined],
  [1, 'read', null, lost, 1],
  [1, 'write', 2, ok(2), 2],
  [1, 'cas', [1, 2], ok([1, 2]), 2],
  [3, 'cas', [1, 2], ok([1, 2]), undefined],
  [3, 'cas', [1, 2], found(3), 3],
  [3, 'cas', [1, 2], found(4), undefined],
  [3, 'getset', 4, ok(4, 3), 4],
  [3, 'getset', 4, ok(4, 2), undefined],
  [3, 'getset', 4, lost, 4],
  [3, 'add', 2, ok(2, 5), 5],
  [3, 'add', 2, ok(2, 6), undefined],
  [null, 'add', 2, ok(2, 2), 2],
  ['x', 'add', 2, lost, undefined],
  [3, 'delete', null, ok(null, 1), null],
  [null, 'delete', null, ok(null, 1), undefined],
  [3, 'delete', null, ok(null, 0), undefined],
  [null, 'delete', null, ok(null, 0), null],
  [{ b64: '/w==' }, 'read', null, ok({ b64: '/w==' }), { b64: '/w==' }],
])('a register holding %j: %s %j with outcome %j leaves %j', (state, f, value, outcome, after) => {
  const model = registerModel({ initial: null, nullIsZero: false });
  expect(model.step(state, { f, key: 1, value }, outcome)).toEqual(after);
});

test('treats absent and 0 as equal on keys with adds', () => {
  const model = registerModel({ initial: null, nullIsZero: true });
  expect(model.init).toBe(0);
  expect(model.step(0, { f: 'read', key: 1, value: null }, ok(null))).toBe(0);
  expect(model.step(0, { f: 'delete', key: 1, value: null }, ok(null, 0))).toBe(0);
  expect(model.step(0, { f: 'delete', key: 1, value: null }, ok(null, 1))).toBe(0);
});

test('appends to a list and reads it whole', () => {
  const model = appendListModel(null);
  const append = { f: 'append', key: 1, value: 'a' };
  const read = { f: 'read', key: 1, value: null };
  expect(model.init).toEqual([]);
  expect(appendListModel(7).init).toEqual([]);
  expect(model.step([], append, ok('a', 1))).toEqual(['a']);
  expect(model.step([], append, ok('a', 2))).toBeUndefined();
  expect(model.step([], append, lost)).toEqual(['a']);
  expect(model.step(['a'], read, ok(['a']))).toEqual(['a']);
  expect(model.step([], read, ok(null))).toEqual([]);
  expect(model.step(['a'], read, ok('a'))).toBeUndefined();
  expect(model.step(['a'], read, found(['a']))).toEqual(['a']);
  expect(model.step(['a'], read, lost)).toEqual(['a']);
});

test('gives different keys to states with different values', () => {
  const { key } = registerModel({ initial: null, nullIsZero: false });
  const values: Value[] = [null, 0, 1, '0', 'null', '', [], [0], { b64: '' }];
  expect(new Set(values.map((v) => key(v))).size).toBe(values.length);
});

test('reports an operation that a model does not support', () => {
  const push = { f: 'push', key: 1, value: 1 };
  expect(() => registerModel({ initial: null, nullIsZero: false }).step(1, push, lost)).toThrow(
    'push',
  );
  expect(() => appendListModel(null).step([], push, lost)).toThrow('push');
});

test.each([
  ['0 invoke read', undefined, { model: 'register', how: 'inferred from the operations' }],
  ['0 invoke write 1', undefined, { model: 'register' }],
  ['0 invoke write 1\n1 invoke cas [1,2]', undefined, { model: 'cas-register' }],
  ['0 invoke add 1\n1 invoke read', undefined, { model: 'counter' }],
  ['0 invoke append 1', undefined, { model: 'append-list' }],
  ['0 invoke append 1', 'register', { model: 'register', how: 'named' }],
  [
    '0 invoke append 1\n1 invoke write 1',
    undefined,
    { candidates: ['append-list', 'cas-register'] },
  ],
  ['0 invoke txn []', undefined, { candidates: ['list-append', 'rw-register', 'multi-register'] }],
  ['0 invoke shove 1', undefined, { why: 'no built-in model supports the operation "shove"' }],
  ['0 invoke read', 'heap', { why: 'unknown built-in model "heap"' }],
  ['0 invoke acquire\n1 invoke release', undefined, { model: 'mutex' }],
  ['0 invoke get\n1 invoke append "x"', undefined, { model: 'append-kv' }],
  ['0 invoke enqueue 1', undefined, { model: 'queue' }],
  [
    '0 invoke push 1\n1 invoke pop',
    undefined,
    { model: 'stack', how: 'inferred from the operations' },
  ],
  ['0 invoke add 1\n0 ok add 1\n0 invoke read\n0 ok read [1]', undefined, { model: 'set' }],
  ['0 invoke add 1\n1 invoke remove 1', undefined, { model: 'set' }],
])('the model for %j, given the name %s, is %j', (text, named, expected) => {
  expect(inferModel(parseEvents(text), named)).toMatchObject(expected);
});

test.each([
  [
    ['upsert', 'read'],
    ['map', 'write=upsert'],
  ],
  [
    ['write', 'look'],
    ['map', 'read=look'],
  ],
  [
    ['grab', 'release'],
    ['map', 'acquire=grab'],
  ],
  [['write', 'read', 'expire'], undefined],
  [['read', 'upsert', 'expire'], undefined],
  [
    ['read', 'transfer', 'audit'],
    ['checker', 'bank'],
  ],
])('for the operations %j, suggests the flag %j', (names, flag) => {
  const events = names.map((f, index) => ({
    index,
    time: index,
    process: index,
    type: 'invoke' as const,
    f,
    value: 1,
  }));
  const inferred = inferModel(events, undefined);
  expect('why' in inferred ? inferred.alternative : inferred).toEqual(flag);
});
