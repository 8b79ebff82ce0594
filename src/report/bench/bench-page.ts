/** The results of a benchmark as one page that needs no other file: charts, ratios, every figure. Pure. */
import { availableParallelism } from 'node:os';
import { count, duration } from '../../base/figures.ts';
import type { BenchDocument } from '../../bench/document.ts';
import type { Row } from '../../bench/row.ts';
import { CHART_STYLE, type Chart, chart } from '../charts/line-chart.ts';
import { type Html, html, trusted } from '../html/html.ts';
import { page } from '../html/page.ts';
import { table } from '../html/tables.ts';
import { benchCharts, crashCharts, labels, ratioCharts } from './bench-charts.ts';
import { LOAD, answerCells, cpuCells, limitText, loadCells } from './cells.ts';
import { ratioTables } from './ratio-table.ts';

const STYLE = [
  CHART_STYLE,
  '.wide td{white-space:nowrap}',
  '.charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(420px,100%),1fr));gap:8px 24px}',
  '.charts figure{margin:8px 0}.charts figure svg{min-width:0}.charts .head{font-size:14px}',
].join('\n');

/** The text of an HTML file. */
export function benchPage(document: BenchDocument): string {
  const { rows, crashes, missing = [] } = document;
  const body = html`<h1>How much stores answer, and how soon</h1>
    ${aboutOf(document)} ${missing.map((text) => html`<p class="doubt">Not measured: ${text}</p>`)}
    ${figures('Throughput and latency', benchCharts(rows))}
    ${figures('Hermes and its rivals, here and in the paper', ratioCharts(rows), PAPER)}
    ${figures('The loss of a replica', crashCharts(crashes), OUTAGE)} ${crashTable(document)}
    ${ratioTables(rows)} ${rowTable(rows)}`;
  return page('hermes bench', body, { style: STYLE, script: '' });
}

const PAPER =
  'Dashed: what the paper measured on five servers of 20 cores with RDMA (Katsarakis et al., ASPLOS 2020, figures 5 and 7).';
const OUTAGE = 'Answers of all replicas together.';

function aboutOf({ command, at, machine, loadBefore, equalCpu, rows }: BenchDocument): Html {
  const { cores = null, clients = 0, mix } = rows[0] ?? {};
  const busy = availableParallelism() / 2;
  const shares =
    equalCpu === true
      ? `${cores} cores for each replica`
      : equalCpu === false
        ? 'not limited'
        : `not equal: ${equalCpu}`;
  return html`<dl>
    <dt>command</dt>
    <dd><code>${command}</code></dd>
    <dt>machine</dt>
    <dd>
      ${machine}; load before it began:
      ${loadBefore}${loadBefore > busy && html` <span class="doubt">(busy: do not trust small differences)</span>`}
    </dd>
    <dt>CPU</dt>
    <dd>${shares}</dd>
    ${
      mix &&
      html`<dt>clients</dt>
        <dd>
          ${clients}, on ${count(mix.keys)} keys with values of ${count(mix.valueBytes)} bytes
        </dd>`
    }
    <dt>when</dt>
    <dd>${at.slice(0, 16).replace('T', ' ')} UTC</dd>
  </dl>`;
}

function figures(title: string, charts: readonly Chart[], remark = ''): Html | undefined {
  if (charts.length === 0) return undefined;
  return html`<section>
    <h2>${title}</h2>
    ${remark !== '' && html`<p class="soft">${remark}</p>`}
    <div class="charts">
      ${charts.map((each) => html`<figure>${trusted(chart({ width: 520, ...each }))}</figure>`)}
    </div>
  </section>`;
}

function crashTable({ crashes }: BenchDocument): Html | undefined {
  if (crashes.length === 0) return undefined;
  const columns = ['', 'killed', 'no answers for', 'a second before', 'without it'];
  const label = labels(crashes);
  const rows = crashes.map((crash) => [
    label(crash),
    `a ${crash.victim}`,
    duration(crash.outageMs.median),
    count(crash.before),
    count(crash.after),
  ]);
  return table(
    columns.map((name, i) => ({ name, figures: i > 1 })),
    rows,
  );
}

function rowTable(rows: readonly Row[]): Html | undefined {
  if (rows.length === 0) return undefined;
  const columns = [
    { name: 'store' },
    ...LOAD,
    ...['due/s', 'answers/s', '±', 'median', '99 %', '99.9 %', 'CPU µs', 'busiest'].map((name) => ({
      name,
      figures: true,
    })),
    ...['limit', 'writes are', 'reads are'].map((name) => ({ name })),
  ];
  const lines = rows.map((row) => [
    row.store,
    ...loadCells(row),
    row.rate === null ? '' : typeof row.rate === 'number' ? count(row.rate) : row.rate,
    ...answerCells(row),
    duration(row.latencyMs['99.9'] ?? 0),
    ...cpuCells(row),
    limitText(row),
    row.durability,
    row.reads,
  ]);
  return html`<section>
    <h2>All figures</h2>
    ${table(columns, lines)}
    <p class="soft">
      CPU: of all replicas for an answer, and of the one that used most. Limit: what kept the store
      from more.
    </p>
  </section>`;
}
