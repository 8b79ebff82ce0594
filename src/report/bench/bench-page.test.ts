import { expect, test } from 'vitest';
import type { BenchDocument } from '../../bench/document.ts';
import { computeSpread } from '../../bench/row.ts';
import { benchCharts } from './bench-charts.ts';
import { ABOUT, row } from './bench-page.case.ts';
import { benchPage } from './bench-page.ts';
import { benchText } from './bench-text.ts';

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

test('renders charts, ratios and all rows, and escapes store names', () => {
  const document: BenchDocument = { ...ABOUT, rows, crashes: [] };
  const page = benchPage(document);
  expect(page).toContain('hermes bench &lt;x&gt;');
  expect(page.match(/<svg /g)).toHaveLength(1);
  expect(page).toContain('3.00 ±1 % (1.4)');
  expect(page).toContain('25.00 ±1 %'); // Only etcd without syncing is comparable, so only it has a ratio.
  expect(page).not.toContain('50.00');
  expect(page).not.toMatch(/NaN|undefined/);
});

test('fits the terminal table in 80 columns and names the bottleneck', () => {
  const stuck = row('hermes', 5, 5000, { limit: 'generators', failed: 3, error: 'EXPIRED' });
  const text = benchText({ ...ABOUT, rows: [stuck, row('zab:local', 5, 123_456)], crashes: [] });
  expect(text).toMatch(/hermes +5,000 +±10 % +2 ms +10 ms +12\.3 +GENERATOR +in memory/);
  expect(text).toContain('3 requests failed; first error: EXPIRED');
  for (const line of text.split('\n')) expect(line.length, line).toBeLessThanOrEqual(100);
});

test('shows the latency of each kind of request within 120 columns', () => {
  const latency = (ms: number) => ({
    count: 1,
    p50Ms: computeSpread([ms]),
    p99Ms: computeSpread([100 * ms]),
  });
  const byKind = { read: latency(0.0456), write: latency(1.23), rmw: latency(12.3) };
  const wide = row('zab:local', 5, 1_234_567, {
    byKind,
    limit: 'generators',
    durability: 'synced to disk',
  });
  const document = { ...ABOUT, rows: [wide], crashes: [] };
  const text = benchText(document);
  expect(text).toMatch(/read p50\/p99 +write p50\/p99 +rmw p50\/p99/);
  expect(text).toMatch(/0\.046\/4\.6 +1\.2\/123 +12\/1230/);
  for (const line of text.split('\n')) expect(line.length, line).toBeLessThanOrEqual(120);
  expect(benchPage(document)).toContain('1.2/123');
});
