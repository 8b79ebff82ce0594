import { expect, test } from 'vitest';
import type { Results } from '../../runner/run/results/results.ts';
import { runSimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import type { SimulatedSeed } from '../../kv/simulate/simulated-seed.ts';
import { type FoundShard, mergeShards, type ShardDocument } from './merge-shards.ts';
import type { ShardInfo } from '../../runner/setup/shard.ts';

const OF = 3;
const PER_SHARD = 4;

function infoOf(part: number, more: Partial<ShardInfo> = {}): ShardInfo {
  return {
    part,
    of: OF,
    seeds: '1..12',
    count: PER_SHARD,
    again: 'hermes fuzz --seeds 1..12',
    plan: 'a',
    version: '1.0.0',
    commit: '',
    allowMissingFaults: false,
    lines: [],
    text: '',
    ...more,
  };
}

type Valid = SimulatedSeed['valid'];

/** Returns a simulated shard of four seeds, with the given verdicts and effective faults. */
function simulated(
  part: number,
  overrides: Readonly<Record<number, Valid>> = {},
  tookEffect: Record<string, number> = { kill: 1 },
  info: Partial<ShardInfo> = {},
): FoundShard {
  const first = 1 + (part - 1) * PER_SHARD;
  const all = Array.from({ length: PER_SHARD }, (_, i) => first + i).map(
    (seed) => ({ seed, valid: overrides[seed] ?? true, again: `seed ${seed}` }) as SimulatedSeed,
  );
  const end = all.findIndex(({ valid }) => valid === false);
  const results = end === -1 ? all : all.slice(0, end + 1);
  const verdicts = results.map(({ valid }) => valid);
  const sums = { operations: 10, updates: 20, messages: 20, steps: 30, simulatedNs: 40 };
  const unknown = verdicts.filter((valid) => valid === 'unknown').length;
  const ineffective = Object.keys(tookEffect).filter((kind) => tookEffect[kind] === 0);
  const valid = end !== -1 ? false : unknown > 0 || ineffective.length > 0 ? 'unknown' : true;
  return {
    file: `${part}.json`,
    document: {
      shard: infoOf(part, info),
      valid,
      results,
      bitten: tookEffect,
      toothless: ineffective,
      interrupted: false,
      totals: { ...sums, seeds: results.length, unknown, of: PER_SHARD, wallMs: 100, workers: 2 },
    },
  };
}

test('counts a kind of fault as effective if it took effect in any shard', () => {
  const shards = [1, 2, 3].map((part) => simulated(part, {}, { kill: part === 2 ? 3 : 0 }));
  expect(shards.map(({ document }) => document.valid)).toEqual(['unknown', true, 'unknown']);
  expect(mergeShards(shards)).toMatchObject({
    valid: true,
    toothless: [],
    missing: [],
    leftOut: [],
  });
  const none = [1, 2, 3].map((part) => simulated(part, {}, { kill: 0 }));
  expect(mergeShards(none)).toMatchObject({ valid: 'unknown', toothless: ['kill'] });
  const allowed = [1, 2, 3].map((part) =>
    simulated(part, {}, { kill: 0 }, { allowMissingFaults: true }),
  );
  expect(mergeShards(allowed)).toMatchObject({ valid: true, toothless: [] });
});

test('ends the batch at the first invalid seed, and lists later invalid seeds', () => {
  const merged = mergeShards([
    simulated(3, { 9: false }),
    simulated(2, { 6: false }),
    simulated(1),
  ]);
  expect(merged.valid).toBe(false);
  expect(merged.results.map(({ seed }) => seed)).toEqual([1, 2, 3, 4, 5, 6]);
  expect(merged.simulated?.totals).toMatchObject({
    seeds: 6,
    operations: 20,
    wallMs: 200,
    workers: 2,
  });
  expect(merged.also.map(({ seed }) => seed)).toEqual([9]);
});

test('makes a pass unknown if a shard is missing or incomplete, but keeps a failure', () => {
  expect(mergeShards([simulated(1), simulated(3)])).toMatchObject({
    valid: 'unknown',
    missing: ['2/3'],
  });
  expect(mergeShards([simulated(3, { 10: false })])).toMatchObject({
    valid: false,
    missing: ['1/3', '2/3'],
  });
  const cut = simulated(2);
  const { totals } = cut.document as { totals: object };
  const short = { ...cut.document, interrupted: true, totals: { ...totals, seeds: 2 } };
  const merged = mergeShards([
    simulated(1),
    { file: 'cut', document: short as ShardDocument },
    simulated(3),
  ]);
  expect(merged).toMatchObject({ valid: 'unknown', missing: ['2/3'], toothless: [] });
});

test('keeps the worse result of a duplicated shard', () => {
  const worse = { ...simulated(2, { 5: 'unknown' }), file: 'again.json' };
  const merged = mergeShards([simulated(1), simulated(2), worse, simulated(3)]);
  expect(merged.valid).toBe('unknown');
  expect(merged.simulated?.totals.seeds).toBe(12);
  expect(merged.leftOut).toEqual([
    { file: '2.json', why: 'duplicates shard 2/3; again.json is used' },
  ]);
});

test.each([
  [{ version: '2.0.0' }, 'comes from hermes 2.0.0, the others from hermes 1.0.0'],
  [{ commit: '0123456789' }, 'comes from hermes 1.0.0 (0123456), the others from hermes 1.0.0'],
  [{ seeds: '1..99' }, 'covers the seeds 1..99, not 1..12'],
  [{ of: 4 }, 'is one of 4 shards, not of 3'],
  [{ plan: 'b' }, 'has a different plan for the same flags'],
  [{ plan: 'b', again: 'hermes fuzz --keys 2' }, 'has a different plan: hermes fuzz --keys 2'],
])('ignores and reports a shard of another batch: %j', (info, why) => {
  const merged = mergeShards([simulated(2, {}, {}, info), simulated(1), simulated(3)]);
  expect(merged).toMatchObject({ valid: 'unknown', missing: ['2/3'] });
  expect(merged.leftOut).toMatchObject([{ file: '2.json', why: expect.stringContaining(why) }]);
});

/** Returns a shard of real runs with the given verdicts, in which the kill did or did not take effect. */
function real(part: number, verdicts: readonly Valid[], tookEffect = true): FoundShard {
  const results = verdicts.map((valid, i) => ({
    seed: 1 + (part - 1) * PER_SHARD + i,
    valid,
    interrupted: false,
    faults: [{ kind: 'kill', bitten: tookEffect }],
  })) as unknown as Results[];
  const lines = results.map(({ seed }) => `line ${seed}`);
  const shard = infoOf(part, { lines, text: `text ${results.at(-1)?.seed}` });
  return { file: `${part}.json`, document: { shard, valid: verdicts.at(-1) ?? true, results } };
}

test('prints a line for each real run, and the last one in full', () => {
  const good = [true, true, true, true];
  const valid = mergeShards([real(1, good, false), real(2, good), real(3, good, false)]);
  expect(valid).toMatchObject({ valid: true, toothless: [], text: 'text 12' });
  expect(valid.lines).toHaveLength(12);
  const merged = mergeShards([real(1, good), real(2, [true, 'unknown']), real(3, good)]);
  expect(merged).toMatchObject({ valid: 'unknown', text: 'text 6', missing: [] });
  expect(merged.lines.at(-1)).toBe('line 6');
  const worse = mergeShards([real(1, good), real(2, [true, 'unknown']), real(3, [false])]);
  expect(worse).toMatchObject({ valid: false, text: 'text 9' });
  const ineffective = [1, 2, 3].map((part) => real(part, good, false));
  expect(mergeShards(ineffective)).toMatchObject({ valid: 'unknown', toothless: ['kill'] });
});

test('merged shards equal the batch of a single process', { timeout: 240_000 }, async () => {
  const request = { runtime: 'sim', nodes: 3, ops: 40, timeLimitS: 2, nemesis: ['kill,pause'] };
  const { signal } = new AbortController();
  const options = {
    request,
    allowMissingFaults: false,
    workers: 1,
    interrupt: signal,
    abort: signal,
  };
  const whole = Array.from({ length: OF * PER_SHARD }, (_, i) => 1 + i);
  const one = await runSimulatedBatch(whole, options);
  const shards: FoundShard[] = [];
  for (let part = OF; part >= 1; part--) {
    const own = whole.slice((part - 1) * PER_SHARD, part * PER_SHARD);
    const { seeds, ...sums } = await runSimulatedBatch(own, options);
    shards.push({ file: `${part}`, document: { shard: infoOf(part), ...sums, results: seeds } });
  }
  const { simulated: joined } = mergeShards(shards);
  const timeless = (batch: typeof joined) => ({
    ...batch,
    totals: { ...batch?.totals, wallMs: 0, workers: 0 },
  });
  expect(timeless(joined)).toEqual(timeless(one));
});
