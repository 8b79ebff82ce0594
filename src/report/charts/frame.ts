/** The layout of a drawing over the time of a run, and the scale of its numbers. */
import type { RunSeries } from './run-series.ts';
import { COLORED_KINDS } from './style.ts';

/** Width of the drawing, and of the time axis in it, in its units. */
export const WIDTH = 960;
export const LEFT = 68;
export const RIGHT = 20;
export const PLOT = WIDTH - LEFT - RIGHT;
/** Height of the large plot, of a lane of faults, of the row of a node. */
export const TOTAL_HEIGHT = 170;
export const LANE = 19;
export const ROW = 34;
/** Mean width of a letter. */
export const LETTER = 5.9;

/** The places of the parts of a drawing. */
export interface Frame {
  readonly series: RunSeries;
  x(ns: number): number;
  readonly top: number;
  /** Below the large plot: lanes of faults, then rows of nodes, then the time axis. */
  readonly lanesTop: number;
  readonly rowsTop: number;
  readonly bottom: number;
}

/** The time axis of a run. */
export function timeScale({ endNs }: Pick<RunSeries, 'endNs'>): (ns: number) => number {
  return (ns) => LEFT + (PLOT * Math.min(ns, endNs)) / endNs;
}

/** The unit of the time axis: seconds, or less for a short run. */
export function timeUnit({ endNs }: Pick<RunSeries, 'endNs'>): { name: string; ns: number } {
  if (endNs >= 1e9) return { name: 'seconds', ns: 1e9 };
  return endNs >= 1e6 ? { name: 'milliseconds', ns: 1e6 } : { name: 'microseconds', ns: 1e3 };
}

/** CSS class of a fault. Only known kinds have a colour of their own. */
export function classOf(kind: string): string {
  return COLORED_KINDS.includes(kind) ? kind : 'other';
}

/** Rounds to a tenth of a unit, which is exact enough for a drawing. */
export function round(x: number): number {
  return Math.round(x * 10) / 10;
}
