import { expect, test } from 'vitest';
import type { BenchDocument } from '../../bench/document.ts';
import { summarize, type WanRow } from '../../bench/wan/latencies.ts';
import type { WanResults } from '../../bench/wan/wan-figures.ts';
import { benchText } from './bench-text.ts';
import { wanPage } from './wan-page.ts';

const names = ['<b>east', 'west'];

function row(percent: number, westMs: number, ok: boolean): WanRow {
  const samples = [
    { region: '<b>east', operation: 'read', ms: 0.2, ok: true },
    { region: 'west', operation: 'read', ms: westMs, ok },
  ] as const;
  const latencies = summarize(samples, names);
  return { store: 'raft', nodes: 2, leader: '<b>east', varies: 'conflicts', percent, latencies };
}

const wan: WanResults = {
  runtime: 'sim',
  clientsPerRegion: 1,
  requests: 1,
  writes: 0,
  rmws: 0,
  regions: {
    names,
    roundTripMs: [
      [0, 80],
      [80, 0],
    ],
  },
  rows: [row(0, 80, true), row(100, 3000, false)],
  claims: [
    {
      claim: 'It is fast.',
      source: 'A paper',
      ratio: 2,
      holds: false,
      measured: 'It is slow.',
      note: 'None.',
    },
  ],
};
const document: BenchDocument = {
  hermesBench: 1,
  command: 'hermes bench',
  at: '',
  machine: '',
  loadBefore: 99,
  equalCpu: false,
  rows: [],
  crashes: [],
  wan,
};

test('the terminal shows the measured operations, failures and claims', () => {
  const text = benchText(document);
  expect(text).toMatch(/Reads without conflicts\n +<b>east +west\n +raft +0\.2\/0\.2 +80\/80\n/);
  expect(text).toMatch(/raft +40\/80 +\*1500\/3000\n/);
  expect(text).toContain('* Some requests failed');
  expect(text).toMatch(/differs +It is slow/);
  expect(text).not.toMatch(/Writes|busy/);
});

test('the page escapes region names, and marks a chart that is cut off', () => {
  const text = wanPage(document, wan);
  expect(text).not.toContain('<b>east');
  expect(text).toMatch(/<text[^>]*>&(lt|#60);b&(gt|#62);east<\/text>/);
  expect(text).toMatch(/>≥ \d+</);
  expect(text).toContain('It is slow.');
});
