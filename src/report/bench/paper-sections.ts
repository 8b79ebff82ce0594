/** Renders each figure of the Hermes paper as published, simulated and measured, with the ratios that are compared. */
import { capitalize, joinList } from '../../base/format.ts';
import type { BenchDocument } from '../../bench/document.ts';
import {
  type Evaluation,
  type Finding,
  type Outcome,
  TIE,
  TOLERANCE,
} from '../../bench/figures/agreement.ts';
import { MEASURED_EXPLANATIONS } from '../../bench/figures/explanations.ts';
import { type Figure, FIGURES } from '../../bench/figures/figures.ts';
import { messagePoints } from '../../bench/figures/points.ts';
import type { FigurePoint } from '../../bench/figures/ratios.ts';
import type { FigureName } from '../../bench/row.ts';
import { SIMULATED_EXPLANATIONS } from '../../bench/simulated/explanations.ts';
import { type Chart, type Series, seriesColor } from '../charts/line-chart.ts';
import { type Html, html, type Part } from '../html/html.ts';
import { table } from '../html/tables.ts';
import { point } from './bench-charts.ts';
import { chartGrid } from './chart-grid.ts';
import { describeAgreement, evaluateFigure } from './paper-text.ts';

/** The class and the sign of each outcome. The sign makes it readable without colour. */
const STYLES: Readonly<Record<Outcome, readonly [name: string, sign: string]>> = {
  agrees: ['good', '✔'],
  direction: ['doubt', '~'],
  disagrees: ['bad', '✘'],
  omitted: ['soft', 'omitted'],
};

const EXPLANATIONS: Readonly<Record<Evaluation['source'], Partial<Record<FigureName, string>>>> = {
  simulated: SIMULATED_EXPLANATIONS,
  measured: MEASURED_EXPLANATIONS,
};

export function paperSections(document: BenchDocument): Html {
  return html`<section>
      <h2>How to read the figures</h2>
      <p>
        <b>Published</b> numbers are from Katsarakis et al., “Hermes: a Fast, Fault-Tolerant and
        Linearizable Replication Protocol”, ASPLOS 2020, which used 20-core servers with RDMA.
        <b>Simulated</b> nodes have a core each, and pay
        ${joinList(document.simulated?.costs ?? [])}. <b>Measured</b> replicas share the machine
        above, and their error bars span all rounds.
      </p>
      <p>
        Only ratios are compared. A ratio matches (✔) if it has the paper's direction and is within
        a factor of ${TOLERANCE} of the paper's, or reaches the paper's lower bound. Otherwise, it
        differs in size (~) or in direction (✘), and a lead below ${TIE} is a tie. A measured ratio
        is omitted, with its points, if its rounds differ by a larger factor than the effect that it
        shows, or if it has only one round or a round without responses. A figure is inconclusive if
        an omitted ratio would have made the agreement worse. Parentheses give the range of the
        rounds.
      </p>
    </section>
    ${FIGURES.map((figure) => renderFigure(figure, document))}`;
}

function renderFigure(figure: Figure, document: BenchDocument): Html {
  const evaluations = evaluateFigure(figure, document);
  const messages = messagePoints(figure, document);
  const charts = [
    buildChart(figure, 'Published', figure.published),
    ...evaluations.map((evaluation) => buildResultChart(figure, evaluation)),
    buildChart(
      { ...figure, y: 'throughput' },
      'Simulated: messages at the busiest node',
      messages,
      'messages per request',
    ),
  ];
  const isMeasured = evaluations.some(({ source }) => source === 'measured');
  return html`<section id="figure-${figure.name}">
    <h2>Figure ${figure.name}: ${figure.title}</h2>
    <p><b>The paper:</b> ${figure.claim}</p>
    ${evaluations.map((evaluation) => renderAgreement(figure, evaluation))}
    ${!isMeasured && html`<p class="soft">No ratio of this figure was measured.</p>`}
    ${chartGrid(charts.filter(({ series }) => series.length > 0))}
    ${ratioTable(figure, evaluations)}
  </section>`;
}

