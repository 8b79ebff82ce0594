/** Lays out the charts of a benchmark's page. */
import { CHART_STYLE, type Chart, chart } from '../charts/line-chart.ts';
import { type Html, html, trusted } from '../html/html.ts';

export const BENCH_STYLE = [
  CHART_STYLE,
  '.wide td{white-space:nowrap}',
  '.charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(420px,100%),1fr));gap:8px 24px}',
  // A figure whose measurement was omitted has one chart, which must not grow to the full width.
  '[id^=figure-] .charts{grid-template-columns:repeat(auto-fill,minmax(min(420px,100%),1fr))}',
  '.charts figure{margin:8px 0}.charts figure svg{min-width:0}.charts .head{font-size:14px}',
].join('\n');

export function chartGrid(charts: readonly Chart[]): Html {
  return html`<div class="charts">
    ${charts.map((each) => html`<figure>${trusted(chart({ width: 520, ...each }))}</figure>`)}
  </div>`;
}
