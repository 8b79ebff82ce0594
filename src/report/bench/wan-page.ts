/** Renders the wide-area comparison as a self-contained HTML page, with each table beside its charts. */
import type { BenchDocument } from '../../bench/document.ts';
import { OPERATIONS } from '../../bench/wan/latencies.ts';
import type { WanResults } from '../../bench/wan/wan-figures.ts';
import { longestRoundTripMs } from '../../cluster/regions/regions.ts';
import { type Chart, seriesColor } from '../charts/line-chart.ts';
import { type Html, html } from '../html/html.ts';
import { page } from '../html/page.ts';
import { table } from '../html/tables.ts';
import { BENCH_STYLE, chartGrid } from './chart-grid.ts';
import {
  describeSetup,
  formatCell,
  listRemarks,
  listStoreNames,
  tableByPercent,
  tableByRegion,
  type WanTable,
} from './wan-tables.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

/** The charts end at about this many round trips, so that timeouts do not flatten all other results. */
const MAX_ROUND_TRIPS = 4;

const STATISTICS = [
  ['meanMs', 'mean'],
  ['p99Ms', 'p99'],
] as const;

export function wanPage(
  { command, machine, missing = [] }: BenchDocument,
  wan: WanResults,
): string {
  const { names, roundTripMs } = wan.regions;
  const render = (each: WanTable): Html | undefined => renderTable(each, wan);
  const sweep = (varies: 'conflicts' | 'locality', region: string | null = null) =>
    OPERATIONS.map((operation) => render(tableByPercent(wan, operation, varies, region)));
  const body = html`<h1>Latency across regions</h1>
    <dl>
      <dt>command</dt>
      <dd><code>${command}</code></dd>
      <dt>setup</dt>
      <dd>${describeSetup(wan)}</dd>
      ${
        !isSimulated(wan) &&
        html`<dt>machine</dt>
          <dd>${machine}</dd>`
      }
    </dl>
    ${missing.map((text) => html`<p class="doubt">Not measured: ${text}</p>`)}
    ${listRemarks(wan).map((text) => html`<p class="soft">${text}</p>`)} ${renderClaims(wan)}
    <h2>Round-trip times in ms</h2>
    ${table(
      numericColumns(names),
      names.map((name, i) => [name, ...(roundTripMs[i] ?? [])]),
    )}
    <h2>By region</h2>
    ${OPERATIONS.map((operation) => render(tableByRegion(wan, operation)))}
    <h2>By conflict rate, all regions</h2>
    <p class="soft">The conflict rate is the share of requests for one key that all clients use.</p>
    ${sweep('conflicts')}
    <h2>By locality, all regions</h2>
    <p class="soft">
      Locality is the share of a region's requests that are for its own range of keys.
    </p>
    ${sweep('locality')}
    <h2>By conflict rate and locality in each region</h2>
    ${names.map(
      (name) =>
        html`<details>
          <summary>${name}</summary>
          ${sweep('conflicts', name)}${sweep('locality', name)}
        </details>`,
    )}`;
  return page('hermes bench', body, { style: BENCH_STYLE, script: '' });
}

function renderClaims({ claims }: WanResults): Html | undefined {
  if (claims.length === 0) return undefined;
  return html`<h2>Published claims</h2>
    ${claims.map(
      ({ claim, source, holds, measured, note }) =>
        html`<h3>${claim} <span class="soft">${source}</span></h3>
          <p>
            <b class="${holds ? 'good' : 'doubt'}">${holds ? 'Confirmed.' : 'Differs.'}</b>
            ${measured}
          </p>
          <p class="soft">${note}</p>`,
    )}`;
}

function renderTable(wanTable: WanTable, wan: WanResults): Html | undefined {
  const { title, axis, columns, rows } = wanTable;
  if (rows.length === 0) return undefined;
  const stores = listStoreNames(wan);
  const charts = STATISTICS.map(([field, statistic]): Chart => {
    const series = rows.map(({ store, cells }) => {
      const shape = stores.indexOf(store);
      const points = cells.flatMap((cell, x) => (cell === undefined ? [] : { x, y: cell[field] }));
      return { name: store, color: seriesColor(shape), shape, line: 'plain', points } as const;
    });
    return {
      title: `${title}, ${statistic}`,
      x: axis,
      y: 'latency (ms)',
      maxY: MAX_ROUND_TRIPS * longestRoundTripMs(wan.regions),
      end: 'steps',
      stepLabels: columns,
      series,
    };
  });
  const cells = rows.map((row) => [row.store, ...row.cells.map(formatCell)]);
  return html`${chartGrid(charts)}
    <details>
      <summary class="soft">${title}: mean/p99 in ms</summary>
      ${table(numericColumns(columns), cells)}
    </details>`;
}

function numericColumns(names: readonly string[]): Parameters<typeof table>[0] {
  return [{ name: '' }, ...names.map((name) => ({ name, numeric: true }))];
}
