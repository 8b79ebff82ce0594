/** Checks the arrangement of the tests through the real configuration of vitest. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createVitest, type Vitest } from 'vitest/node';
import { timeFile } from '../vitest.config.ts';
import { SAMPLED_TESTS, SLOW_TESTS } from './slow-tests.ts';
import { divideFiles, readTimes } from './test-times.ts';

const ROOT = join(import.meta.dirname, '..');
const workflow = readFileSync(join(ROOT, '.github/workflows/ci.yml'), 'utf8');
const PARTS = Number(/--part \{0\}\/(\d+)/.exec(workflow)?.[1]);
const NUMBERS = Array.from({ length: PARTS }, (_, i) => i + 1);
/** A fresh machine needs the rest of the 30 minutes for its installations. */
const PART_SECONDS = 23 * 60;
const FILE_SECONDS = 20 * 60;

const opened: Vitest[] = [];
afterAll(() => Promise.all(opened.map((each) => each.close())));

async function open(mode: string) {
  const vitest = await createVitest('test', { root: ROOT, mode, watch: false });
  opened.push(vitest);
  const files = await vitest.globTestSpecifications();
  return { vitest, files, paths: files.map(({ moduleId }) => relative(ROOT, moduleId)) };
}

test('the workflow runs every part', () => {
  expect(workflow).toContain(`'[0,${NUMBERS.join()}]'`);
});

test('every test file is in exactly one part, or in the soak test', async () => {
  const { paths } = await open('soak');
  const { vitest, files } = await open('test');
  for (const index of NUMBERS) {
    vitest.config.shard = { index, count: PARTS };
    const part = await new vitest.config.sequence.sequencer(vitest).shard(files);
    paths.push(...part.map(({ moduleId }) => relative(ROOT, moduleId)));
  }
  const listed = execFileSync(
    'git',
    ['ls-files', '-co', '--exclude-standard', '*.test.ts', '*.test.tsx', ':!.ci'],
    { cwd: ROOT, encoding: 'utf8' },
  );
  expect(paths.toSorted()).toEqual(listed.trim().split('\n').toSorted());
});

test('by the recorded times, every file and every part fits its budget', async () => {
  const files = (await open('test')).files.map(timeFile);
  const unrecorded = files.filter(({ path }) => path.includes('.nightly.') && !readTimes()[path]);
  expect(unrecorded, 'run npm run test:times -- FILE').toEqual([]);
  expect(
    files.filter(({ seconds }) => seconds > FILE_SECONDS),
    'split the file',
  ).toEqual([]);
  for (const { seconds } of divideFiles(files, PARTS))
    expect(seconds, 'add a part to the workflow').toBeLessThan(PART_SECONDS);
});

test('npm test starts one real cluster, and tests every protocol and every checker', async () => {
  const { paths } = await open('quick');
  expect(paths.filter((path) => /\.(cluster|nightly|soak)\./.test(path))).toEqual([
    'commands/smoke.cluster.test.ts',
  ]);
  const parts = globSync('src/{checkers,kv/protocols}/*/*.test.ts', { cwd: ROOT }).map(dirname);
  const tested = new Set(paths.map(dirname));
  expect(parts.filter((each) => !tested.has(each))).toEqual([]);
  expect(paths).toContain('src/checkers/linearizability/brute-force.test.ts');
});

test('CI runs every file once, apart from those that npm test samples', async () => {
  const paths = [...(await open('quick')).paths, ...(await open('remaining')).paths];
  const expected = [...(await open('ci')).paths, ...globSync(SAMPLED_TESTS, { cwd: ROOT })];
  expect(paths.toSorted()).toEqual(expected.toSorted());
});

test('every file that is listed as slow exists', () => {
  const paths = [...SLOW_TESTS, ...SAMPLED_TESTS].flatMap((pattern) => {
    const [start = '', names = '', end = ''] = pattern.split(/[{}]/);
    return names.split(',').map((name) => start + name + end);
  });
  expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
});
