import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { buildBenchPlan, buildFiguresPlan } from './bench-flags.ts';
import type { BenchFlags } from './flags.ts';

const directory = testDirectory();
const defaults = { concurrency: 50, pipeline: '16' };
const parsePlan = (flags: Partial<BenchFlags>) => buildBenchPlan({ ...defaults, ...flags });

test('defaults to Hermes on five replicas with 5 % writes and no CPU limit', async () => {
  const { subjects, nodes, loads, rounds } = await parsePlan({});
  expect(subjects.map(({ name }) => name)).toEqual(['hermes']);
  expect({ nodes, rounds }).toEqual({ nodes: [5], rounds: 5 });
  expect(loads).toEqual([
    expect.objectContaining({ cores: undefined, rate: undefined, depth: 16, measureMs: 3000 }),
  ]);
  expect(loads[0]?.mix).toMatchObject({ writes: 5, rmws: 0, chosen: 'uniform' });
});

test('measures each value of a comma-separated list', async () => {
  const { loads, nodes } = await parsePlan({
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

test('gives compared stores equal shares of two thirds of the CPU', async () => {
  const { loads } = await parsePlan({ protocol: 'hermes,raft', nodes: '3' });
  expect((loads[0]?.cores ?? 0) * 3).toBeCloseTo(0.67 * availableParallelism(), 1);
  expect(
    (await parsePlan({ protocol: 'hermes,raft', cpus: 'none' })).loads[0]?.cores,
  ).toBeUndefined();
  expect((await parsePlan({ cpus: '0.5' })).loads[0]?.cores).toBe(0.5);
});

test('measures Hermes in memory unless it must sync', async () => {
  const { subjects } = await parsePlan({ protocol: 'hermes,raft', sync: 'both' });
  expect(subjects.map(({ name, durability }) => `${name} ${durability}`)).toEqual([
    'hermes synced to disk',
    'hermes in memory',
    'raft synced to disk',
    'raft not synced',
  ]);
});

test('selects YCSB workloads by name and lets other flags override them', async () => {
  const { loads } = await parsePlan({ ycsb: 'f', keys: 10 });
  expect(loads[0]?.mix).toEqual({ writes: 0, rmws: 50, keys: 10, chosen: 0.99, valueBytes: 1000 });
});

test('summarizes a recorded trace as a mix', async () => {
  const path = join(directory, 'requests.txt');
  writeFileSync(path, 'GET a\nGET b\nSET a 100\nINCR c 20\n');
  const { loads } = await parsePlan({ 'request-file': path });
  expect(loads[0]?.mix).toMatchObject({ writes: 25, rmws: 25, keys: 3, valueBytes: 60 });
  await expect(parsePlan({ 'request-file': path, rate: 'recorded' })).rejects.toThrow(
    'has no timestamps',
  );
  await expect(parsePlan({ 'request-file': path, writes: '5' })).rejects.toThrow(
    '--request-file cannot be combined with',
  );
});

test.each<[Partial<BenchFlags>, string]>([
  [{ protocol: 'hermess' }, 'Unknown protocol "hermess"'],
  [{ protocol: 'zab:fast' }, 'zab has no mode "fast"'],
  [{ target: 'postgres' }, 'has no client for "postgres"'],
  [{ protocol: 'abd', rmws: '5' }, 'abd does not support atomic read-modify-writes'],
  [{ writes: '101' }, '--writes "101"'],
  [{ writes: '60', rmws: '50' }, 'add up to more than 100 %'],
  [{ writes: '5,' }, '--writes "5,"'],
  [{ ycsb: 'e' }, 'requires range scans'],
  [{ ycsb: 'g' }, 'Unknown YCSB workload "g"'],
  [{ 'key-dist': 'zipf:x' }, '--key-dist "zipf:x"'],
  [{ rate: 'fast' }, '--rate "fast"'],
  [{ time: '0' }, '--time "0"'],
])('rejects %j: %s', async (flags, message) => {
  await expect(parsePlan(flags)).rejects.toThrow(message);
});

test('--figures selects the protocols of the paper and rejects flags that it varies', async () => {
  const plan = await buildFiguresPlan({ ...defaults, quick: true });
  expect(plan.subjects.map(({ name }) => name)).toEqual(['hermes', 'craq', 'zab:local']);
  expect(plan.rounds).toBe(3);
  await expect(buildFiguresPlan({ ...defaults, writes: '5' })).rejects.toThrow(
    'with --writes, which it varies itself',
  );
});
