import { expect, test } from 'vitest';
import { WORDS, wordOf } from './words.ts';

test.each(WORDS.map((entry) => [entry.word, entry] as const))(
  '%s: has a definition, and an example that is JSON or fits in 80 columns',
  (_, { means, example }) => {
    expect(means).toMatch(/^\S.*\.$/);
    expect(example.trim()).not.toBe('');
    for (const line of example.split('\n')) {
      expect(line.startsWith('{') || line.startsWith('"') || line.length <= 80, line).toBe(true);
    }
  },
);

test('entries are sorted, and no headword is also an alias', () => {
  const names = WORDS.map(({ word }) => word.toLowerCase());
  expect(names).toEqual(names.toSorted((a, b) => a.localeCompare(b, 'en')));
  const spellings = WORDS.flatMap(({ word, also }) =>
    [word, ...(also ?? [])].map((s) => s.toLowerCase()),
  );
  const twice = spellings.filter((s, i) => spellings.indexOf(s) !== i);
  expect(twice.filter((s) => wordOf(s)?.also?.includes(s) !== true)).toEqual([]);
});

test('finds a term by any alias, ignoring case', () => {
  expect(wordOf('LINEARIZABILITY')?.word).toBe('linearizable');
  expect(wordOf(' inv ')?.word).toBe('INV');
  expect(wordOf('read-modify-write')?.word).toBe('RMW');
  expect(wordOf('gossip')).toBeUndefined();
});
