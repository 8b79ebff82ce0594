import { expect, test } from 'vitest';
import { random } from '../base/random.ts';
import { compare, type ChangeVerdict } from './compare.ts';
import type { BenchDocument } from './document.ts';
import { DEFAULT_MIX } from './mix.ts';
import { type Row, computeSpread } from './row.ts';

const ROUNDS = 5;
const STORES = ['hermes', 'craq', 'raft', 'abd'];

/** Returns a benchmark document whose rounds scatter by a given percentage around each store's true throughput. */
function measurement(
  seed: string,
  noise: number,
  factor: (store: string) => number = () => 1,
  rate: number | null = null,
): BenchDocument {
  const draw = random(seed);
  const normal = (): number =>
    Array.from({ length: 12 }, () => draw.next() / 2 ** 32).reduce((sum, x) => sum + x, -6);
  const rounds = (middle: number) =>
    computeSpread(
      Array.from({ length: ROUNDS }, () => middle * Math.exp((noise / 100) * normal())),
    );
  const rows = STORES.flatMap((store) =>
    [5, 20, 50].map((writes): Row => {
      return {
        session: 1,
        store,
        durability: 'in memory',
        reads: 'linearizable',
        nodes: 5,
        mix: { ...DEFAULT_MIX, writes },
        clients: 50,
        depth: 16,
        rate,
        cores: 0.2,
        perSecond: rounds(50_000 * factor(store)),
        p50Ms: rounds(1 / factor(store)),
        p99Ms: rounds(5 / factor(store)),
        latencyMs: {},
        failed: 0,
        error: null,
        cpuUs: null,
        limit: 'replicas',
      };
    }),
  );
  const about = { command: '', at: '', machine: 'm', loadBefore: 0, equalCpu: true } as const;
  return { hermesBench: 1, ...about, rows, crashes: [] };
}

function reported(before: BenchDocument, after: BenchDocument): Map<string, Set<ChangeVerdict>> {
  const found = new Map<string, Set<ChangeVerdict>>();
  for (const { before: row, judgement } of compare(before, after).changes)
    found.set(row.store, (found.get(row.store) ?? new Set()).add(judgement));
  return found;
}

test('rarely reports noise as a change', () => {
  let alarms = 0;
  for (let i = 0; i < 200; i++) {
    const { changes } = compare(measurement(`a${i}`, 6), measurement(`b${i}`, 6));
    expect(changes).toHaveLength(12);
    if (changes.some(({ judgement }) => judgement !== 'same')) alarms++;
  }
  expect(alarms).toBeLessThan(12); // The expected count is 4, or 2% of 200.
});

test('reports only the stores whose throughput changed by a third', () => {
  const factor = (store: string): number =>
    ({ craq: 0.7, raft: 1.4 })[store as 'craq' | 'raft'] ?? 1;
  for (let i = 0; i < 20; i++)
    expect(reported(measurement(`a${i}`, 2), measurement(`b${i}`, 2, factor))).toEqual(
      new Map([
        ['hermes', new Set(['same'])],
        ['craq', new Set(['worse'])],
        ['raft', new Set(['better'])],
        ['abd', new Set(['same'])],
      ]),
    );
});

test('compares latencies for an open loop and treats an increase as worse', () => {
  const slower = (store: string): number => (store === 'abd' ? 0.5 : 1);
  const found = reported(measurement('a', 2, undefined, 100), measurement('b', 2, slower, 100));
  expect(found.get('abd')).toEqual(new Set(['worse']));
  expect(found.get('hermes')).toEqual(new Set(['same']));
});

test('returns unknown for a single round, which gives no estimate of noise', () => {
  const one = (document: BenchDocument): BenchDocument => {
    const rows = document.rows.map((row) => ({
      ...row,
      perSecond: computeSpread([row.perSecond.median]),
    }));
    return { ...document, rows };
  };
  const { valid, changes } = compare(one(measurement('a', 2)), one(measurement('b', 2, () => 0.1)));
  expect(valid).toBe('unknown');
  expect(new Set(changes.map(({ judgement }) => judgement))).toEqual(new Set(['unknown']));
});

test('reports unmatched rows and a different machine', () => {
  const before = measurement('a', 2);
  const after = { ...before, rows: before.rows.slice(1), machine: 'n' };
  expect(compare(before, after)).toMatchObject({
    valid: true,
    unmatched: 1,
    otherMachine: true,
  });
  expect(compare(before, { ...before, rows: [] }).valid).toBe('unknown');
});

test('pairs repeated measurements of a load in order', () => {
  const once = measurement('a', 2);
  const twice = { ...once, rows: [...once.rows, ...measurement('b', 2, () => 2).rows] };
  expect(compare(twice, twice)).toMatchObject({ valid: true, unmatched: 0 });
  expect(compare(twice, once)).toMatchObject({ valid: true, unmatched: once.rows.length });
});
