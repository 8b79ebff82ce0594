import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Op, Result, Value } from '../../base/operation.ts';
import {
  toCommand,
  decodeValue,
  encodeValue,
  encodeKey,
  toOutcome,
  type ValueEncoding,
} from './translate.ts';

const plain: ValueEncoding = { keyPrefix: 'k7:', elementBytes: 0, valueBytes: 0 };
const lists: ValueEncoding = { ...plain, elementBytes: 3 };
const filled: ValueEncoding = { ...plain, valueBytes: 32 };
const b = (text: string) => Buffer.from(text);
const value = (text: string | null): Result => ({
  type: 'value',
  value: text === null ? null : b(text),
});
const op = (f: string, v: Value = null): Op => ({ f, key: 3, value: v });

describe('value encoding', () => {
  test('keeps lists of integers short beside lists of payloads', () => {
    const both = { ...plain, elementBytes: 6, integers: { elementBytes: 3, numbered: true } };
    expect(toCommand(op('append', 7), both)).toMatchObject({ value: encodeValue('007', 0) });
    expect(toOutcome(op('append', 7), { type: 'integer', value: 6n }, both)).toMatchObject({
      result: 2,
    });
    expect(decodeValue(b('007008'), both)).toEqual([7, 8]);
    expect(decodeValue(b('v7_abc'), both)).toEqual(['v7_abc']);
  });

  test.each([0, 1, -1, 42, 2 ** 53, -(2 ** 53), 'a', 'käse', '', { b64: '/w==' }])('%j', (v) => {
    expect(decodeValue(encodeValue(v, 0), plain)).toEqual(v);
  });

  test('decodes only canonical decimals as integers', () => {
    for (const text of ['01', '+1', '-0', '1.0', '1e3', '9007199254740993', ' 1', '--1'])
      expect(decodeValue(b(text), plain)).toBe(text);
  });

  test('pads values to the requested length and strips the padding', () => {
    const bytes = encodeValue(12345, 32);
    expect(bytes.length).toBe(32);
    expect(decodeValue(bytes, filled)).toBe(12345);
    expect(decodeValue(b('12345.xxx'), filled)).toBe('12345.xxx');
  });

  test('round-trips integers with any amount of padding', async () => {
    await fc.assert(
      fc.property(fc.maxSafeInteger(), fc.nat(64), (n, valueBytes) => {
        expect(decodeValue(encodeValue(n, valueBytes), { ...plain, valueBytes })).toBe(n);
      }),
    );
  });

  test('decodes an append key as a list of its elements', () => {
    expect(decodeValue(b('001002'), lists)).toEqual(['001', '002']);
    expect(decodeValue(null, lists)).toEqual([]);
    expect(decodeValue(b('0010'), lists)).toBe('0010');
  });

  test.each<unknown>([
    [[1]],
    true,
    { a: 1.5 },
    { b64: 'aGk=' },
    { b64: '?' },
    { b64: '/w==', n: 1 },
  ])('round-trips the JSON value %j, with and without padding', (json) => {
    expect(decodeValue(encodeValue(json as Value, 0), plain)).toEqual(json);
    expect(decodeValue(encodeValue(json as Value, 32), filled)).toEqual(json);
  });
});

describe('operations', () => {
  test('translates each operation to its command', () => {
    expect(encodeKey(3, plain)).toBe('k7:3');
    expect(toCommand(op('read'), plain)).toEqual({ f: 'get', key: 'k7:3' });
    expect(toCommand(op('write', 5), plain)).toEqual({ f: 'set', key: 'k7:3', value: b('5') });
    expect(toCommand(op('write', null), plain)).toEqual({ f: 'delete', key: 'k7:3' });
    expect(toCommand(op('cas', [1, 2]), plain)).toEqual({
      f: 'cas',
      key: 'k7:3',
      expected: b('1'),
      value: b('2'),
    });
    expect(toCommand(op('cas', [null, 2]), plain)).toMatchObject({ expected: null });
    expect(toCommand(op('add', -4), plain)).toEqual({ f: 'add', key: 'k7:3', delta: -4n });
    expect(toCommand(op('getset', 9), plain)).toEqual({
      f: 'getset',
      key: 'k7:3',
      value: b('9'),
    });
    expect(toCommand(op('append', 'abc'), lists)).toMatchObject({ f: 'append', value: b('abc') });
    expect(toCommand(op('delete'), plain)).toEqual({ f: 'delete', key: 'k7:3' });
    expect(() => toCommand(op('acquire'), plain)).toThrow('acquire');
    expect(() => toCommand(op('cas', 1), plain)).toThrow('[old, new]');
  });

  test('translates each result to its outcome', () => {
    expect(toOutcome(op('read'), value('5'), plain)).toEqual({ type: 'ok', value: 5 });
    expect(toOutcome(op('read'), value(null), plain)).toEqual({ type: 'ok', value: null });
    expect(toOutcome(op('read'), value('001'), lists)).toEqual({ type: 'ok', value: ['001'] });
    expect(toOutcome(op('write', 5), { type: 'done' }, plain)).toEqual({ type: 'ok', value: 5 });
    expect(toOutcome(op('cas', [1, 2]), value('1'), plain)).toEqual({ type: 'ok', value: [1, 2] });
    expect(toOutcome(op('cas', [1, 2]), { type: 'mismatch', observed: b('7') }, plain)).toEqual({
      type: 'fail',
      error: 'mismatch',
      observed: 7,
    });
    expect(toOutcome(op('cas', [1, 2]), { type: 'mismatch', observed: null }, plain)).toMatchObject(
      {
        observed: null,
      },
    );
    expect(toOutcome(op('getset', 9), value('8'), plain)).toEqual({
      type: 'ok',
      value: 9,
      result: 8,
    });
    expect(toOutcome(op('add', 1), { type: 'integer', value: 6n }, plain)).toEqual({
      type: 'ok',
      value: 1,
      result: 6,
    });
    expect(toOutcome(op('append', 'abc'), { type: 'integer', value: 6n }, lists)).toEqual({
      type: 'ok',
      value: 'abc',
      result: 2,
    });
    expect(toOutcome(op('delete'), { type: 'integer', value: 1n }, plain)).toMatchObject({
      result: 1,
    });
  });
});
