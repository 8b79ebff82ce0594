import { expect, test } from 'vitest';
import { DEFINED_ELSEWHERE } from './commands-page.ts';
import { readDoc } from './paths.ts';

const pages = Object.values(DEFINED_ELSEWHERE).flatMap((links) => Object.entries(links));

test.each(pages)('%s mentions the flags %s', (link, names) => {
  const path = /\((.*)\)/.exec(link)?.[1] ?? '';
  const page = readDoc(`reference/${path}`);
  expect(names.split(' ').filter((name) => !page.includes(`--${name}`))).toEqual([]);
});
