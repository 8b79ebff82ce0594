/** Draws faults as bars in one labelled row for each kind, and as bands behind a plot. */
import { count, duration, formatSeconds } from '../../base/format.ts';
import { truncate } from '../../base/truncate.ts';
import { escapeXml } from '../../base/escape-xml.ts';
import type { Interval } from '../../base/interval-index.ts';
import { LANE, CHAR_WIDTH, faultClass, round, roundTime, spanAttributes } from './frame.ts';
import type { FaultSpan } from './run-series.ts';

/** The period that a chart shows, and its scale. */
export interface TimeAxis extends Interval {
  x(ns: number): number;
}

export interface FaultRow {
  readonly name: string;
  /** The faults of each lane in the order of their starts. A row has several lanes only if its faults overlap. */
  readonly lanes: readonly (readonly Bar[])[];
}

/** A range on a chart's time axis, in SVG units. */
interface Extent {
  readonly from: number;
  readonly to: number;
}

interface Bar extends Extent {
  readonly fault: FaultSpan;
  /** The end of the healing, which includes a restart or the return of a member. */
  readonly healed: number;
}

/** A handover starts shortly before the previous one is healed, so bars may overlap by this much in one lane. */
const MAX_OVERLAP = 4;
const MIN_BAR_WIDTH = 2;
/** Labels have many digits and braces, which are wider than the mean character. */
const LABEL_CHAR_WIDTH = 6.4;
const LABEL_GAP = 5;
/** Bands that cover more than this share of a chart would not set any period apart. */
const MAX_SHADED_SHARE = 0.7;

/** Lays out the faults that the axis shows, with the kinds in the order in which they first occur. */
export function layOutFaults(faults: readonly FaultSpan[], axis: TimeAxis): FaultRow[] {
  const bars = faults
    .filter(({ fromNs, healedNs }) => fromNs < axis.toNs && healedNs >= axis.fromNs)
    .map((fault): Bar => {
      const x = (ns: number): number => axis.x(Math.min(Math.max(ns, axis.fromNs), axis.toNs));
      return { fault, from: x(fault.fromNs), to: x(fault.toNs), healed: x(fault.healedNs) };
    });
  return [...Map.groupBy(bars, ({ fault }) => fault.name)].map(([name, same]) => {
    const lanes = assignLanes(same, -MAX_OVERLAP);
    return { name, lanes: [...Map.groupBy(same, (_, i) => lanes[i]).values()] };
  });
}

export function measureRows(rows: readonly FaultRow[]): number {
  return LANE * rows.reduce((sum, { lanes }) => sum + lanes.length, 0);
}

/** Draws each row with its name on the left of the axis, and a line below it. */
export function drawFaultRows(rows: readonly FaultRow[], axis: TimeAxis, top: number): string[] {
  const left = axis.x(axis.fromNs);
  const right = axis.x(axis.toNs);
  return rows.flatMap((row, i) => {
    const y = top + measureRows(rows.slice(0, i));
    const bottom = y + measureRows([row]);
    const name = escapeXml(truncate(row.name, Math.floor((left - 8) / CHAR_WIDTH)));
    return [
      `<text class="node" x="${left - 8}" y="${y + 15}" text-anchor="end">${name}</text>`,
      `<line class="grid" x1="${left}" y1="${bottom}" x2="${right}" y2="${bottom}"/>`,
      ...row.lanes.flatMap((bars, lane) =>
        bars.map((bar, j) => drawBar(bar, y + lane * LANE, bars[j + 1]?.from ?? right)),
      ),
    ];
  });
}

