/** Draws the plots of a run over time: total and per-node throughput, view changes and the time axis. */
import { escapeXml } from '../../base/escape-xml.ts';
import { formatSeconds } from '../../base/format.ts';
import { roundUp, formatCompact, ticks } from './axis.ts';
import { drawFaultBands, drawFaultRows, layOutFaults, measureRows } from './fault-bars.ts';
import {
  type Frame,
  LEFT,
  CHAR_WIDTH,
  PLOT_WIDTH,
  RIGHT,
  ROW,
  TOTAL_HEIGHT,
  WIDTH,
  round,
  roundTime,
  spanAttributes,
  timeScale,
  timeUnit,
} from './frame.ts';
import type { RunSeries } from './run-series.ts';

/** An optional plot that is inserted between the fault bars and the per-node rows. */
export interface Inset {
  readonly height: number;
  draw(frame: Frame, top: number): string[];
}

/** The outline of an anomaly has this margin, so that it also shows an instant. */
const ANOMALY_MARGIN = 3;

/** Lays out and draws the time chart that `throughput.svg` and the HTML report share, starting at `top`. */
export function timeChart(
  series: RunSeries,
  top: number,
  inset?: Inset,
): { readonly frame: Frame; readonly height: number; readonly elements: readonly string[] } {
  const axis = { x: timeScale(series), fromNs: 0, toNs: series.endNs };
  const faults = layOutFaults(series.faults, axis);
  const faultsTop = top + TOTAL_HEIGHT + 10;
  const insetTop = faultsTop + measureRows(faults) + 34;
  const rowsTop =
    insetTop + (inset === undefined ? 0 : inset.height + (series.nodes.length > 0 ? 34 : 0));
  const bottom = rowsTop + series.nodes.length * ROW;
  const frame: Frame = { series, x: axis.x, top, rowsTop, bottom };
  const elements = [
    ...timeGrid(frame),
    ...drawFaultBands(faults, axis, top, TOTAL_HEIGHT),
    ...(inset === undefined ? [] : drawFaultBands(faults, axis, insetTop, inset.height)),
    ...viewMarks(frame),
    ...totalPlot(frame),
    ...drawFaultRows(faults, axis, faultsTop),
    ...(inset?.draw(frame, insetTop) ?? []),
    ...nodeRows(frame),
    ...markLoadEnd(frame),
    ...markAnomaly(frame),
  ];
  return { frame, height: bottom + 44, elements };
}

function markLoadEnd({ series: { loadEndNs, endNs }, x, top, bottom }: Frame): string[] {
  if (loadEndNs === endNs) return [];
  const at = roundTime(x(loadEndNs));
  return [
    `<line class="axis" x1="${at}" y1="${top}" x2="${at}" y2="${bottom + 4}"/>`,
    `<text class="epoch" x="${at}" dx="-4" y="${top + 11}" text-anchor="end">end of the load</text>`,
  ];
}

/** Outlines the anomaly's interval across all plots. A fill would look like a fault, and would mix with the bands. */
function markAnomaly({ series: { anomaly }, x, top, bottom }: Frame): string[] {
  if (anomaly === undefined) return [];
  const { fromNs, toNs } = anomaly;
  const width = x(toNs) - x(fromNs) + 2 * ANOMALY_MARGIN;
  const middle = (x(fromNs) + x(toNs)) / 2;
  const times = [...new Set([fromNs, toNs].map((ns) => formatSeconds(ns)))].join(' to ');
  return [
    `<rect class="anomaly" x="${roundTime(middle - width / 2)}" y="${top - 22}" width="${roundTime(width)}" data-margin="${ANOMALY_MARGIN}" height="${bottom - top + 24}"><title>anomaly, ${times}</title></rect>`,
    `<text class="anomaly-name" x="${roundTime(Math.min(middle, WIDTH - RIGHT - 8))}" y="${top - 27}" text-anchor="middle">anomaly</text>`,
  ];
}

/** Draws the time axis as vertical grid lines through all plots, with labels below. */
function timeGrid({ series, x, top, bottom }: Frame): string[] {
  const unit = timeUnit(series);
  return [
    ...ticks(series.endNs / unit.ns, 10).flatMap((s) =>
      verticalGridLine(x(s * unit.ns), formatCompact(s), top, bottom),
    ),
    `<text class="label" x="${LEFT + PLOT_WIDTH / 2}" y="${bottom + 34}" text-anchor="middle">${unit.name} since the first operation</text>`,
  ];
}

/** Draws a vertical grid line with its time below. */
export function verticalGridLine(x: number, text: string, top: number, bottom: number): string[] {
  return [
    `<line class="grid" x1="${round(x)}" y1="${top}" x2="${round(x)}" y2="${bottom}"/>`,
    `<text class="tick" x="${round(x)}" y="${bottom + 16}" text-anchor="middle">${text}</text>`,
  ];
}

