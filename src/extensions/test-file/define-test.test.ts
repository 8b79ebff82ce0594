import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { generate, mix, phases, reserve } from './define-test.ts';
import type { Generator } from './test.ts';

const source = random(1);
const choose = (generator: Generator, thread = 0, timeMs = 0): string =>
  generate(generator, { thread, threads: 6, timeMs, random: source });

test('mix follows the weights', () => {
  const chosen = Array.from({ length: 4000 }, () => choose(mix({ a: 1, b: 3, c: 0 })));
  expect(chosen).not.toContain('c');
  expect(chosen.filter((name) => name === 'a').length / chosen.length).toBeCloseTo(0.25, 1);
});

test('reserve renumbers the threads of each part', () => {
  const describe: Generator = ({ thread, threads }) => `${thread}/${threads}`;
  const generator = reserve(1, 'first', reserve(2, describe, describe));
  const chosen = [0, 1, 2, 3, 4, 5].map((thread) => choose(generator, thread));
  expect(chosen).toEqual(['first', '0/2', '1/2', '0/3', '1/3', '2/3']);
});

test('a duration has the same units as --for', () => {
  const generator = phases(['1h', 'a'], ['1d', 'b']);
  expect([3_599_999, 3_600_000].map((ms) => choose(generator, 0, ms))).toEqual(['a', 'b']);
});

test('phases restarts the time in each phase, and continues the last', () => {
  const generator = phases(['1s', 'a'], ['500ms', ({ timeMs }) => `b${timeMs}`]);
  expect([999, 1000, 9000].map((ms) => choose(generator, 0, ms))).toEqual(['a', 'b0', 'b8000']);
});
