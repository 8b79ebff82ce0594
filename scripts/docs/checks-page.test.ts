import { expect, test } from 'vitest';
import { CHECKER_NAMES } from '../../src/checkers/check-names.ts';
import { builtInWorkloads, PAGES_WITH_TABLES, withTables } from './checks-page.ts';
import { WORKLOADS } from '../../src/runner/setup/user-modules.ts';
import { readDoc } from './paths.ts';

const read = (name: string): string => readDoc(`reference/${name}`);

test.each(PAGES_WITH_TABLES)(
  'the tables of %s are up to date (npm run docs regenerates them)',
  async (name) => {
    const page = read(name);
    expect(page).toBe(withTables(page, await builtInWorkloads()));
  },
);

test('every checker and every workload has a row', () => {
  for (const name of CHECKER_NAMES) expect(read('checkers.md')).toContain(`| \`${name}\` |`);
  for (const name of WORKLOADS) expect(read('workloads.md')).toContain(`| \`${name}\` |`);
});

test('each workload is named after its file and uses existing checkers', async () => {
  const workloads = await builtInWorkloads();
  expect(workloads.map(({ name }) => name)).toEqual(WORKLOADS);
  for (const { checks } of workloads)
    for (const check of checks) expect(CHECKER_NAMES).toContain(check);
});
