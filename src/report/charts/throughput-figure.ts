/**
 * Draws a run's throughput over time, in total and per node, with its faults and view changes, like the failure figure
 * in the Hermes paper. The result is a standalone SVG file for light and dark themes.
 */
import { count, duration, plural } from '../../base/format.ts';
import type { History } from '../../history/event.ts';
import type { ChartInput } from '../../runner/fuzz-types.ts';
import { escapeXml } from '../../base/escape-xml.ts';
import { LEFT, WIDTH } from './frame.ts';
import { timeChart } from './plots.ts';
import { type RunSeries, runSeries, type Sample } from './run-series.ts';
import { STYLE } from './style.ts';

export interface FigureInput {
  readonly history: Pick<History, 'header' | 'events' | 'nemesis'>;
  /** The lines of `events.jsonl`. */
  readonly samples: readonly Sample[];
  readonly anomalies?: ChartInput['anomalies'];
  /** A one-line description of the run, such as `hermes, 5 nodes, netns · seed 7`. */
  readonly subtitle: string;
}

const TOP = 88;

/** Returns the contents of a run's `throughput.svg`. */
export function runFigure({ plan, history, samples, anomalies }: ChartInput): string {
  const { system, bugs, nodes, runtime, workload, clients, ops, seed } = plan;
  const subtitle = [
    bugs.length > 0 ? `${system} with ${bugs.join(', ')}` : system,
    `${plural(nodes.length, 'node')}, ${runtime}`,
    `${workload.name} on ${plural(workload.keys, 'key')}`,
    `${plural(clients.count, 'client')}, ${plan.minOps === undefined ? '' : 'up to '}${count(ops)} operations`,
    `seed ${seed}`,
  ].join(' · ');
  return throughputFigure({ history, samples, anomalies, subtitle });
}

/** Returns a standalone SVG file. The same run always produces the same bytes. */
export function throughputFigure(input: FigureInput): string {
  const series = runSeries(input.history, input.samples, input.anomalies);
  const { height, elements } = timeChart(series, TOP);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" role="img" aria-labelledby="title summary">`,
    `<title id="title">Throughput under faults</title>`,
    `<desc id="summary">${escapeXml(summary(series))}</desc>`,
    `<style>${STYLE}</style>`,
    `<rect class="page" width="${WIDTH}" height="${height}"/>`,
    `<text class="head" x="${LEFT}" y="26">Throughput under faults</text>`,
    `<text class="sub" x="${LEFT}" y="44">${escapeXml(input.subtitle)}</text>`,
    ...elements,
    '</svg>',
    '',
  ].join('\n');
}

/** Describes the chart for screen readers. */
function summary({ total, nodes, faults, views, endNs }: RunSeries): string {
  const mean = total.reduce((sum, rate) => sum + rate, 0) / total.length;
  return [
    `${plural(nodes.length, 'node')}, ${duration(endNs / 1e6)}.`,
    `${count(Math.round(mean))} operations per second on average, ${count(Math.round(Math.max(...total)))} at peak.`,
    views.length > 1 ? `${plural(views.length - 1, 'view change')}.` : '',
    faults.length > 0 ? `Faults: ${faults.map(({ text }) => text).join('; ')}.` : 'No faults.',
  ]
    .filter((part) => part !== '')
    .join(' ');
}
