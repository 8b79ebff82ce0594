/** Formats a side-by-side comparison of two builds that ran the same test plan. */
import { count, duration } from '../base/format.ts';
import type { Results } from '../runner/run/results/results.ts';
import { aligned } from './text.ts';
import { verdictSign } from './verdict-sign.ts';

type Row = readonly [what: string, of: (results: Results) => string | undefined];

const ROWS: readonly Row[] = [
  ['version', ({ build }) => build?.version],
  ['sha256', ({ build }) => build?.sha256.slice(0, 12)],
  ['verdict', ({ valid }) => verdictSign(valid).word],
  [
    'anomalies',
    ({ anomalies }) => [...new Set(anomalies.map(({ type }) => type))].join(', ') || '-',
  ],
  ...(['ok', 'mismatch', 'fail', 'info'] as const).map((outcome): Row => [
    outcome,
    ({ outcomes }) => count(outcomes[outcome]),
  ]),
  ['longest outage', ({ service }) => duration(service.longestGapMs)],
];

/** Returns a row per metric, with its label and a cell for each run. */
export function comparedRows(runs: readonly [Results, Results]): [string, string, string][] {
  const functions = [...new Set(runs.flatMap(({ operations }) => Object.keys(operations)))];
  const latencies = functions.map((f): Row => [
    `${f}, median`,
    ({ operations }) => {
      const ms = operations[f]?.p50Ms;
      return typeof ms === 'number' ? duration(ms) : undefined;
    },
  ]);
  const [a, b] = runs;
  return [...ROWS, ...latencies].map(([label, metric]) => [
    label,
    metric(a) ?? '-',
    metric(b) ?? '-',
  ]);
}

export function sideBySide(runs: readonly [Results, Results]): string {
  const header = ['', ...runs.map(({ build }) => build?.path ?? '')];
  return aligned([header, ...comparedRows(runs)]).join('\n');
}
