import { mkdir, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from './directory.case.ts';
import { createRun, locate } from './store.ts';

const store = join(testDirectory(), 'histories');
const at = (second: number) => new Date(Date.UTC(2026, 10, 20, 20, 31, second));

beforeAll(async () => {
  for (const [workload, seed, second] of [
    ['rmw', 7, 1],
    ['register', 7, 2],
    ['rmw', 8, 3],
    ['./mine.ts', 9, 4],
    ['rmw', 8, 3],
  ] as const) {
    const run = await createRun({ store, workload, seed, startedAt: at(second) });
    await writeFile(run.history, '{"hermes":1}\n');
    await writeFile(run.plan, '{}');
  }
});

test('run directories are named by time and seed, and links point to the latest run', async () => {
  expect(await readlink(join(store, 'latest'))).toBe('rmw/20261120T203103Z-8-2');
  expect(await readlink(join(store, 'rmw', 'latest'))).toBe('20261120T203103Z-8-2');
  expect(await readlink(join(store, 'mine', 'latest'))).toBe('20261120T203104Z-9');
});

test('concurrent runs get their own directories, and latest points to one of them', async () => {
  const shared = `${store}-shared`;
  const run = { store: shared, workload: 'rmw', seed: 1, startedAt: at(1) };
  const runs = await Promise.all(Array.from({ length: 20 }, () => createRun(run)));
  const directories = runs.map(({ dir }) => dir);
  expect(new Set(directories).size).toBe(20);
  expect(directories).toContain(join(shared, await readlink(join(shared, 'latest'))));
  expect((await readdir(shared)).toSorted()).toEqual(['latest', 'rmw']);
});

test.each([
  [undefined, 'rmw/20261120T203103Z-8-2'],
  ['@/rmw/20261120T203101Z-7', 'rmw/20261120T203101Z-7'],
  ['@/rmw/20261120T203101Z-7/plan.json', 'rmw/20261120T203101Z-7'],
  ['@/rmw/20261120T203101Z-7/history.jsonl', 'rmw/20261120T203101Z-7'],
  ['@/rmw/20261120T203101Z-7/nodes', undefined],
  ['@/register', 'register/20261120T203102Z-7'],
  ['@/rmw/latest', 'rmw/20261120T203103Z-8-2'],
  ['@', 'rmw/20261120T203103Z-8-2'],
  ['7', 'register/20261120T203102Z-7'],
  ['8', 'rmw/20261120T203103Z-8-2'],
  ['10', undefined],
  ['@/none', undefined],
])('%s is found', async (argument, expected) => {
  const found = locate(argument?.replace('@', store), store);
  if (expected === undefined) await expect(found).rejects.toThrow(/history/);
  else
    expect(await found).toMatchObject({
      history: join(store, expected, 'history.jsonl'),
      run: { dir: join(store, expected) },
    });
});

test('without links, the directory with the newest name is the latest run', async () => {
  await rm(join(store, 'latest'));
  expect((await locate(undefined, store)).run?.dir).toBe(join(store, 'mine/20261120T203104Z-9'));
});

test('a history file with any other name is used as given', async () => {
  const path = join(store, 'rmw', 'latest', 'copy.jsonl');
  await writeFile(path, '');
  expect(await locate(path, store)).toEqual({ history: path });
});

test('a text file in a run directory is used as given', async () => {
  const path = join(store, 'rmw', '20261120T203101Z-7', 'notes.txt');
  await writeFile(path, '');
  expect(await locate(path, store)).toEqual({ history: path });
});

test('a directory resolves to its only possible history file', async () => {
  const directory = join(store, '..', 'mine');
  await mkdir(directory);
  await writeFile(join(directory, 'README.md'), '');
  await expect(locate(directory, store)).rejects.toThrow('contains no history');
  const path = join(directory, 'a.edn');
  await writeFile(path, '');
  expect(await locate(directory, store)).toEqual({ history: path });
  expect(await locate(`file://${path}`, store)).toEqual({ history: path });
  await writeFile(join(directory, 'b.edn'), '');
  await expect(locate(directory, store)).rejects.toThrow(
    'several files that may be histories: a.edn, b.edn',
  );
});

test('a URL is rejected', async () => {
  const found = locate('https://example.org/h.edn', store);
  await expect(found).rejects.toMatchObject({ hint: expect.stringMatching(/^curl -L /) as string });
});

test('an empty store and an unwritable store are reported', async () => {
  await expect(locate(undefined, join(store, 'empty'))).rejects.toThrow('there are no runs in');
  await mkdir(join(store, 'x'), { recursive: true });
  await writeFile(join(store, 'x', 'file'), '');
  await expect(
    createRun({ store: join(store, 'x', 'file'), workload: 'w', seed: 1, startedAt: at(0) }),
  ).rejects.toThrow('cannot create a run directory');
});

test("Jepsen's directories and links resolve to the history, but its binary file alone does not", async () => {
  const jepsen = join(store, '..', 'store');
  const runs = ['a/20260303T100000.000Z', 'a/20260304T100000.000+0100', 'b/20260302T100000.000Z'];
  for (const run of runs) {
    await mkdir(join(jepsen, run), { recursive: true });
    await writeFile(join(jepsen, run, 'history.edn'), '');
    await writeFile(join(jepsen, run, 'results.edn'), '');
  }
  const find = async (path: string) => (await locate(join(jepsen, path), store)).history;
  const [first, second, other] = runs.map((run) => join(jepsen, run, 'history.edn'));
  expect(await find('')).toBe(second);
  expect(await find('b')).toBe(other);
  expect(await find(`${runs[0]}/results.edn`)).toBe(first);
  await symlink(join(jepsen, runs[2] ?? ''), join(jepsen, 'latest'));
  expect(await find('')).toBe(join(jepsen, 'latest', 'history.edn'));
  expect(await find('latest')).toBe(join(jepsen, 'latest', 'history.edn'));
  await rm(first ?? '');
  await writeFile(join(jepsen, runs[0] ?? '', 'test.jepsen'), '');
  await expect(find(runs[0] ?? '')).rejects.toThrow("Jepsen's binary format");
  await expect(find(`${runs[0]}/test.jepsen`)).rejects.toThrow("Jepsen's binary format");
});
