import { expect, test } from 'vitest';
import type { Json } from '../../base/operation.ts';
import { findNeededCalls } from './needed-calls.ts';
import type { Assertions } from './test.ts';

const calls = (...ids: number[]) =>
  ids.map((id) => ({ action: 'a', id, input: null, startMs: 0, endMs: 1 }));
const observation = {
  ok: calls(1, 2, 3),
  failed: calls(4),
  indeterminate: calls(5),
  state: [1, 3],
};

test.each<[string, Assertions<number[]>[string], number[]]>([
  ['the lost call', ({ ok, state }) => ok.every(({ id }) => state.includes(id)), [2]],
  ['the first two winners', ({ ok }) => ok.length <= 1, [1, 2]],
  ['every call that an upper bound counts', ({ ok }) => ok.length >= 4, [1, 2, 3]],
  ['the calls that may have made the state', ({ state }) => state.length === 0, [1, 2, 3, 5]],
  ['the call without which it throws', ({ ok }) => ok[1]!.id === 0, [1, 2]],
])('keeps %s', (_, holds, ids) => {
  expect(findNeededCalls(observation, holds as Assertions<Json>[string])).toEqual(ids);
});
