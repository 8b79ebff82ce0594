/** Renders the comparison page, the removal confirmation and error pages. */
import { plural } from '../../base/figures.ts';
import { size } from '../../report/kept-text.ts';
import { type Html, html } from '../../report/html/html.ts';
import { comparedRows } from '../../report/side-by-side.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import type { Results } from '../../harness/runner/results.ts';
import { addressOf, firstAddress, runRow, servedPage, verdictOf } from './page-parts.ts';
import type { StoredRun } from './stored-runs.ts';

/** A run with the contents of its files, which are undefined if missing. */
export interface ReadRun {
  readonly run: StoredRun;
  readonly plan: Plan | undefined;
  /** The results. Runs from older versions may lack some fields. */
  readonly results: Partial<Results> | undefined;
  readonly drawn: boolean;
}

type Row = readonly [what: string, ...cells: string[]];

export function comparePage(pair: readonly [ReadRun, ReadRun]): string {
  const [a, b] = pair.map(({ results }) => (hasFigures(results) ? results : undefined));
  const rows: readonly Row[] = [
    ...PLANNED.map(([what, of]): Row => [what, ...pair.map((each) => of(each) || '-')]),
    ...(a === undefined || b === undefined ? [] : comparedRows([a, b]).filter(isTelling)),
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
              ${pair.map(({ run }) => html`<th scope="col"><a href="${firstAddress(run)}">${run.id}</a></th>`)}
            </tr>
          </thead>
          <tbody>
            ${rows.map(rowOf)}
          </tbody>
        </table>
      </div>
      ${
        pair.some(({ drawn }) => drawn) &&
        html`<h2>Operations per second</h2>
          <div class="pair">${pair.map(figureOf)}</div>`
      }`,
  );
}

function hasFigures(results: Partial<Results> | undefined): results is Results {
  const { outcomes, service, operations, anomalies } = results ?? {};
  return [outcomes, service, operations, anomalies].every((part) => part !== undefined);
}

/** Excludes empty rows and the verdict, which `PLAN_ROWS` already includes. */
function isTelling([what, a, b]: Row): boolean {
  return what !== 'verdict' && !(a === '-' && b === '-');
}

function rowOf([what, ...cells]: Row): Html {
  const tone = new Set(cells).size === 1 ? 'same' : 'differs';
  return html`<tr>
    <th scope="row">${what}</th>
    ${cells.map((cell) => html`<td class="${tone}">${cell}</td>`)}
  </tr>`;
}

const PLANNED: readonly (readonly [string, (read: ReadRun) => string | undefined])[] = [
  ['verdict', ({ run }) => verdictOf(run)[1]],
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
function faultRows(pair: readonly ReadRun[]): Row[] {
  const kinds = new Set(
    pair.flatMap(({ results }) => results?.faultKinds?.map(({ kind }) => kind) ?? []),
  );
  return [...kinds].map((kind) => [
    `${kind}, effective`,
    ...pair.map(({ results }) => {
      const found = results?.faultKinds?.find((each) => each.kind === kind);
      return found === undefined ? '-' : `${found.bitten} of ${found.begun}`;
    }),
  ]);
}

function figureOf({ run, drawn }: ReadRun): Html {
  return html`<figure>
    ${drawn ? html`<img src="${addressOf(run, 'throughput.svg')}" alt="${`throughput of ${run.id}`}" />` : html`<p>no chart</p>`}
    <figcaption>${run.id}</figcaption>
  </figure>`;
}

/** Renders the confirmation page for removing runs. */
export function removePage(runs: readonly StoredRun[], running: number): string {
  const bytes = runs.reduce((sum, run) => sum + run.bytes, 0);
  const what = `Remove ${plural(runs.length, 'run')}`;
  return servedPage(
    what,
    html`<nav aria-label="Breadcrumb"><a href="/">Runs</a></nav>
      <h1>${what}?</h1>
      <p>
        This permanently deletes their directories, ${size(bytes)} in
        total.${running > 0 && ` ${plural(running, 'active run')} will be kept.`}
      </p>
      <form method="post" action="/remove">
        ${runs.map(({ id }) => html`<input type="hidden" name="run" value="${id}" />`)}
        <div class="bar">
          <button class="danger">${what}</button> <a class="button" href="/">Cancel</a>
        </div>
      </form>
      <table class="runs">
        <tbody>
          ${runs.map((run) => runRow(run, false))}
        </tbody>
      </table>`,
  );
}

export function sentencePage(title: string, sentence: string): string {
  return servedPage(
    title,
    html`<h1>${title}</h1>
      <p>${sentence}</p>
      <p><a href="/">All runs</a></p>`,
  );
}
