/**
 * Draws the time around an anomaly to scale. Each process has a row, and each operation has a bar from invocation to
 * response, open-ended if it is indeterminate. Other operations on the key provide context, and each bar has a tooltip.
 */
import { duration, formatSeconds } from '../../base/format.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { formatCompact, ticks } from '../charts/axis.ts';
import { drawFaultBands, drawFaultRows, layOutFaults, measureRows } from '../charts/fault-bars.ts';
import { round, WIDTH } from '../charts/frame.ts';
import { verticalGridLine } from '../charts/plots.ts';
import type { FaultSpan } from '../charts/run-series.ts';
import { truncate } from '../../base/truncate.ts';
import { escapeXml } from '../../base/escape-xml.ts';
import { type Html, trusted } from './html.ts';
import { type LegendEntry, renderLegend } from './legend.ts';
import { formatResult, formatInvocation, type Operation } from './operations.ts';
import type { Window, WindowOperation } from './window.ts';

const LEFT_MARGIN = 118;
const RIGHT_MARGIN = 16;
const PLOT_WIDTH = WIDTH - LEFT_MARGIN - RIGHT_MARGIN;
const ROW_HEIGHT = 36;
/** The character widths for regular and bold text. Labels are mostly digits, which are wide. */
const CHAR_WIDTH = 6.7;
const BOLD_CHAR_WIDTH = 7.5;

/** The information about the run that an anomaly's diagram needs besides the operations that it draws. */
export interface WindowContext {
  /** The faults of the whole run. */
  readonly faults: readonly FaultSpan[];
  /** Whether the history has timestamps. If not, event indices serve as times in ms. */
  readonly timed: boolean;
  readonly remark?: Remark;
}

interface View {
  readonly window: Window;
  readonly x: (ns: number) => number;
  readonly remark: Remark;
  readonly timed: boolean;
  readonly rowsTop: number;
  readonly bottom: number;
}

/** Returns the function that maps a time to an x coordinate. */
export function windowScale({ fromNs, toNs }: Window): (ns: number) => number {
  return (ns) => LEFT_MARGIN + (PLOT_WIDTH * (ns - fromNs)) / (toNs - fromNs);
}

/** A function that returns an additional sentence for an operation's tooltip. */
export type Remark = (event: number) => string | undefined;

export function windowFigure(
  window: Window,
  { faults, timed, remark = () => undefined }: WindowContext,
): Html {
  const { operations, fromNs, toNs } = window;
  const evidence = operations.filter(({ role }) => role !== 'near');
  const processes = [...new Set([...listProcesses(evidence), ...listProcesses(operations)])];
  const axis = { x: windowScale(window), fromNs, toNs };
  const faultRows = layOutFaults(faults, axis);
  const rowsTop = 12 + measureRows(faultRows);
  const bottom = rowsTop + processes.length * ROW_HEIGHT;
  const view: View = { window, x: axis.x, remark, timed, rowsTop, bottom };
  const height = bottom + 42;
  const lines = [
    `<svg class="window" viewBox="0 0 ${WIDTH} ${height}" role="group" aria-label="The operations around the anomaly, a row per process">`,
    ...drawTimeAxis(view),
    ...drawFaultBands(faultRows, axis, rowsTop, bottom - rowsTop),
    ...drawFaultRows(faultRows, axis, 6),
    ...operations.flatMap((o) => (o.marked ? highlightColumn(o, view) : [])),
    ...processes.flatMap((process, row) => processRow(process, row, view)),
    `<line class="now" x1="0" x2="0" y1="6" y2="${bottom}" visibility="hidden"/>`,
    '</svg>',
  ];
  return trusted(lines.join('\n'));
}

/** Highlights the time span of the non-linearizable operation across all rows. */
function highlightColumn({ invoke, end }: WindowOperation, { x, window, bottom }: View): string[] {
  const from = Math.max(LEFT_MARGIN, x(invoke.time));
  const width = Math.max(10, x(Math.min(end?.time ?? window.toNs, window.toNs)) - from);
  return [
    `<rect class="here" x="${round(from)}" y="6" width="${round(width)}" height="${bottom - 6}"/>`,
  ];
}

const legendBar = (classes: string): string =>
  `<g class="op ${classes}"><rect x="1" y="1" width="24" height="10" rx="2"/></g>`;

