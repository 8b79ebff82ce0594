import { expect, test } from 'vitest';
import type { Json } from '../../base/operation.ts';
import { diffStates } from './diff-states.ts';

const LONG = Array.from({ length: 50 }, (_, i) => i);

test.each<[Json, Json, string[]]>([
  [{ a: [1, null] }, { a: [1, null] }, []],
  [[1, 2], [2, 1], []],
  [[1, 1, 2], [1, 2, 2], ['state[] is 1, but is 2']],
  [[1], [1, 1], ['state has 1 element, but has 2']],
  [[], {}, ['state is [], but is {}']],
  [{}, [], ['state is {}, but is []']],
  [{ a: null }, { b: '1' }, ['state.a is null, but is absent', 'state.b is absent, but is "1"']],
  [{ a: LONG }, { a: { LONG } }, ['state.a is a list of 50, but is an object']],
  ['x'.repeat(99), 1, [`state is "${'x'.repeat(78)}…, but is 1`]],
  [
    [
      { id: 1, n: 1 },
      { id: 2, n: 2 },
    ],
    [
      { id: 2, n: 4 },
      { id: 1, n: 3 },
    ],
    ['state[].n is 1, but is 3', 'state[].n is 2, but is 4'],
  ],
  [
    [1, 2],
    [3, 4],
    ['state[] is 1, but is 3', 'state[] is 2, but is 4'],
  ],
])('%j differs from %j in %j', (state, serial, sentences) => {
  const mismatches = diffStates(state, serial);
  expect(
    mismatches.map(({ path, actual, expected }) => `${path} ${actual}, but ${expected}`),
  ).toEqual(sentences);
});
