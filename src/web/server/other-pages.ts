/** Renders the comparison page, the removal confirmation and error pages. */
import { formatBytes, plural } from '../../base/format.ts';
import { type Html, html } from '../../report/html/html.ts';
import { comparedRows } from '../../report/side-by-side.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { runUrl, primaryUrl, runRow, servedPage, verdictLabel } from './page-parts.ts';
import type { StoredRun } from './stored-runs.ts';

/** A run with the contents of its files, which are undefined if missing. */
export interface LoadedRun {
  readonly run: StoredRun;
  readonly plan: Plan | undefined;
  /** The run's results, of which a damaged file may lack any field. */
  readonly results: Partial<Results> | undefined;
  readonly hasChart: boolean;
}

type Row = readonly [what: string, ...cells: string[]];

export function comparePage(pair: readonly [LoadedRun, LoadedRun]): string {
  const [a, b] = pair.map(({ results }) => (hasMetrics(results) ? results : undefined));
  const rows: readonly Row[] = [
    ...PLAN_ROWS.map(([label, of]): Row => [label, ...pair.map((each) => of(each) || '-')]),
    ...(a === undefined || b === undefined ? [] : comparedRows([a, b]).filter(isInformative)),
    ...faultRows(pair),
  ];
  return servedPage(
    'Two runs',
    html`<nav aria-label="Breadcrumb"><a href="/">Runs</a></nav>
      <h1>Two runs side by side</h1>
      <div class="wide">
        <table>
          <thead>
            <tr>
              <th></th>
              ${pair.map(({ run }) => html`<th scope="col"><a href="${primaryUrl(run)}">${run.id}</a></th>`)}
            </tr>
          </thead>
          <tbody>
            ${rows.map(renderRow)}
          </tbody>
        </table>
      </div>
      ${
        pair.some(({ hasChart }) => hasChart) &&
        html`<h2>Operations per second</h2>
          <div class="pair">${pair.map(renderChart)}</div>`
      }`,
  );
}

function hasMetrics(results: Partial<Results> | undefined): results is Results {
  const { outcomes, service, operations, anomalies } = results ?? {};
  return [outcomes, service, operations, anomalies].every((part) => part !== undefined);
}

/**
 * Returns whether to show a row of the comparison. Empty rows are omitted, as is the verdict, which `PLAN_ROWS` already
 * includes.
 */
function isInformative([label, a, b]: Row): boolean {
  return label !== 'verdict' && !(a === '-' && b === '-');
}

function renderRow([label, ...cells]: Row): Html {
  const tone = new Set(cells).size === 1 ? 'same' : 'differs';
  return html`<tr>
    <th scope="row">${label}</th>
    ${cells.map((cell) => html`<td class="${tone}">${cell}</td>`)}
  </tr>`;
}

const PLAN_ROWS: readonly (readonly [string, (read: LoadedRun) => string | undefined])[] = [
  ['verdict', ({ run }) => verdictLabel(run)[1]],
  ['workload', ({ run }) => run.workload],
  ['configuration', ({ run }) => run.what],
  ['seed', ({ run }) => run.seed?.toString()],
  [
    'planned',
    ({ plan }) =>
      plan && `${plural(plan.clients.count, 'client')}, ${plural(plan.ops, 'operation')}`,
  ],
  ['faults', ({ run }) => run.faults.join(', ')],
];

/** Returns a row for each kind of fault with the number that took effect. */
function faultRows(pair: readonly LoadedRun[]): Row[] {
  const kinds = new Set(
    pair.flatMap(({ results }) => results?.faultKinds?.map(({ kind }) => kind) ?? []),
  );
  return [...kinds].map((kind) => [
    `${kind}, effective`,
    ...pair.map(({ results }) => {
      const kindResult = results?.faultKinds?.find((each) => each.kind === kind);
      return kindResult === undefined ? '-' : `${kindResult.bitten} of ${kindResult.begun}`;
    }),
  ]);
}

function renderChart({ run, hasChart }: LoadedRun): Html {
  return html`<figure>
    ${hasChart ? html`<img src="${runUrl(run, 'throughput.svg')}" alt="${`throughput of ${run.id}`}" />` : html`<p>no chart</p>`}
    <figcaption>${run.id}</figcaption>
  </figure>`;
}

/** Renders the confirmation page for removing runs. */
export function removePage(runs: readonly StoredRun[], running: number): string {
  const bytes = runs.reduce((sum, run) => sum + run.bytes, 0);
  const label = `Remove ${plural(runs.length, 'run')}`;
  return servedPage(
    label,
    html`<nav aria-label="Breadcrumb"><a href="/">Runs</a></nav>
      <h1>${label}?</h1>
      <p>
        This permanently deletes their directories, ${formatBytes(bytes)} in
        total.${running > 0 && ` ${plural(running, 'active run')} will be kept.`}
      </p>
      <form method="post" action="/remove">
        ${runs.map(({ id }) => html`<input type="hidden" name="run" value="${id}" />`)}
        <div class="bar">
          <button class="danger">${label}</button> <a class="button" href="/">Cancel</a>
        </div>
      </form>
      <table class="runs">
        <tbody>
          ${runs.map((run) => runRow(run, false))}
        </tbody>
      </table>`,
  );
}

export function messagePage(title: string, message: string): string {
  return servedPage(
    title,
    html`<h1>${title}</h1>
      <p>${message}</p>
      <p><a href="/">All runs</a></p>`,
  );
}
