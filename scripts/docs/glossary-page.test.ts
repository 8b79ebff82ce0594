import { expect, test } from 'vitest';
import { wordOf } from '../../src/base/words.ts';
import { DEFINED_ELSEWHERE, glossaryPage } from './glossary-page.ts';
import { readDoc } from './paths.ts';

const read = (path: string): string => readDoc(`reference/${path}`);

test('the glossary is up to date (npm run docs regenerates it)', () => {
  expect(read('glossary.md')).toBe(glossaryPage());
});

test.each(Object.entries(DEFINED_ELSEWHERE))('%s mentions its indexed terms', (link, list) => {
  const page = read(/\((.*)\)/.exec(link)?.[1] ?? '');
  const terms = list.split(', ');
  expect(terms.map((term) => wordOf(term)?.word)).toEqual(terms);
  expect(terms.filter((term) => !page.includes(term))).toEqual([]);
});
