import { writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { benchPlanOf, figuresPlanOf } from './bench-flags.ts';
import type { BenchFlags } from './flags.ts';

const usual = { concurrency: 50, pipeline: '16' };
const planOf = (flags: Partial<BenchFlags>) => benchPlanOf({ ...usual, ...flags });

test('nothing asked for: Hermes on five replicas, 5 % writes, all the CPU there is', async () => {
  const { subjects, nodes, loads, rounds } = await planOf({});
  expect(subjects.map(({ name }) => name)).toEqual(['hermes']);
  expect({ nodes, rounds }).toEqual({ nodes: [5], rounds: 5 });
  expect(loads).toEqual([
    expect.objectContaining({ cores: undefined, rate: undefined, depth: 16, measureMs: 3000 }),
  ]);
  expect(loads[0]?.mix).toMatchObject({ writes: 5, rmws: 0, chosen: 'uniform' });
});

test('what is parted by commas is measured one by one', async () => {
  const { loads, nodes } = await planOf({
    writes: '1,50',
    'key-dist': 'uniform,zipf:0.99',
    pipeline: '1,16',
    nodes: '3,5',
  });
  expect(nodes).toEqual([3, 5]);
  expect(loads.map(({ mix, depth }) => [mix.chosen, mix.writes, depth])).toEqual([
    ['uniform', 1, 1],
    ['uniform', 1, 16],
    ['uniform', 50, 1],
    ['uniform', 50, 16],
    [0.99, 1, 1],
    [0.99, 1, 16],
    [0.99, 50, 1],
    [0.99, 50, 16],
  ]);
});

test('stores that are compared get equal CPU, of two thirds of the machine', async () => {
  const { loads } = await planOf({ protocol: 'hermes,raft', nodes: '3' });
  expect((loads[0]?.cores ?? 0) * 3).toBeCloseTo(0.67 * availableParallelism(), 1);
  expect((await planOf({ protocol: 'hermes,raft', cpus: 'none' })).loads[0]?.cores).toBeUndefined();
  expect((await planOf({ cpus: '0.5' })).loads[0]?.cores).toBe(0.5);
});

test('what keeps data in memory has nothing to sync, and is there once', async () => {
  const { subjects } = await planOf({ protocol: 'hermes,raft', sync: 'both' });
  expect(subjects.map(({ name, durability }) => `${name} ${durability}`)).toEqual([
    'hermes in memory',
    'raft synced to disk',
    'raft not synced',
  ]);
});

test('workloads of YCSB by name, changed by what else is said', async () => {
  const { loads } = await planOf({ ycsb: 'f', keys: 10 });
  expect(loads[0]?.mix).toEqual({ writes: 0, rmws: 50, keys: 10, chosen: 0.99, valueBytes: 1000 });
});

test('a recorded sequence is told as a mix', async () => {
  const path = join(tmpdir(), `hermes-bench-flags-${process.pid}.txt`);
  writeFileSync(path, 'GET a\nGET b\nSET a 100\nINCR c 20\n');
  const { loads } = await planOf({ trace: path });
  expect(loads[0]?.mix).toMatchObject({ writes: 25, rmws: 25, keys: 3, valueBytes: 60 });
  await expect(planOf({ trace: path, rate: 'recorded' })).rejects.toThrow('has no times');
  await expect(planOf({ trace: path, writes: '5' })).rejects.toThrow('--trace says itself');
});

test.each<[Partial<BenchFlags>, string]>([
  [{ protocol: 'hermess' }, 'there is no protocol "hermess"'],
  [{ protocol: 'zab:fast' }, 'zab has no mode "fast"'],
  [{ target: 'postgres' }, 'has no client for "postgres"'],
  [{ protocol: 'abd', rmws: '5' }, 'abd has no read-modify-writes'],
  [{ writes: '101' }, '--writes 101'],
  [{ writes: '60', rmws: '50' }, 'more than all requests'],
  [{ writes: '5,' }, '--writes 5,'],
  [{ ycsb: 'e' }, 'scans ranges of keys'],
  [{ ycsb: 'g' }, 'YCSB has no workload "g"'],
  [{ 'key-dist': 'zipf:x' }, '--key-dist zipf:x'],
  [{ rate: 'fast' }, '--rate fast'],
  [{ time: '0' }, '--time 0'],
])('%j is refused: %s', async (flags, said) => {
  await expect(planOf(flags)).rejects.toThrow(said);
});

test('the figures of the paper: its protocols; what they vary cannot be fixed', async () => {
  const plan = await figuresPlanOf({ ...usual, quick: true });
  expect(plan.subjects.map(({ name }) => name)).toEqual(['hermes', 'craq', 'zab:local', 'zab']);
  expect(plan.rounds).toBe(3);
  await expect(figuresPlanOf({ ...usual, writes: '5' })).rejects.toThrow('varies --writes itself');
});
