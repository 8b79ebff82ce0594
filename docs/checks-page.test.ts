import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CHECKER_NAMES } from '../src/checkers/check-names.ts';
import { builtInWorkloads, withTables } from './checks-page.ts';
import { WORKLOADS } from '../src/harness/plan/user-modules.ts';

const page = readFileSync(new URL('reference/checkers.md', import.meta.url), 'utf8');

test('the tables of docs/reference/checkers.md say what the sources say (npm run docs writes them)', async () => {
  expect(page).toBe(withTables(page, await builtInWorkloads()));
});

test('every check and every workload has a row', () => {
  for (const name of [...CHECKER_NAMES, ...WORKLOADS]) expect(page).toContain(`| \`${name}\` |`);
});

test('workloads bear the name of their file, and ask for checks that there are', async () => {
  const workloads = await builtInWorkloads();
  expect(workloads.map(({ name }) => name)).toEqual(WORKLOADS);
  for (const { checks } of workloads)
    for (const check of checks) expect(CHECKER_NAMES).toContain(check);
});
