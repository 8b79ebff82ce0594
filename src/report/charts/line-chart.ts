/**
 * Draws an SVG chart of points and lines, inline or as a standalone file. The x axis is the time of a test or a varied
 * parameter.
 */
import { duration } from '../../base/format.ts';
import { escapeXml } from '../../base/escape-xml.ts';
import { truncate } from '../../base/truncate.ts';
import { roundUp, formatCompact, ticks } from './axis.ts';
import { LEFT, CHAR_WIDTH, RIGHT, WIDTH, faultClass, round } from './frame.ts';
import { horizontalGridLine, verticalGridLine } from './plots.ts';
import { STYLE } from './style.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
  /** The ends of the error bar. */
  readonly least?: number;
  readonly most?: number;
}

export interface Series {
  readonly name: string;
  /** The name of a colour in the chart styles, such as `line` or `partition`. */
  readonly color: string;
  /** The index of the marker shape. If it is undefined, only the line is drawn. */
  readonly shape?: number;
  /** How to join the points. `dashed` distinguishes two series of one colour. */
  readonly line?: 'plain' | 'dashed';
  readonly points: readonly Point[];
}

export interface Chart {
  readonly title: string;
  /** The axis labels. */
  readonly x: string;
  readonly y: string;
  readonly series: readonly Series[];
  /** The faults, as ranges of x. */
  readonly faults?: readonly Band[];
  /** The end of the x axis, by default a round number. `steps` spaces the points' x values evenly. */
  readonly end?: number | 'steps';
  /** With `steps`, the label of each x value, which is then an index into this list. */
  readonly stepLabels?: readonly string[];
  /** Whether the y axis is logarithmic, and in ms unless this says otherwise. By default, it is linear from 0. */
  readonly latencies?: true | 'µs';
  /** The limit of a linear y axis. Larger values are drawn at its top, whose label says so. */
  readonly maxY?: number;
  readonly width?: number;
}

export interface Band {
  /** The fault kind, which determines the colour. */
  readonly kind: string;
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

const TOP = 62;
const HEIGHT = 260;
const BASE = TOP + HEIGHT;
const LEGEND_ROW = 18;
/** Charts with fewer points than this get larger markers. */
const FEW_POINTS = 100;

/** The palette for series that have no colour of their own. */
const COLORS = [
  'line',
  'loss',
  'messages',
  'partition',
  'clock',
  'pause',
  'link',
  'disk',
  'kill',
  'view',
  'corrupt',
];

export function seriesColor(i: number): string {
  return COLORS[i % COLORS.length] as string;
}

/** The marker shapes, which distinguish series without relying on colour. */
const SHAPES = [
  'm-2 0h4m-2 -2v4',
  'm-2 -2l4 4m0 -4l-4 4',
  'm-2 -2h4v4h-4z',
  'm0 -3l3 5h-6z',
  'm0 -3l3 3l-3 3l-3 -3z',
  'm-3 0h6',
  'm0 -3v6',
];
const LINE = 'm-7 0h14';

export const CHART_STYLE =
  '.mark,.way{fill:none;stroke-width:1.2;stroke-linecap:round}.spread{opacity:.6}.way{opacity:.55}.dashed{stroke-dasharray:5 4}.few .mark,.few .way{stroke-width:1.8;opacity:1}';

/** Returns a standalone SVG file, for light and dark themes. */
export function chartFile(spec: Chart): string {
  return chart(spec, `<style>${STYLE}\n${CHART_STYLE}</style>`);
}

/** Renders a chart as an `<svg>` element. */
export function chart(of: Chart, style = ''): string {
  const { title, series, faults = [], width = WIDTH } = of;
  const right = width - RIGHT;
  const [x, columns] = xScale(of, right);
  const [y, rows] = of.latencies === undefined ? countScale(of) : latencyScale(of);
  const legend = layOutLegend(series, right);
  const height = BASE + 56 + LEGEND_ROW * (1 + Math.max(0, ...legend.map(({ row }) => row)));
  const hasFewPoints = series.reduce((sum, { points }) => sum + points.length, 0) < FEW_POINTS;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img"${hasFewPoints ? ' class="few"' : ''}>`,
    `<title>${escapeXml(title)}</title>${style}`,
    `<rect class="page" width="${width}" height="${height}"/>`,
    `<text class="head" x="${LEFT}" y="26">${escapeXml(title)}</text>`,
    ...faults.flatMap((fault) => band(fault, x)),
    ...rows.flatMap(([at, text]) => horizontalGridLine(at, text, right)),
    ...columns.flatMap(([at, text]) => verticalGridLine(at, text, TOP, BASE)),
    `<text class="label" transform="translate(16 ${TOP + HEIGHT / 2}) rotate(-90)" text-anchor="middle">${escapeXml(of.y)}</text>`,
    `<text class="label" x="${(LEFT + right) / 2}" y="${BASE + 34}" text-anchor="middle">${escapeXml(of.x)}</text>`,
    // Series with fewer points are drawn later, so that they appear on top. On a tie, the earlier series is on top.
    ...series
      .toReversed()
      .toSorted((a, b) => b.points.length - a.points.length)
      .flatMap((one) => drawSeries(one, x, y, markerPath(one, hasFewPoints))),
    ...legend.flatMap(({ of, at, row }) => [
      stroke(
        of,
        of.line === 'dashed' && of.shape === undefined ? 'mark dashed' : 'mark',
        `M${at} ${BASE + 54 + row * LEGEND_ROW}${markerPath(of, hasFewPoints)}`,
      ),
      `<text x="${at + 9}" y="${BASE + 58 + row * LEGEND_ROW}">${escapeXml(of.name)}</text>`,
    ]),
    '</svg>',
    '',
  ].join('\n');
}