/** Renders the legend of an anomaly's diagram. `hasSteps` means that the diagram has a step-by-step view. */
export function windowLegend({ operations, hidden, problem }: Window, hasSteps: boolean): Html {
  const hasRole = (role: WindowOperation['role']): boolean =>
    operations.some((o) => o.role === role && !o.marked);
  const isIndeterminate = ({ end, role }: WindowOperation): boolean =>
    role !== 'optional' && (end === undefined || end.type === 'info');
  const entries: (LegendEntry | false)[] = [
    operations.some(({ marked }) => marked) && [legendBar('marked'), `✘ ${problem}`],
    hasRole('strong') && [legendBar('strong'), 'other evidence'],
    hasRole('optional') && [legendBar('optional'), 'indeterminate; neither outcome is valid'],
    hasRole('related') && [legendBar('related'), '◆ tried to write the observed value'],
    operations.some(isIndeterminate) && [legendBar('near open'), 'indeterminate'],
    (hasRole('near') || hidden > 0) && [legendBar('near'), 'other operations on this key'],
    hasSteps && [legendBar('near running'), 'pending at the current response'],
  ];
  return renderLegend(entries.filter((entry) => entry !== false));
}

/** Returns the distinct processes in sorted order. */
function listProcesses(operations: readonly Operation[]): (number | string)[] {
  return [...new Set(operations.map(({ invoke }) => invoke.process))].toSorted(compareProcesses);
}

function compareProcesses(a: number | string, b: number | string): number {
  return typeof a === 'number' && typeof b === 'number' ? a - b : String(a) < String(b) ? -1 : 1;
}

/** Draws the time axis, in ms since the start of the window or in event indices. */
function drawTimeAxis({ window: { fromNs, toNs }, timed, x, bottom }: View): string[] {
  const begin = timed ? fromNs / 1e6 : Math.ceil(fromNs / 1e6);
  const marks = ticks(toNs / 1e6 - begin, 8).filter((mark) => timed || Number.isInteger(mark));
  const label = timed
    ? `milliseconds since ${formatSeconds(fromNs, 6)} into the run`
    : 'event index (the history has no real timestamps)';
  return [
    ...marks.flatMap((mark) =>
      verticalGridLine(
        x((begin + mark) * 1e6),
        formatCompact(timed ? mark : begin + mark),
        6,
        bottom,
      ),
    ),
    `<text class="label" x="${LEFT_MARGIN + PLOT_WIDTH / 2}" y="${bottom + 33}" text-anchor="middle">${label}</text>`,
  ];
}

function processRow(process: number | string, row: number, view: View): string[] {
  const y = view.rowsTop + row * ROW_HEIGHT;
  const operations = view.window.operations.filter(({ invoke }) => invoke.process === process);
  const node = operations[0]?.invoke.node;
  let nextFreeX = LEFT_MARGIN;
  const bars = operations.flatMap((operation, i) => {
    const rest = operations.slice(i + 1);
    const evidence = rest.find(({ role }) => role !== 'near');
    const { lines, labelEnd } = drawBar(
      operation,
      { next: rest[0], nextEvidence: evidence, y, free: nextFreeX },
      view,
    );
    nextFreeX = Math.max(nextFreeX, labelEnd);
    return lines;
  });
  const name = `process ${process}${node === undefined ? '' : `, ${node}`}`;
  return [
    `<text class="node" x="${LEFT_MARGIN - 8}" y="${y + 25}" text-anchor="end">${escapeXml(truncate(name, 18))}</text>`,
    `<line class="axis" x1="${LEFT_MARGIN}" y1="${y + ROW_HEIGHT}" x2="${WIDTH - RIGHT_MARGIN}" y2="${y + ROW_HEIGHT}"/>`,
    ...bars,
  ];
}

/** A bar's position in its row: the bars that follow it, and where there is space for a label. */
interface BarPosition {
  readonly next: WindowOperation | undefined;
  /** The next operation in the row that is part of the evidence, whose label must not be overlapped. */
  readonly nextEvidence: WindowOperation | undefined;
  readonly y: number;
  readonly free: number;
}

