import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { compare } from '../../bench/compare.ts';
import { measureOutage } from '../../bench/crash.ts';
import { type BenchDocument, readDocument } from '../../bench/document.ts';
import { MEASURED_EXPLANATIONS } from '../../bench/figures/explanations.ts';
import { DEFAULT_MIX } from '../../bench/mix.ts';
import { computeSpread, type Row } from '../../bench/row.ts';
import type { SimulatedRow } from '../../bench/simulated/results.ts';
import { html } from '../html/html.ts';
import { benchPage } from './bench-page.ts';
import { ABOUT, row } from './bench-page.case.ts';
import { benchText } from './bench-text.ts';

function simulatedRow(store: SimulatedRow['store'], perSecond: number): SimulatedRow {
  const load = { nodes: 5, writes: 20, chosen: 'uniform', inFlight: 1 } as const;
  const latency = { all: { p50Us: 1, p99Us: 2 } };
  return { figure: '5a', store, ...load, perSecond, latency, busiestMessages: 1 };
}

function createDocument(
  rows: readonly Row[],
  crashes: BenchDocument['crashes'] = [],
): BenchDocument {
  const simulatedRows = [simulatedRow('hermes', 140), simulatedRow('craq', 100)];
  return {
    ...ABOUT,
    rows,
    crashes,
    simulated: { costs: ['7 µs per message'], rows: simulatedRows },
  };
}

function getSection(document: BenchDocument, name: string): string {
  const page = benchPage(document);
  expect(page).not.toMatch(/NaN|undefined|Infinity/);
  return page.split(`id="figure-${name}"`)[1]!.split('</section>')[0]!;
}

const listCharts = (section: string): string[] => section.match(/(?<=<title>)[^<]+/g) ?? [];

function measureLead(hermes: readonly number[]): BenchDocument {
  return createDocument([
    row('hermes', 20, 0, { figures: ['5a'], perSecond: computeSpread(hermes) }),
    row('craq', 20, 0, { figures: ['5a'], perSecond: computeSpread([100, 100]) }),
  ]);
}

test('labels the charts, and explains a figure only if it does not agree', () => {
  const explanation = html`${MEASURED_EXPLANATIONS['5a']}`.text;
  const agreeing = getSection(measureLead([138, 142]), '5a');
  expect(listCharts(agreeing)).toEqual([
    'Published',
    'Simulated',
    'Measured',
    'Simulated: messages at the busiest node',
  ]);
  expect(agreeing).toContain('Simulated: agrees with the paper.');
  expect(agreeing).toContain('Measured: agrees with the paper.');
  expect(agreeing).not.toContain(explanation);
  const disagreeing = getSection(measureLead([50, 52]), '5a');
  expect(disagreeing).toContain('Measured: disagrees with the paper.');
  expect(disagreeing).toContain(explanation);
  expect(benchPage(measureLead([50, 52]))).toContain('7 µs per message');
});

test('says why a noisy figure is omitted, in the page and in the text', () => {
  const document = measureLead([90, 200]);
  const section = getSection(document, '5a');
  expect(listCharts(section)).not.toContain('Measured');
  expect(section).toContain('(0.90–2.0)');
  for (const text of [section, benchText(document)])
    expect(text).toContain('Measured: inconclusive. Of 1 ratio, 1 did not exceed the noise');
  expect(getSection(document, '8')).toContain('No ratio of this figure was measured.');
});

test('compares the latency of reads and writes separately', () => {
  const latency = (ms: number) => ({
    count: 1,
    p50Ms: computeSpread([ms, ms]),
    p99Ms: computeSpread([2 * ms, 2 * ms]),
  });
  const rows = Object.entries({ hermes: 2.5, craq: 15 }).map(([store, ms]) =>
    row(store, 5, 100, {
      figures: ['6b'],
      rate: 100,
      byKind: { read: latency(0.2), write: latency(ms) },
    }),
  );
  const section = getSection(createDocument(rows), '6b');
  // The paper's ratios of the write latencies are 6.1 for the median and 4.3 for the tail.
  expect(section).toMatch(/craq write p50 ÷ hermes write p50.*?✔ 6\.0.*?write p99.*?~ 6\.0/s);
});

test('compares value sizes, and the outage with the failure timeout', () => {
  const rows = Object.entries({ 32: 3000, 1024: 1000 }).map(([bytes, rate]) =>
    row('hermes', 100, rate, {
      figures: ['8'],
      mix: { ...DEFAULT_MIX, valueBytes: Number(bytes) },
    }),
  );
  const steps = Array.from({ length: 300 }, (_, i) => (i >= 100 && i < 150 ? 0 : 10));
  const crash = (outages: number[]) => ({
    ...measureOutage(steps, { killedMs: 1000, revivedMs: 2000 }),
    store: 'hermes',
    durability: 'in memory' as const,
    nodes: 5,
    victim: 'leader' as const,
    outageMs: computeSpread(outages),
  });
  expect(getSection(createDocument(rows), '8')).toContain('Measured: agrees');
  const section = getSection(createDocument([], [crash([480, 500, 520])]), '9');
  expect(section).toContain('Measured: agrees');
  expect(listCharts(section)).toEqual(['Published', 'Measured']);
  expect(getSection(createDocument([], [crash([10, 500, 900])]), '9')).toContain(
    'Measured: inconclusive',
  );
});

test('renders and compares a result that has no latencies by kind of request', async () => {
  const old = await readDocument(
    fileURLToPath(new URL('../../../docs/bench/others.json', import.meta.url)),
  );
  const document = { ...old, rows: old.rows.map(({ byKind: _, ...rest }) => rest) };
  for (const text of [benchPage(document), benchText(document)])
    expect(text).not.toMatch(/NaN|undefined|p50\/p99/);
  expect(compare(document, old).valid).toBe(true);
});

test.each<[string, Partial<Row>]>([
  ['raft', {}],
  ['zab:local', { durability: 'synced to disk' }],
])('charts %s %j without comparing it with the paper', (store, more) => {
  const rows = [5, 20].flatMap((writes) => [
    row('hermes', writes, 340, { figures: ['5a'] }),
    row(store, writes, 100, { figures: ['5a'], ...more }),
  ]);
  expect(getSection(createDocument(rows), '5a')).not.toContain('Measured');
  expect(listCharts(benchPage(createDocument(rows)))).toContain('5 replicas, uniform keys');
});
