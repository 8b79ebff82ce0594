/** Follows the counter example's race through the built commands: from a failed run to a recipe, a report and a fix. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { type Ended, start } from '../src/cli/start.case.ts';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const store = testDirectory();
const run = join(store, 'latest');
let recipe = '';
let shrunk: Ended;

function hermes(command: string, env = {}): Promise<Ended> {
  const argv = [...command.split(' '), '--store', store];
  return start(argv, { CI: '1', HERMES_STATE: join(store, 'state'), ...env }).ended;
}

beforeAll(async () => {
  const flags = '--runtime process --nodes 1 --keys 1 --ops 100 --nemesis none --no-report --json';
  const { stdout } = await hermes(`fuzz --target examples/counter/target.ts ${flags}`);
  recipe = join(JSON.parse(stdout).files.dir, 'recipe-1');
  mkdirSync(join(run, 'recipe-notes'));
  shrunk = await hermes(`shrink ${run} --no-operations --jobs 2`);
}, 120_000);

test('shrink prints the cut and the recipe as they become known, and confirms it', () => {
  expect(shrunk.stderr).toMatch(
    /first occurred before any fault\n +trial 1: candidate 1 \(rmw, without faults\): \w+[^]*\n +recipe 1 repeats the failure/,
  );
  expect(shrunk.stdout).toMatch(/^1 recipe matches 1 of 1 failure\n\n1 rmw, without faults\n/);
  expect(shrunk.stdout).toMatch(/fails +\d of 9 runs, in about [\d.]+ s\n/);
  expect(shrunk.code).toBe(0);
  expect(existsSync(join(run, 'recipe-notes'))).toBe(true);
});

test('report --markdown has the recipe and the evidence', async () => {
  const { stdout } = await hermes(`report --markdown ${recipe}`);
  expect(readFileSync(stdout.trim(), 'utf8')).toMatch(
    /^# `counter: [^]* of 9 runs[^]*hermes replay recipe-1[^]*## Evidence[^]*✘/,
  );
});

test('replay stops at the first failure, and passes once the source is fixed', async () => {
  const broken = await hermes(`replay ${recipe} --json`);
  const fixed = await hermes(`replay ${recipe} --tries 1`, { COUNTER_FIXED: '1' });
  const { reproduced, results, passes } = JSON.parse(broken.stdout);
  expect([broken.code, reproduced, results.length]).toEqual([1, true, passes + 1]);
  expect(fixed.stdout).toMatch(/^✔ valid +1 run passed[^]*Without a fix[^]*\d+%[^]*--tries \d/);
  expect(fixed.code).toBe(0);
});

test('replay continues after another failure, which still makes the verdict invalid', async () => {
  const stored = JSON.parse(readFileSync(join(recipe, 'recipe.json'), 'utf8'));
  stored.recipe = { ...stored.recipe, symptom: 'crash', stopsEarly: false };
  stored.report.shows = ['crash'];
  const other = join(store, 'other');
  mkdirSync(other);
  writeFileSync(join(other, 'recipe.json'), JSON.stringify(stored));
  const { code, stdout } = await hermes(`replay ${other} --tries 3`);
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(
    /did not show crash, but [1-3] of 3 runs had another failure by chance Without a fix/,
  );
  expect(code).toBe(1);
});

test('a second shrink replaces the recipe only once it has confirmed a new one', async () => {
  const dir = dirname(recipe);
  const readFiles = (): string[] =>
    [
      'recipe-1/recipe.json',
      'recipe-1/results.json',
      'recipe-1/report.html',
      'shrunk/results.json',
    ].map((file) => readFileSync(join(dir, file), 'utf8'));
  const before = readFiles();
  const failed = await hermes(`shrink ${dir} --for 1s --jobs 2`, { COUNTER_FIXED: '1' });
  expect(failed.stderr).toContain('The time ran out');
  expect(readFiles()).toEqual(before);

  const { stdout, stderr } = await hermes(`shrink ${dir} --no-operations --jobs 2 --json`);
  expect(JSON.parse(stdout).diagnosis.recipes, stderr).toMatchObject([
    { dir: recipe, confirmed: true },
  ]);
  expect(readFiles()[1]).not.toBe(before[1]);
  expect(readFiles().join()).not.toMatch(/recipe-2|\/\.(recipe|shrunk)/);
  expect(readdirSync(dir).filter((name) => /^\.|^recipe-\d/.test(name))).toEqual(['recipe-1']);
}, 120_000);

test('a hunt does not diagnose the failures that --known lists', async () => {
  const known = join(store, 'known.txt');
  writeFileSync(known, 'nonlinearizable\nnonlinearizable-updates\n');
  const flags = `--runtime process --nodes 1 --workload rmw --nemesis none --known ${known}`;
  const { code, stdout } = await hermes(
    `hunt --target examples/counter/target.ts ${flags} --for 40s --jobs 2 --json`,
  );
  const { groups, diagnosis } = JSON.parse(stdout) as HuntResult;
  expect(new Set(groups.map(({ status }) => status))).toEqual(new Set(['known']));
  expect(diagnosis).toBeUndefined();
  expect(code).not.toBe(1);
});

test('replay says what is wrong with its arguments', async () => {
  const damaged = join(store, 'damaged');
  mkdirSync(damaged);
  writeFileSync(join(damaged, 'recipe.json'), '{"format":');
  const commands = [
    `replay ${recipe}/plan.json --tries 2`,
    `replay ${recipe} --against x`,
    `replay ${damaged}`,
  ];
  const ended = await Promise.all(commands.map((command) => hermes(command)));
  expect(ended.map(({ code, stderr }) => [code, stderr.replaceAll(/\s+/g, ' ')])).toEqual([
    [254, expect.stringContaining('--tries needs a recipe')],
    [254, expect.stringContaining('this recipe names none')],
    [254, expect.stringContaining('is not a recipe in a supported format')],
  ]);
});
