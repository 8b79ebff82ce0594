import { expect, test } from 'vitest';
import { didYouMean, editDistance, nearest } from './nearest.ts';

test.each([
  ['', '', 0],
  ['fuzz', 'fuzz', 0],
  ['fuz', 'fuzz', 1],
  ['fuzzz', 'fuzz', 1],
  ['fuzx', 'fuzz', 1],
  ['chekc', 'check', 1],
  ['', 'abc', 3],
  ['kitten', 'sitting', 3],
])('the distance between %j and %j is %i in both directions', (a, b, distance) => {
  expect(editDistance(a, b)).toBe(distance);
  expect(editDistance(b, a)).toBe(distance);
});

test('suggests the nearest word or a prefix match, but not distant words', () => {
  const known = ['check', 'cluster down', 'cluster up', 'fuzz', 'replica'];
  expect(nearest('chekc', known)).toBe('check');
  expect(nearest('rep', known)).toBe('replica');
  expect(nearest('cluster dwon', known)).toBe('cluster down');
  expect(nearest('benchmark', known)).toBeUndefined();
  expect(nearest('x', known)).toBeUndefined();
});

test('starts a hint with the likely intended word', () => {
  expect(didYouMean('rmv', ['rmw', 'set'])).toBe('Did you mean rmw? ');
  expect(didYouMean('sed', ['seed'], (flag) => `--${flag}`)).toBe('Did you mean --seed? ');
  expect(didYouMean('benchmark', ['rmw', 'set'])).toBe('');
  expect(didYouMean(undefined, ['rmw'])).toBe('');
});
