/** Renders the results of a benchmark as a self-contained HTML page with charts, ratios and all measurements. */
import { availableParallelism } from 'node:os';
import { count, duration } from '../../base/format.ts';
import type { BenchDocument } from '../../bench/document.ts';
import type { Row } from '../../bench/row.ts';
import { CHART_STYLE, type Chart, chart } from '../charts/line-chart.ts';
import { type Html, html, trusted } from '../html/html.ts';
import { page } from '../html/page.ts';
import { table } from '../html/tables.ts';
import { benchCharts, crashCharts, storeLabeler, ratioCharts } from './bench-charts.ts';
import {
  LOAD_COLUMNS,
  performanceCells,
  cpuCells,
  limitText,
  loadCells,
  UNORDERED_REMARK,
} from './cells.ts';
import { ratioTables } from './ratio-table.ts';

export const BENCH_STYLE = [
  CHART_STYLE,
  '.wide td{white-space:nowrap}',
  '.charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(420px,100%),1fr));gap:8px 24px}',
  '.charts figure{margin:8px 0}.charts figure svg{min-width:0}.charts .head{font-size:14px}',
].join('\n');

/** Returns the HTML page of a benchmark's results. */
export function benchPage(document: BenchDocument): string {
  const { rows, crashes, missing = [] } = document;
  const body = html`<h1>Throughput and latency benchmark</h1>
    ${renderConditions(document)}
    ${missing.map((text) => html`<p class="doubt">Not measured: ${text}</p>`)}
    ${chartSection('Throughput and latency', benchCharts(rows))}
    ${chartSection('Hermes relative to other protocols, measured and published', ratioCharts(rows), PAPER_NOTE)}
    ${chartSection('Replica failure', crashCharts(crashes), OUTAGE_NOTE)} ${crashTable(document)}
    ${ratioTables(rows)} ${rowTable(rows)}`;
  return page('hermes bench', body, { style: BENCH_STYLE, script: '' });
}

const PAPER_NOTE =
  'Dashed lines are the published results on five 20-core servers with RDMA (Katsarakis et al., ASPLOS 2020, Figures 5 and 7).';
const OUTAGE_NOTE = 'Total throughput of all replicas.';

function renderConditions({
  command,
  at,
  machine,
  loadBefore,
  equalCpu,
  rows,
}: BenchDocument): Html {
  const { cores = null, clients = 0, mix } = rows[0] ?? {};
  const busyLoad = availableParallelism() / 2;
  const shares =
    equalCpu === true
      ? `${cores} cores per replica`
      : equalCpu === false
        ? 'not limited'
        : `not equal: ${equalCpu}`;
  return html`<dl>
    <dt>command</dt>
    <dd><code>${command}</code></dd>
    <dt>machine</dt>
    <dd>
      ${machine}; load average at the start:
      ${loadBefore}${loadBefore > busyLoad && html` <span class="doubt">(the machine was busy, so small differences are unreliable)</span>`}
    </dd>
    <dt>CPU</dt>
    <dd>${shares}</dd>
    ${
      mix &&
      html`<dt>clients</dt>
        <dd>
          ${clients}, on ${count(mix.keys)} keys with values of ${count(mix.valueBytes)} bytes
          ${rows.some((row) => row.unordered) && html`<p>${UNORDERED_REMARK}</p>`}
        </dd>`
    }
    <dt>when</dt>
    <dd>${at.slice(0, 16).replace('T', ' ')} UTC</dd>
  </dl>`;
}

function chartSection(title: string, charts: readonly Chart[], remark = ''): Html | undefined {
  if (charts.length === 0) return undefined;
  return html`<section>
    <h2>${title}</h2>
    ${remark !== '' && html`<p class="soft">${remark}</p>`} ${chartGrid(charts)}
  </section>`;
}

export function chartGrid(charts: readonly Chart[]): Html {
  return html`<div class="charts">
    ${charts.map((each) => html`<figure>${trusted(chart({ width: 520, ...each }))}</figure>`)}
  </div>`;
}

function crashTable({ crashes }: BenchDocument): Html | undefined {
  if (crashes.length === 0) return undefined;
  const columns = ['', 'killed', 'outage', 'ops/s before', 'ops/s while down'];
  const label = storeLabeler(crashes);
  const rows = crashes.map((crash) => [
    label(crash),
    `a ${crash.victim}`,
    duration(crash.outageMs.median),
    count(crash.before),
    count(crash.after),
  ]);
  return table(
    columns.map((name, i) => ({ name, numeric: i > 1 })),
    rows,
  );
}

function rowTable(rows: readonly Row[]): Html | undefined {
  if (rows.length === 0) return undefined;
  const columns = [
    { name: 'store' },
    ...LOAD_COLUMNS,
    ...['target/s', 'ops/s', '±', 'p50', 'p99', 'p99.9', 'CPU µs', 'busiest'].map((name) => ({
      name,
      numeric: true,
    })),
    ...['limit', 'durability', 'read guarantee'].map((name) => ({ name })),
  ];
  const lines = rows.map((row) => [
    row.store,
    ...loadCells(row),
    row.rate === null ? '' : typeof row.rate === 'number' ? count(row.rate) : row.rate,
    ...performanceCells(row),
    duration(row.latencyMs['99.9'] ?? 0),
    ...cpuCells(row),
    limitText(row),
    row.durability,
    row.reads,
  ]);
  return html`<section>
    <h2>All measurements</h2>
    ${table(columns, lines)}
    <p class="soft">
      CPU time is per operation, for all replicas and for the busiest one. The limit is the
      bottleneck.
    </p>
  </section>`;
}
