/** The layout and scales of a chart over the duration of a run. */
import type { RunSeries } from './run-series.ts';
import { COLORED_KINDS } from './style.ts';

/** The width of the chart, its margins and its plot area, in SVG units. */
export const WIDTH = 960;
export const LEFT = 68;
export const RIGHT = 20;
export const PLOT_WIDTH = WIDTH - LEFT - RIGHT;
/** The heights of the main plot, a fault lane and a node row. */
export const TOTAL_HEIGHT = 170;
export const LANE = 19;
export const ROW = 34;
/** The mean width of a character, in SVG units. */
export const CHAR_WIDTH = 5.9;

/** The positions of a chart's parts. */
export interface Frame {
  readonly series: RunSeries;
  x(ns: number): number;
  readonly top: number;
  /** The y coordinates below the main plot of the node rows and the time axis. */
  readonly rowsTop: number;
  readonly bottom: number;
}

/** Returns the scale of a run's time axis. */
export function timeScale({ endNs }: Pick<RunSeries, 'endNs'>): (ns: number) => number {
  return (ns) => LEFT + (PLOT_WIDTH * Math.min(ns, endNs)) / endNs;
}

/** Returns the unit of the time axis: seconds, or a smaller unit for a short run. */
export function timeUnit({ endNs }: Pick<RunSeries, 'endNs'>): { name: string; ns: number } {
  if (endNs >= 1e9) return { name: 'seconds', ns: 1e9 };
  return endNs >= 1e6 ? { name: 'milliseconds', ns: 1e6 } : { name: 'microseconds', ns: 1e3 };
}

/** Returns the CSS class of a fault. Only known kinds have their own colour. */
export function faultClass(kind: string): string {
  return COLORED_KINDS.includes(kind) ? kind : 'other';
}

/** Rounds to one decimal place, which is precise enough for SVG coordinates. */
export function round(x: number): number {
  return Math.round(x * 10) / 10;
}

/** Rounds a position on the time axis, which a report may magnify a thousand times. */
export function roundTime(x: number): number {
  return Math.round(x * 1000) / 1000;
}

/** Returns the attributes of a rectangle that is at least `minWidth` wide. A zoomed chart draws it again from its true end. */
export function spanAttributes(from: number, to: number, minWidth: number): string {
  const trueEnd = to - from < minWidth ? ` data-to="${roundTime(to)}"` : '';
  return `x="${roundTime(from)}" width="${roundTime(Math.max(minWidth, to - from))}"${trueEnd}`;
}
