/**
 * The page of a run, or of a history by itself: verdict and evidence, everything over one time axis, tables. The same
 * recorded files give the same bytes.
 */
import { relative } from 'node:path';
import { count } from '../../base/figures.ts';
import type { Judgement } from '../../checkers/walk-anomaly.ts';
import type { PagedRun } from '../../harness/runner/fuzz-run.ts';
import { type RunSeries, type Sample, runSeries } from '../charts/run-series.ts';
import { isToScale } from '../told.ts';
import { anomaliesSection } from './anomaly-section.ts';
import { axisFigure } from './axis-figure.ts';
import { type Html, html } from './html.ts';
import { type Sign, keyOf } from './key.ts';
import type { Latencies } from './latencies.ts';
import { type Operation, type OutcomeName, operationsOf } from './operations.ts';
import { page } from './page.ts';
import type { ReportInput } from './report-input.ts';
import {
  errorsTable,
  faultsTable,
  nodesTable,
  operationsTable,
  propertiesTable,
} from './tables.ts';
import { aboutText, verdictSection, verdictWords } from './verdict-section.ts';

/** The text of an HTML file. Its size is bounded, whatever the number of operations. */
export function runPage(input: ReportInput): string {
  const { samples, verdict, results } = input;
  const whole = input.evidenceOnly !== true;
  const timed = isToScale(input.history.events);
  const history = timed ? input.history : byOrder(input.history);
  const series = runSeries(history, samples);
  const operations = operationsOf(history);
  const { faults } = series;
  const judgement = whole ? judgementOf(input) : undefined;
  return page(
    `${verdictWords(verdict)} · ${aboutText(input)}`,
    html`${verdictSection(input)}
      ${anomaliesSection(verdict.anomalies, { operations, faults, timed, judgement })}
      ${propertiesTable(verdict.properties)}
      ${whole && timed && axisSection(series, operations, input)}
      ${faultsTable(results?.faults ?? [])} ${whole && operationsTable(operations, timed)}
      ${whole && errorsTable(operations)} ${whole && timed && nodesTable(series, samples)}
      <footer>
        <p class="soft">
          Made by hermes report from
          ${results === undefined ? 'the history' : 'history.jsonl, events.jsonl, plan.json and results.json'};
          this file needs nothing else.
        </p>
      </footer>`,
  );
}

function judgementOf({ history, judgement }: ReportInput): Judgement {
  const { model, initial } = history.header;
  return {
    ...judgement,
    model: judgement?.model ?? model,
    initial: judgement?.initial ?? initial,
  };
}

/** Gives a history without times the numbers of its events as times, in ms. */
function byOrder(history: ReportInput['history']): ReportInput['history'] {
  const events = history.events.map((event) => ({ ...event, time: event.index * 1e6 }));
  return { ...history, events };
}

/** The page of a run that has just ended. */
export function pageOfRun({ plan, history, samples, results }: PagedRun): string {
  const name = (results.files['dir'] ?? '').split(/[\\/]/).at(-1) ?? '';
  const there = Object.values(results.files).map((path) =>
    relative(results.files['dir'] ?? '', path),
  );
  return runPage({
    name,
    history,
    samples,
    verdict: results,
    results,
    plan,
    again: results.again,
    links: { there: [...there, 'results.json'], here: 'report.html' },
  });
}

const BUTTONS = [
  ['+', 'closer'],
  ['-', 'farther'],
  ['ArrowLeft', '← earlier'],
  ['ArrowRight', 'later →'],
  ['0', 'whole run'],
] as const;

function axisSection(
  series: RunSeries,
  operations: readonly Operation[],
  { samples, verdict }: ReportInput,
): Html {
  const wrong = verdict.anomalies.map((anomaly) => anomaly.operations.at(-1));
  const impossible = operations.filter(({ invoke }) => wrong.includes(invoke.index));
  const { svg, latencies } = axisFigure(series, operations, samples, impossible);
  const { dots, operations: drawn } = latencies;
  return html`<section>
    <h2>The run over time</h2>
    <div class="tools">
      ${BUTTONS.map(([key, text]) => html`<button type="button" data-key="${key}">${text}</button>`)}<span
        class="soft"
        >or drag across the drawing; double-click shows all</span
      >
    </div>
    <figure>
      <div class="wide">${svg}</div>
      <p class="detail" aria-live="polite"></p>
      ${keyOf([
        ...(impossible.length > 0 ? [IMPOSSIBLE] : []),
        ...signsOf(latencies, series, samples),
      ])}
      <figcaption>
        ${count(drawn)} operations, drawn as ${count(dots)} dots: those of one outcome that fall
        into one place of 2 × 2 units share a dot.
      </figcaption>
    </figure>
  </section>`;
}

const IMPOSSIBLE: Sign = [
  '<line class="wrong" x1="4" y1="0" x2="4" y2="12"/><text class="bad" x="9" y="10">✘</text>',
  'here an answer was impossible',
];

const dot = (outcome: OutcomeName, mark: string): string =>
  `<path class="dots ${outcome}" style="opacity:1" d="M6 8${mark}M13 8${mark}M20 8${mark}"/>`;

/** The legend, with only the signs that occur in the drawing. */
function signsOf(
  { cells }: Latencies,
  { outages, views }: RunSeries,
  samples: readonly Sample[],
): Sign[] {
  const leased = samples.some(({ type, held }) => type === 'lease' && held === true);
  const signs: (Sign | false)[] = [
    ...DOTS.filter(([outcome]) => cells.has(outcome)).map(([outcome, mark, text]): Sign => [
      dot(outcome, mark),
      text,
    ]),
    outages.length > 0 && ['<rect class="out" width="26" height="12"/>', 'the node does not serve'],
    leased && ['<rect class="lease" y="5" width="26" height="2.5"/>', 'the node holds a lease'],
    samples.some(({ of }) => of !== undefined) && [
      '<rect class="leads" y="5" width="26" height="2.5"/>',
      'the node leads',
    ],
    views.length > 1 && [
      '<line class="view" x1="13" y1="0" x2="13" y2="12"/>',
      'the view changed (number above)',
    ],
  ];
  return signs.filter((sign) => sign !== false);
}

const DOTS: readonly (readonly [outcome: OutcomeName, mark: string, text: string])[] = [
  ['ok', 'h0', 'ok'],
  ['mismatch', 'h0m0 -4h0', 'mismatch: a compare-and-set met another value'],
  ['fail', 'v-4', 'fail: it did not happen'],
  ['info', 'v-8', 'info: nobody knows'],
];
