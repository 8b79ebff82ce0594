import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEFINED_ELSEWHERE } from './commands-page.ts';

const pages = Object.values(DEFINED_ELSEWHERE).flatMap((links) => Object.entries(links));

test.each(pages)('%s mentions the flags %s', (link, names) => {
  const path = /\((.*)\)/.exec(link)?.[1] ?? '';
  const page = readFileSync(new URL(`reference/${path}`, import.meta.url), 'utf8');
  expect(names.split(' ').filter((name) => !page.includes(`--${name}`))).toEqual([]);
});
