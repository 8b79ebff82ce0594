import { expect, test } from 'vitest';
import type { HuntResult } from '../../search/hunt/hunt-result.ts';
import { huntPage } from './hunt-page.ts';
import { DIAGNOSIS, group, hunt, manyGroups, RUN_ID, SHRUNK, unsafeHunt } from './hunt.case.ts';

function links(result: HuntResult): (string | undefined)[] {
  return [...huntPage(result).matchAll(/href="(.*?)"/g)].map(([, href]) => href);
}

test('links to the files of its runs with relative paths', () => {
  const groups = [group({ shrunk: SHRUNK })];
  const common = ['hunt.json', `./${RUN_ID}/report.html`];
  const shrunk = `./${RUN_ID}/shrunk`;
  expect(links(hunt({ groups }))).toEqual([
    ...common,
    `${shrunk}/diagram.txt`,
    `${shrunk}/report.html`,
  ]);
  expect(links(hunt({ groups, runtime: 'sim' }))).toEqual([...common, `${shrunk}/diagram.svg`]);
  expect(links(hunt({ groups, files: {} }))).toEqual([]);
});

test('leads with the recipes', () => {
  const result = hunt({ groups: [group({ shrunk: SHRUNK })], diagnosis: DIAGNOSIS });
  expect(links(result)).toEqual(['hunt.json', './recipe-1/report.html', `./${RUN_ID}/report.html`]);
  expect(huntPage(result)).toMatch(
    /1 recipe matches 9 of 11 failures[^]*7 of 9 runs[^]*unexplained[^]*id="failure-1"/,
  );
});

test('has an overview that links to every group', () => {
  const result = hunt({ groups: manyGroups(30) });
  const ids = [...huntPage(result).matchAll(/<section id="(.*?)"/g)].map(([, id]) => `#${id}`);
  expect(ids).toHaveLength(30);
  expect(links(result).filter((href) => href?.startsWith('#'))).toEqual(ids);
});

test('says whether the result is partial', () => {
  expect(huntPage(hunt())).not.toContain('reload');
  expect(huntPage(hunt({ durationMs: 60_000, finished: false }))).toMatch(
    /1 min of 10 min[^<]*reload/,
  );
  const interrupted = huntPage(hunt({ durationMs: 60_000, interrupted: true }));
  expect(interrupted).toContain('(interrupted)');
  expect(interrupted).not.toContain('reload');
});

test('escapes text from logs', () => {
  const page = huntPage(unsafeHunt());
  expect(page).toContain('&lt;img src=x&gt;');
  expect(page).not.toMatch(/<img|\p{Bidi_Control}/u);
});