/** A function from values to coordinates, and the ticks of its axis. */
type Scale = readonly [
  place: (value: number) => number,
  marks: readonly (readonly [at: number, text: string])[],
];

function xScale({ series, end, stepLabels }: Chart, right: number): Scale {
  const width = right - LEFT;
  const values = (): number[] => [
    ...new Set(series.flatMap(({ points }) => points.map(({ x }) => x))),
  ];
  if (end === 'steps') {
    const all = values().toSorted((a, b) => a - b);
    const x = (value: number): number => LEFT + (width * (all.indexOf(value) + 0.5)) / all.length;
    const maxLength = Math.max(3, Math.floor(width / all.length / CHAR_WIDTH) - 1);
    const label = (value: number): string =>
      stepLabels === undefined
        ? formatCompact(value)
        : escapeXml(truncate(stepLabels[value] ?? '', maxLength));
    return [x, all.map((value) => [x(value), label(value)])];
  }
  const last = end ?? roundUp(Math.max(0, ...values()));
  const x = (value: number): number => LEFT + (width * Math.min(value, last)) / last;
  return [x, ticks(last, Math.round(width / 87)).map((value) => [x(value), formatCompact(value)])];
}

function countScale({ series, maxY = Infinity }: Chart): Scale {
  const most = valueRange(series)[1];
  const axisMax = roundUp(Math.min(most, maxY));
  const y = (value: number): number => BASE - (HEIGHT * Math.min(value, axisMax)) / axisMax;
  const label = (value: number): string =>
    `${value === axisMax && most > axisMax ? '≥ ' : ''}${formatCompact(value)}`;
  return [y, ticks(axisMax, 5).map((value) => [y(value), label(value)])];
}

/** Returns a logarithmic scale between the powers of ten that enclose all values. */
function latencyScale({ series, latencies }: Chart): Scale {
  const [least, most] = valueRange(series);
  const from = Math.max(-2, Math.floor(Math.log10(Math.min(least, 1000))));
  const to = Math.max(from + 1, Math.ceil(Math.log10(Math.max(most, 0.01))));
  const y = (ms: number): number =>
    BASE - (HEIGHT * (Math.log10(Math.max(ms, 10 ** from)) - from)) / (to - from);
  const tickDigits = to - from > 3 ? [1] : [1, 2, 5];
  const values = Array.from({ length: to - from }, (_, i) =>
    tickDigits.map((digit) => digit * 10 ** (from + i)),
  );
  const format = latencies === 'µs' ? formatCompact : duration;
  return [y, [...values.flat(), 10 ** to].map((value) => [y(value), format(value)])];
}

/** Returns the lowest and highest values, including error bars. */
function valueRange(series: readonly Series[]): readonly [least: number, most: number] {
  let extent: readonly [number, number] = [Infinity, 0];
  for (const { points } of series)
    for (const { y, least = y, most = y } of points)
      extent = [Math.min(extent[0], least), Math.max(extent[1], most)];
  return extent;
}

function band({ kind, name, from, to }: Band, x: Scale[0]): string[] {
  const left = x(from);
  const right = x(to);
  return [
    `<rect class="band ${faultClass(kind)}" x="${round(left)}" y="${TOP}" width="${round(Math.max(1, right - left))}" height="${HEIGHT}"><title>${name}</title></rect>`,
    ...(right - left > name.length * CHAR_WIDTH
      ? [`<text class="tick" x="${round(left + 2)}" y="${TOP - 6}">${name}</text>`]
      : []),
  ];
}

/** Returns a series' marker, or a line segment if it has none. */
function markerPath({ shape }: Series, large: boolean): string {
  if (shape === undefined) return LINE;
  const path = SHAPES[shape % SHAPES.length] as string;
  return large ? path.replaceAll(/\d+/g, (length) => `${2 * Number(length)}`) : path;
}

function stroke({ color }: Series, kind: string, path: string): string {
  return `<path class="${kind}" style="stroke:var(--${color})" d="${path}"/>`;
}

/** Draws a series. Points that would coincide are drawn once. */
function drawSeries(series: Series, x: Scale[0], y: Scale[0], mark: string): string[] {
  const { shape, line, points } = series;
  const all = points.map((point) => `${Math.round(x(point.x))} ${Math.round(y(point.y))}`);
  const path = all.filter((point, i) => point !== all[i - 1]).join('L');
  const spreads = points.flatMap(({ x: at, least, most }) =>
    least === undefined || most === undefined
      ? []
      : `M${Math.round(x(at))} ${Math.round(y(least))}V${Math.round(y(most))}`,
  );
  const kind = `${shape === undefined ? 'mark' : 'way'}${line === 'dashed' ? ' dashed' : ''}`;
  return [
    ...(line !== undefined && all.length > 1 ? [stroke(series, kind, `M${path}`)] : []),
    ...(spreads.length > 0 ? [stroke(series, 'spread', spreads.join(''))] : []),
    ...(shape === undefined
      ? []
      : [stroke(series, 'mark', [...new Set(all)].map((point) => `M${point}${mark}`).join(''))]),
  ];
}

/** Lays out the legend below the chart, in as many rows as necessary. */
function layOutLegend(
  series: readonly Series[],
  right: number,
): { of: Series; at: number; row: number }[] {
  let at = LEFT;
  let row = 0;
  return series.map((of) => {
    const width = 28 + of.name.length * CHAR_WIDTH;
    if (at + width > right && at > LEFT) [at, row] = [LEFT, row + 1];
    const entry = { of, at, row };
    at += width;
    return entry;
  });
}