function drawBar(
  o: WindowOperation,
  { next, nextEvidence: evidence, y, free: nextFreeX }: BarPosition,
  { window, x, remark, timed }: View,
): { readonly lines: string[]; readonly labelEnd: number } {
  const isIndeterminate = o.end === undefined || o.end.type === 'info';
  const endNs = isIndeterminate ? window.toNs : Math.min(o.end?.time ?? window.toNs, window.toNs);
  const from = Math.max(LEFT_MARGIN, x(o.invoke.time));
  // Evidence bars get a larger minimum width so that they stay visible on a long axis.
  const minWidth = o.marked ? 10 : o.role === 'near' ? 3 : 7;
  const width = Math.max(minWidth, Math.min(WIDTH - RIGHT_MARGIN, x(endNs)) - from);
  const availableChars = (before: WindowOperation | undefined): number => {
    const until = before === undefined ? WIDTH - RIGHT_MARGIN : labelStart(before, x);
    return from < nextFreeX ? 0 : Math.floor((until - from - 4) / CHAR_WIDTH);
  };
  const text = operationLabel(o);
  const label = fitLabel(o, text, availableChars(next), availableChars(evidence));
  const labelX = Math.min(
    from,
    WIDTH - RIGHT_MARGIN - label.length * (o.marked ? BOLD_CHAR_WIDTH : CHAR_WIDTH),
  );
  const classes = [
    'op',
    o.role,
    ...(o.marked ? ['marked'] : []),
    ...(isIndeterminate ? ['open'] : []),
  ];
  const lines = [
    `<g class="${classes.join(' ')}" data-op="${o.invoke.index}" tabindex="0"><title>${escapeXml(formatTooltip(o, window, timed, remark(o.invoke.index)))}</title>`,
    `<rect x="${round(from)}" y="${y + 16}" width="${round(width)}" height="13" rx="2"/>`,
    ...(label === ''
      ? []
      : [`<text class="name" x="${round(labelX)}" y="${y + 12}">${escapeXml(label)}</text>`]),
    '</g>',
  ];
  return { lines, labelEnd: label === '' ? 0 : labelX + (label.length + 1) * CHAR_WIDTH };
}

function operationLabel(o: WindowOperation): string {
  return `${o.marked ? '✘ ' : o.role === 'related' ? '◆ ' : ''}${formatInvocation(o)} → ${formatResult(o)}`;
}

/** Returns the x coordinate of a label: that of its bar, shifted left if it would overflow the right edge. */
function labelStart(o: WindowOperation, x: View['x']): number {
  const width = o.marked ? Math.min(operationLabel(o).length, 26) * BOLD_CHAR_WIDTH : 0;
  return Math.min(x(o.invoke.time), WIDTH - RIGHT_MARGIN - width);
}

/**
 * Truncates a bar's label to the available space. The non-linearizable operation is always labelled, the label of other
 * evidence may extend to the next piece of evidence, and the remaining bars are labelled only if the whole label fits.
 */
function fitLabel(
  { role, marked }: WindowOperation,
  text: string,
  space: number,
  spaceToNextEvidence: number,
): string {
  if (role === 'near') return text.length <= space ? text : '';
  if (marked) return truncate(text, Math.max(space, 26));
  const maxLength = Math.min(spaceToNextEvidence, Math.max(space, 26));
  return maxLength < 5 ? '' : truncate(text, maxLength);
}

const ROLE_DESCRIPTIONS: Readonly<Record<WindowOperation['role'], string>> = {
  strong: '. Part of the evidence',
  optional: '. It is indeterminate, and neither outcome is valid',
  related: '. It tried to write the observed value',
  near: '',
};

/** Returns an operation's tooltip. */
function formatTooltip(
  o: WindowOperation,
  window: Window,
  timed: boolean,
  remarkText?: string,
): string {
  const { invoke, end } = o;
  const formatTime = ({ time, index }: HistoryEvent): string =>
    timed ? `${(time / 1e6).toFixed(3)} ms` : `event ${index}`;
  const durationText =
    end === undefined || !timed ? '' : ` (${duration((end.time - invoke.time) / 1e6)})`;
  const timeRange =
    end === undefined
      ? `from ${formatTime(invoke)}, no response`
      : `from ${formatTime(invoke)} to ${formatTime(end)}${durationText}`;
  const role = o.marked ? `. It ${window.problem}` : ROLE_DESCRIPTIONS[o.role];
  const subject = `process ${invoke.process}${invoke.node === undefined ? '' : ` on ${invoke.node}`}`;
  return `event ${invoke.index}, ${subject}: ${formatInvocation(o)} → ${formatResult(o)}, ${timeRange}${role}.${remarkText === undefined ? '' : ` ${remarkText}.`}`;
}
