/** Draws faults as labelled bars below a plot and as bands behind it. */
import { count, duration, formatSeconds } from '../../base/format.ts';
import { truncate } from '../../base/truncate.ts';
import { escapeXml } from '../../base/escape-xml.ts';
import {
  LANE,
  CHAR_WIDTH,
  RIGHT,
  TOTAL_HEIGHT,
  WIDTH,
  faultClass,
  round,
  timeScale,
} from './frame.ts';
import type { Frame } from './frame.ts';
import type { FaultSpan, RunSeries } from './run-series.ts';

/** A fault with its position in the chart. */
export interface Bar {
  readonly kind: string;
  readonly text: string;
  /** The tooltip, which adds the fault's times and effect. */
  readonly title: string;
  /** Whether the fault had no effect. */
  readonly missed: boolean;
  readonly fromX: number;
  readonly toX: number;
  readonly lane: number;
}

const MAX_LABEL_LENGTH = 34;

/** Lays out the faults that began before the end, each in a lane where its label fits. */
export function faultBars({ faults, endNs }: RunSeries): Bar[] {
  const x = timeScale({ endNs });
  const bars = faults
    .filter(({ fromNs }) => fromNs < endNs)
    .map((span) => {
      const { kind, text, tookEffect, fromNs, toNs } = span;
      const fromX = x(fromNs);
      const toX = Math.max(x(toNs), fromX + 2);
      return { kind, text, title: formatTooltip(span), missed: tookEffect === false, fromX, toX };
    });
  const extents = bars.map(({ text, fromX, toX }) => {
    const width = truncateLabel(text).length * CHAR_WIDTH;
    // A label that would overflow the right edge is shifted left.
    const from = Math.min(fromX, WIDTH - RIGHT - width);
    return { from, to: Math.max(toX, from + width) };
  });
  const lanes = assignLanes(extents, 8);
  return bars.map((bar, i) => ({ ...bar, lane: lanes[i] as number }));
}

/** Formats a tooltip such as `kill one {n2}, 1.20 s from 3.400 s: killed 1`. */
function formatTooltip({ text, tookEffect, counters = {}, fromNs, toNs }: FaultSpan): string {
  const effects = Object.entries(counters).map(([name, n]) => `${name} ${count(n)}`);
  const effect =
    tookEffect === false ? ': had no effect' : effects.length > 0 ? `: ${effects.join(', ')}` : '';
  return `${text}, ${duration((toNs - fromNs) / 1e6)} from ${formatSeconds(fromNs)}${effect}`;
}

function truncateLabel(text: string): string {
  return truncate(text, MAX_LABEL_LENGTH);
}

/** Draws bands behind a plot, so that a dip lines up with its cause. */
export function faultBands(bars: readonly Bar[], top: number, height = TOTAL_HEIGHT): string[] {
  return bars.map(
    ({ kind, fromX, toX }) =>
      `<rect class="band ${faultClass(kind)}" x="${round(fromX)}" y="${top}" width="${round(toX - fromX)}" height="${height}"/>`,
  );
}

/** Draws a fault's bar below its label. */
export function faultBar(
  { kind, text, title, missed, fromX, toX, lane }: Bar,
  { lanesTop }: Frame,
): string[] {
  const y = lanesTop + lane * LANE;
  const at = Math.min(fromX, WIDTH - RIGHT - truncateLabel(text).length * CHAR_WIDTH);
  return [
    `<g class="fault"><title>${escapeXml(title)}</title>`,
    `<text class="name" x="${round(at)}" y="${y + 10}">${escapeXml(truncateLabel(text))}</text>`,
    `<rect class="bar ${faultClass(kind)}${missed ? ' missed' : ''}" x="${round(fromX)}" y="${y + 13}" width="${round(toX - fromX)}" height="4" rx="1"/></g>`,
  ];
}

/** A range on a chart's time axis, in SVG units. */
interface Extent {
  readonly from: number;
  readonly to: number;
}

/** Assigns each item to the first free lane, numbered from 0. The items must be sorted by `from`. */
export function assignLanes(items: readonly Extent[], gap: number): number[] {
  const ends: number[] = [];
  return items.map(({ from, to }) => {
    const free = ends.findIndex((end) => end + gap <= from);
    const lane = free < 0 ? ends.length : free;
    ends[lane] = to;
    return lane;
  });
}
