/** Renders the results of a benchmark as a self-contained HTML page with charts, ratios and all measurements. */
import { availableParallelism } from 'node:os';
import { count, duration } from '../../base/format.ts';
import type { BenchDocument } from '../../bench/document.ts';
import { isPaperStore } from '../../bench/figures/points.ts';
import type { Row } from '../../bench/row.ts';
import type { Chart } from '../charts/line-chart.ts';
import { type Html, html } from '../html/html.ts';
import { page } from '../html/page.ts';
import { table } from '../html/tables.ts';
import { benchCharts, crashCharts, storeLabeler } from './bench-charts.ts';
import {
  LOAD_COLUMNS,
  performanceCells,
  cpuCells,
  kindCells,
  kindHeading,
  limitText,
  listKinds,
  loadCells,
  UNORDERED_REMARK,
} from './cells.ts';
import { BENCH_STYLE, chartGrid } from './chart-grid.ts';
import { paperSections } from './paper-sections.ts';
import { ratioTables } from './ratio-table.ts';

/** Returns the HTML page of a benchmark's results. */
export function benchPage(document: BenchDocument): string {
  const { rows, crashes, missing = [] } = document;
  const isPaper = document.simulated !== undefined;
  const isInFigure = ({ figures = [] }: Row): boolean => figures.length > 0;
  // The paper's figures cannot show other stores, so those need the ordinary charts.
  const showsAllStores = isPaper && rows.filter(isInFigure).every(isPaperStore);
  const otherRows = showsAllStores ? rows.filter((row) => !isInFigure(row)) : rows;
  const tables = html`${crashTable(document)} ${ratioTables(rows)} ${rowTable(rows)}`;
  const body = html`<h1>
      ${isPaper ? 'The figures of the Hermes paper' : 'Throughput and latency benchmark'}
    </h1>
    ${renderConditions(document)}
    ${missing.map((text) => html`<p class="doubt">Not measured: ${text}</p>`)}
    ${isPaper && paperSections(document)}
    ${chartSection('Throughput and latency', benchCharts(otherRows))}
    ${
      isPaper
        ? html`<details>
            <summary>Raw measurements, including those that were omitted</summary>
            ${tables}
          </details>`
        : [chartSection('Replica failure', crashCharts(crashes), OUTAGE_NOTE), tables]
    }`;
  return page('hermes bench', body, { style: BENCH_STYLE, script: '' });
}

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
  const kinds = listKinds(rows);
  const latencies = ['p50', 'p99', 'p99.9', ...kinds.map(kindHeading)];
  const columns = [
    { name: 'store' },
    ...LOAD_COLUMNS,
    ...['target/s', 'ops/s', '±', ...latencies, 'CPU µs', 'busiest'].map((name) => ({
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
    ...kindCells(row, kinds),
    ...cpuCells(row),
    limitText(row),
    row.durability,
    row.reads,
  ]);
  return html`<section>
    <h2>All measurements</h2>
    ${table(columns, lines)}
    <p class="soft">
      The latencies by kind of request are in ms. CPU time is per operation, for all replicas and
      for the busiest one. The limit is the bottleneck.
    </p>
  </section>`;
}
