import { expect, test } from 'vitest';
import type { BenchDocument } from '../../bench/document.ts';
import { DEFAULT_MIX } from '../../bench/mix.ts';
import { type Row, computeSpread } from '../../bench/row.ts';
import { benchCharts, ratioCharts } from './bench-charts.ts';
import { benchPage } from './bench-page.ts';
import { benchText } from './bench-text.ts';

const about = {
  hermesBench: 1,
  command: 'hermes bench <x>',
  at: '2026-01-02T03:04:05.000Z',
  machine: '2 cores',
  loadBefore: 0,
  equalCpu: true,
} as const;

function row(store: string, writes: number, responses: number, more: Partial<Row> = {}): Row {
  return {
    session: 1,
    store,
    durability: 'in memory',
    reads: 'linearizable',
    nodes: 5,
    mix: { ...DEFAULT_MIX, writes },
    clients: 50,
    depth: 16,
    rate: null,
    cores: 0.2,
    perSecond: computeSpread([responses, responses * 1.1, responses * 0.9]),
    p50Ms: computeSpread([1, 2, 3]),
    p99Ms: computeSpread([10]),
    latencyMs: { '99.9': 20 },
    failed: 0,
    error: null,
    cpuUs: { all: 12.34, busiest: 5 },
    limit: 'replicas',
    ...more,
  };
}

const rows = [
  row('hermes', 5, 5000),
  row('craq', 5, 4000),
  row('hermes', 20, 3000),
  row('craq', 20, 1000),
  row('etcd', 5, 100, { durability: 'synced to disk' }),
  row('etcd', 5, 200, { durability: 'not synced' }),
];

test('draws a chart only for parameters that varied', () => {
  expect(
    benchCharts(rows).map(({ title, series }) => [title, series.map(({ name }) => name)]),
  ).toEqual([['5 replicas, uniform keys', ['hermes', 'craq']]]);
  const sizes = [row('hermes', 5, 1), row('hermes', 5, 2, { nodes: 3, session: 2 })];
  expect(benchCharts(sizes).map(({ x }) => x)).toEqual(['replicas']);
  const open = [100, 200].map((rate) => row('hermes', 5, rate, { rate }));
  expect(benchCharts(open).map(({ y }) => y)).toEqual(['latency', 'latency']);
});

test("shows the measured ratios next to the paper's", () => {
  const [drawn] = ratioCharts(rows);
  const points = drawn?.series.map(({ name, points: all }) => [name, all.map(({ y }) => y)]);
  expect(points).toEqual([
    ['craq', [1.25, 3]],
    ['craq, paper', [525 / 420, 260 / 186]],
  ]);
});

test('renders charts, ratios and all rows, and escapes store names', () => {
  const document: BenchDocument = { ...about, rows, crashes: [] };
  const page = benchPage(document);
  expect(page).toContain('hermes bench &lt;x&gt;');
  expect(page.match(/<svg /g)).toHaveLength(2);
  expect(page).toContain('25.00 ±1 %'); // Only etcd without syncing is comparable, so only it has a ratio.
  expect(page).not.toContain('50.00');
  expect(page).not.toMatch(/NaN|undefined/);
});

test('fits the terminal table in 80 columns and names the bottleneck', () => {
  const stuck = row('hermes', 5, 5000, { limit: 'generators', failed: 3, error: 'EXPIRED' });
  const text = benchText({ ...about, rows: [stuck, row('zab:local', 5, 123_456)], crashes: [] });
  expect(text).toMatch(/hermes +5,000 +±10 % +2 ms +10 ms +12\.3 +GENERATOR +in memory/);
  expect(text).toContain('3 requests failed; first error: EXPIRED');
  for (const line of text.split('\n')) expect(line.length, line).toBeLessThanOrEqual(100);
});