/** Draws a bar below the longest label that ends before `limit`. The page's script chooses again when it zooms. */
function drawBar({ fault, from, to, healed }: Bar, y: number, limit: number): string {
  const labels = listLabels(fault).map(
    (text) => [text, Math.ceil(text.length * LABEL_CHAR_WIDTH) + LABEL_GAP] as const,
  );
  const [label = ''] = labels.find(([, needed]) => needed <= limit - from) ?? [];
  const classes = `bar ${faultClass(fault.kind)}${fault.tookEffect === false ? ' missed' : ''}`;
  // The gap separates faults that follow each other without a pause.
  const width = Math.max(MIN_BAR_WIDTH, Math.min(to, limit - 1) - from);
  const healing = Math.max(0, Math.min(healed, limit - 1) - to);
  return [
    `<g class="fault" data-limit="${roundTime(limit)}">`,
    `<title>${escapeXml(formatTooltip(fault))}</title>`,
    `<metadata>${escapeXml(JSON.stringify(labels))}</metadata>`,
    `<text class="name" x="${roundTime(from)}" y="${y + 11}">${escapeXml(label)}</text>`,
    `<rect class="${classes}" x="${roundTime(from)}" y="${y + 14}" width="${round(width)}" data-to="${roundTime(to)}" height="4" rx="1"/>`,
    healed > to
      ? `<rect class="${faultClass(fault.kind)}" x="${roundTime(to)}" y="${y + 15.5}" width="${round(healing)}" data-to="${roundTime(healed)}" height="1"/>`
      : '',
    '</g>',
  ].join('');
}

/** Returns the labels of a fault from the longest to the shortest, without the name that its row has. */
function listLabels({ name, text, shape, nodes }: FaultSpan): string[] {
  const details = text.startsWith(name) ? text.slice(name.length).trim() : text;
  // The nodes of a partition are those that it cuts off, which a shape such as `majority` would misname.
  const brief =
    name === 'partition' ? details.slice(shape.length).trim() : [shape, ...nodes].join(' ');
  const labels = [details, brief, name === 'member' ? shape : nodes.join(' ') || shape];
  return [...new Set(labels)].filter((label) => label !== '' && label !== name);
}

/** Formats a tooltip such as `kill one {n2}, 1.20 s from 3.400 s: killed 1`. */
function formatTooltip({ text, tookEffect, counters = {}, fromNs, toNs }: FaultSpan): string {
  const effects = Object.entries(counters).map(([name, n]) => `${name} ${count(n)}`);
  const effect =
    tookEffect === false ? ': had no effect' : effects.length > 0 ? `: ${effects.join(', ')}` : '';
  return `${text}, ${duration((toNs - fromNs) / 1e6)} from ${formatSeconds(fromNs)}${effect}`;
}

/**
 * Draws bands behind a plot, so that a dip lines up with its cause. A standing fault has none, and neither has a kind
 * that is in force for most of the chart.
 */
export function drawFaultBands(
  rows: readonly FaultRow[],
  axis: TimeAxis,
  top: number,
  height: number,
): string[] {
  const maxWidth = MAX_SHADED_SHARE * (axis.x(axis.toNs) - axis.x(axis.fromNs));
  const bands = rows
    .map(({ lanes }) =>
      lanes.flat().filter(({ fault }) => !fault.isStanding && fault.toNs >= axis.fromNs),
    )
    .filter((bars) => measureUnion(bars) <= maxWidth)
    .flat()
    .toSorted((a, b) => b.to - b.from - (a.to - a.from))
    .map(
      ({ fault, from, to }) =>
        `<rect class="${faultClass(fault.kind)}" ${spanAttributes(from, to, MIN_BAR_WIDTH)} y="${top}" height="${height}"/>`,
    );
  // The opacity applies to the group, so a shorter band covers a longer one instead of mixing their colours.
  return bands.length === 0 ? [] : ['<g class="band">', ...bands, '</g>'];
}

function measureUnion(extents: readonly Extent[]): number {
  let width = 0;
  let end = -Infinity;
  for (const { from, to } of extents.toSorted((a, b) => a.from - b.from)) {
    width += Math.max(0, to - Math.max(from, end));
    end = Math.max(end, to);
  }
  return width;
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
