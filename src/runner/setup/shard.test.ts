import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { parseShard, selectShardSeeds, shardInfo } from './shard.ts';

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => 5 + i);

test('assigns each seed to exactly one shard, in order, with sizes that differ by at most one', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: 300 }), (count, of) => {
      fc.pre(of <= count);
      const seeds = range(count);
      const parts = range(of).map((_, i) => selectShardSeeds(seeds, { part: i + 1, of }));
      expect(parts.flat()).toEqual(seeds);
      const sizes = parts.map(({ length }) => length);
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    }),
  );
});

test('rejects more shards than seeds, in every shard', () => {
  for (const part of [1, 4])
    expect(() => selectShardSeeds(range(3), { part, of: 4 })).toThrow(
      '3 seeds cannot be split into 4',
    );
});

test('parses --shard as an index and a count', () => {
  expect(parseShard('2/6')).toEqual({ part: 2, of: 6 });
  for (const wrong of ['0/3', '4/3', '1', '1/', 'a/b', '1/2/3', '-1/2', '1.5/2', ''])
    expect(() => parseShard(wrong), wrong).toThrow('expected INDEX/COUNT');
});

test('gives equivalent requests the same plan hash', async () => {
  const requested = { runtime: 'sim', nodes: 3, ops: 50 } as const;
  const infoOf = async (request: object, manner = {}) =>
    shardInfo(
      { part: 2, of: 2 },
      range(7),
      await prepareTest({ ...requested, ...request }),
      manner,
    );
  const info = await infoOf({});
  expect(info).toMatchObject({ part: 2, of: 2, seeds: '5..11', count: 4 });
  expect(info.again).toBe('hermes fuzz --runtime sim --nodes 3 --ops 50 --seeds 5..11');
  expect((await infoOf({ keys: 10, workload: 'rmw' })).plan).toBe(info.plan);
  expect((await infoOf({ keys: 11 })).plan).not.toBe(info.plan);
  expect((await infoOf({}, { logPatterns: ['x'] })).plan).not.toBe(info.plan);
});
