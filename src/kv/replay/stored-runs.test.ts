import { mkdir, mkdtemp, readlink, utimes, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { selectRunsToRemove, listStoredRuns, removeRuns } from './stored-runs.ts';

const all = testDirectory();
let store = '';
beforeEach(async () => {
  store = await mkdtemp(join(all, 'store-'));
  await add('rmw/20261201T120000Z-1', { valid: true, ops: 5 });
  await add('rmw/20261202T120000Z-2', { valid: false });
  await add('set/20261203T120000Z-3', { valid: true });
  await add('set/20261204T120000Z-4', undefined);
});

async function add(path: string, results: object | undefined, changed = 0): Promise<void> {
  const dir = join(store, path);
  await mkdir(dir, { recursive: true });
  await writeFile(join(dir, 'history.jsonl'), '{}\n');
  await utimes(join(dir, 'history.jsonl'), changed, changed);
  await utimes(dir, changed, changed);
  if (results !== undefined) await writeFile(join(dir, 'results.json'), JSON.stringify(results));
}

const names = (runs: readonly { readonly dir: string }[]): string[] =>
  runs.map(({ dir }) => basename(dir).slice(17));

test('lists runs newest first, up to the limit, filtered by verdict', async () => {
  const { runs, more } = await listStoredRuns(store, { limit: 3 });
  expect([names(runs), more]).toEqual([['4', '3', '2'], true]);
  expect(runs.map(({ valid }) => valid)).toEqual([null, true, false]);
  expect(runs[2]).toMatchObject({
    startedAt: '2026-12-02T12:00:00.000Z',
    workload: 'rmw',
    seed: 2,
  });
  expect(names((await listStoredRuns(store, { limit: 3, verdict: 'valid' })).runs)).toEqual([
    '3',
    '1',
  ]);
});

test.each([
  [{ workload: 'set' }, ['4', '3']],
  [{ workload: 'set', verdict: 'valid' }, ['3']],
  [{ verdict: 'unchecked' }, ['4']],
  [{ verdict: 'unknown' }, []],
] as const)('lists the runs that match %o', async (filter, expected) => {
  expect(names((await listStoredRuns(store, { limit: 3, ...filter })).runs)).toEqual(expected);
});

test('selects for removal the named runs, or those that match every filter', async () => {
  expect(names(await selectRunsToRemove(store, [], { keep: 1 }))).toEqual(['3', '2', '1']);
  expect(names(await selectRunsToRemove(store, [], { keep: 1, verdict: 'valid' }))).toEqual(['1']);
  expect(names(await selectRunsToRemove(store, ['2', join(store, 'set')], {}))).toEqual(['2', '4']);
  expect(await selectRunsToRemove(store, [], { olderThan: '5200w' })).toEqual([]);
  expect(await selectRunsToRemove(store, [], { olderThan: '36500 days' })).toEqual([]);
});

test('rejects a removal with no filter, an invalid filter, or a run outside the store', async () => {
  await expect(selectRunsToRemove(store, [], {})).rejects.toThrow('No runs specified');
  await expect(selectRunsToRemove(store, [], { olderThan: '6M' })).rejects.toThrow(
    'expected a duration',
  );
  await expect(selectRunsToRemove(store, ['2'], { keep: 1 })).rejects.toThrow(
    'both by name and by filter',
  );
  const example = 'histories/examples/valid.jsonl';
  await expect(selectRunsToRemove(store, [example], {})).rejects.toThrow('is not a run in');
});

test('keeps a run that is still in progress', async () => {
  await add('rmw/20261205T120000Z-5', undefined, Date.now() / 1000);
  expect(names(await selectRunsToRemove(store, [], { keep: 0 }))).toEqual(['4', '3', '2', '1']);
});

test('points the latest link at the newest remaining run', async () => {
  await removeRuns(store, [join(store, 'set/20261204T120000Z-4')]);
  expect(await readlink(join(store, 'latest'))).toBe('set/20261203T120000Z-3');
  await removeRuns(store, [join(store, 'set/20261203T120000Z-3')]);
  expect(await readlink(join(store, 'latest'))).toBe('rmw/20261202T120000Z-2');
  expect(names((await listStoredRuns(store, { limit: 9 })).runs)).toEqual(['2', '1']);
});