/** Draws a horizontal grid line with its value on the left. */
export function horizontalGridLine(y: number, text: string, right = WIDTH - RIGHT): string[] {
  return [
    `<line class="grid" x1="${LEFT}" y1="${round(y)}" x2="${right}" y2="${round(y)}"/>`,
    `<text class="tick" x="${LEFT - 8}" y="${round(y + 4)}" text-anchor="end">${text}</text>`,
  ];
}

/** Draws the main plot, the total throughput of all nodes. */
function totalPlot(frame: Frame): string[] {
  const { series, top } = frame;
  const max = roundUp(Math.max(...series.total));
  const y = (rate: number): number => top + TOTAL_HEIGHT * (1 - rate / max);
  const base = top + TOTAL_HEIGHT;
  return [
    ...ticks(max, 4).flatMap((rate) => horizontalGridLine(y(rate), formatCompact(rate))),
    `<text class="label" transform="translate(16 ${top + TOTAL_HEIGHT / 2}) rotate(-90)" text-anchor="middle">operations per second, in total</text>`,
    `<path class="area" d="${stepAreaPath(series.total, frame, y, base)}"/>`,
    `<path class="line" d="${stepLinePath(series.total, frame, y)}"/>`,
  ];
}

/** Draws a row for each node, with its throughput and its outages. */
function nodeRows(frame: Frame): string[] {
  const { series, rowsTop } = frame;
  if (series.nodes.length === 0) return [];
  const max = roundUp(Math.max(...[...series.byNode.values()].map((row) => Math.max(...row))));
  return [
    `<text class="label" x="${LEFT}" y="${rowsTop - 8}">per server, 0 to ${formatCompact(max)} operations per second; shaded while not serving</text>`,
    ...series.nodes.flatMap((node, i) => {
      const base = rowsTop + (i + 1) * ROW - 4;
      const y = (rate: number): number => base - ((ROW - 8) * rate) / max;
      const rates = series.byNode.get(node) ?? [];
      return [
        `<text class="node" x="${LEFT - 8}" y="${base - 8}" text-anchor="end">${escapeXml(node)}</text>`,
        ...drawOutages(node, frame, base),
        `<path class="area" d="${stepAreaPath(rates, frame, y, base)}"/>`,
        `<path class="line thin" d="${stepLinePath(rates, frame, y)}"/>`,
        `<line class="axis" x1="${LEFT}" y1="${base}" x2="${WIDTH - RIGHT}" y2="${base}"/>`,
      ];
    }),
  ];
}

function drawOutages(node: string, { series, x }: Frame, base: number): string[] {
  return series.outages
    .filter((outage) => outage.node === node)
    .flatMap(({ state, fromNs, toNs }) => {
      const from = x(fromNs);
      const to = x(toNs);
      const fits = to - from > state.length * CHAR_WIDTH + 6;
      return [
        `<rect class="out" ${spanAttributes(from, to, 1)} y="${base - ROW + 6}" height="${ROW - 6}"><title>${escapeXml(`${node} ${state}`)}</title></rect>`,
        ...(fits
          ? [
              `<text class="state" x="${roundTime((from + to) / 2)}" y="${base - 10}" text-anchor="middle">${escapeXml(state)}</text>`,
            ]
          : []),
      ];
    });
}

/** Draws a marker for each view change. Its epoch label is omitted if it would overlap another. */
function viewMarks({ series, x, top, bottom }: Frame): string[] {
  const [, ...changes] = series.views;
  let nextFreeX = LEFT;
  const marks = changes.flatMap(({ atNs, epoch }) => {
    const at = x(atNs);
    const line = `<line class="view" x1="${roundTime(at)}" y1="${top - 8}" x2="${roundTime(at)}" y2="${bottom}"><title>view ${epoch}</title></line>`;
    const half = (String(epoch).length * CHAR_WIDTH) / 2 + 2;
    if (at - half < nextFreeX) return [line];
    nextFreeX = at + half;
    return [
      line,
      `<text class="epoch" x="${roundTime(at)}" y="${top - 12}" text-anchor="middle">${epoch}</text>`,
    ];
  });
  return changes.length === 0
    ? []
    : [
        `<text class="epoch" x="${LEFT - 8}" y="${top - 12}" text-anchor="end">view</text>`,
        ...marks,
      ];
}

/** Returns the path of a step line. */
export function stepLinePath(
  rates: readonly number[],
  frame: Frame,
  y: (rate: number) => number,
): string {
  return rates
    .flatMap((rate, i) => {
      const height = round(y(rate));
      const from = roundTime(frame.x(i * frame.series.stepNs));
      const to = roundTime(frame.x((i + 1) * frame.series.stepNs));
      // Consecutive equal values are drawn as one step.
      if (i > 0 && rate === rates[i - 1]) return rate === rates[i + 1] ? [] : [`H${to}`];
      return [i === 0 ? `M${from} ${height}` : `V${height}`, `H${to}`];
    })
    .join('');
}

/** Returns the path of the area below a step line. */
export function stepAreaPath(
  rates: readonly number[],
  frame: Frame,
  y: (rate: number) => number,
  base: number,
): string {
  return `${stepLinePath(rates, frame, y)}V${base}H${LEFT}Z`;
}
