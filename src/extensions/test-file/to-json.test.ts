import { expect, test } from 'vitest';
import { toJson } from './to-json.ts';

test('converts undefined, holes and dates', () => {
  const value = { a: undefined, b: Array.from({ length: 1 }), c: new Date(0) };
  expect(toJson(value, 'observe')).toEqual({ a: null, b: [null], c: '1970-01-01T00:00:00.000Z' });
});

const cyclic: Record<string, unknown> = {};
cyclic['self'] = cyclic;

test.each([
  [new Map(), 'a Map'],
  [{ rows: [{ total: NaN }] }, 'NaN at .rows[0].total'],
  [[1n], 'a bigint at [0]'],
  [cyclic, 'a cyclic structure at .self'],
  [new Response(), 'a Response'],
])('names what JSON would lose (%#)', (value, problem) => {
  expect(() => toJson(value, 'observe')).toThrow(`observe returned ${problem}, which is not JSON.`);
});