function renderAgreement({ name }: Figure, evaluation: Evaluation): Html {
  const { outcome, source } = evaluation;
  const explanation = outcome === 'agrees' ? undefined : EXPLANATIONS[source][name];
  return html`<p class="${STYLES[outcome][0]}">${describeAgreement(evaluation)}</p>
    ${explanation !== undefined && html`<p class="soft">${explanation}</p>`}`;
}

function buildResultChart(figure: Figure, { source, points, findings }: Evaluation): Chart {
  const chart = buildChart(figure, capitalize(source), points);
  if (findings.every(({ outcome }) => outcome !== 'omitted')) return chart;
  // A line would suggest values for the omitted points.
  return { ...chart, series: chart.series.map(({ line: _, ...series }) => series) };
}

function buildChart(
  figure: Figure,
  title: string,
  points: readonly FigurePoint[],
  y?: string,
): Chart {
  const isLatency = figure.y === 'latency';
  return {
    title,
    x: figure.x,
    y: y ?? (isLatency ? 'latency (µs)' : 'requests per second'),
    series: [...Map.groupBy(points, ({ series }) => series)].map(([name, own]) => ({
      name,
      ...styleSeries(figure, name),
      points: own.map(({ x, y: spread }) => point(x, spread)).toSorted((a, b) => a.x - b.x),
    })),
    ...(figure.hasSteps && { end: 'steps' }),
    ...(isLatency && { latencies: 'µs' }),
  };
}

const STORE_ORDER = ['hermes', 'craq', 'zab'];
/** The markers of each store's solid and dashed series. */
const SHAPES = [2, 0, 4, 1, 3, 5];

/** A store has one colour on the whole page, except for its reads. A second series of the same colour is dashed. */
function styleSeries(figure: Figure, name: string): Omit<Series, 'name' | 'points'> {
  const store = STORE_ORDER.findIndex((each) => name.startsWith(each));
  const color = seriesColor(name.includes('read') ? STORE_ORDER.length + store : store);
  if (figure.name === '9') return { color, line: 'plain' };
  const isDashed = /p99|20 %/.test(name);
  return {
    color,
    shape: SHAPES[2 * store + Number(isDashed)] ?? 0,
    line: isDashed ? 'dashed' : 'plain',
  };
}

/** Renders one column for each place in the figure, and one row for each ratio and source. */
function ratioTable(figure: Figure, evaluations: readonly Evaluation[]): Html {
  const published = figure.ratios.flatMap((ratio) =>
    ratio.compare(figure.published).map((comparison) => ({ ...comparison, ratio })),
  );
  const places = [...new Set(published.map(({ at }) => at))];
  const rows = [...Map.groupBy(published, ({ ratio }) => ratio.name)].flatMap(([name, own]) => {
    const cells = <T extends (typeof own)[number]>(
      all: readonly T[],
      format: (each: T) => Part,
    ): Part[] =>
      places.map((at) =>
        all.filter((each) => each.ratio.name === name && each.at === at).map(format),
      );
    return [
      [
        name,
        'published',
        ...cells(own, ({ ratio, value }) =>
          value.median >= (ratio.atLeast ?? Infinity)
            ? `≥ ${ratio.atLeast}`
            : formatRatio(value.median),
        ),
      ],
      ...evaluations.map(({ source, findings }) => ['', source, ...cells(findings, renderFinding)]),
    ];
  });
  return table(
    [{ name: 'ratio' }, { name: 'source' }, ...places.map((name) => ({ name, numeric: true }))],
    rows,
  );
}

function renderFinding({ outcome, value: { median, least, most, all } }: Finding): Html {
  const [name, sign] = STYLES[outcome];
  const range =
    all.length > 1 && html`<div class="soft">(${formatRatio(least)}–${formatRatio(most)})</div>`;
  return html`<span class="${name}">${sign} ${outcome !== 'omitted' && formatRatio(median)}</span
    >${range}`;
}

function formatRatio(ratio: number): string {
  return ratio.toFixed(ratio < 2 ? 2 : ratio < 10 ? 1 : 0);
}
