/**
 * Renders a trace as an SVG sequence diagram, in which each arrow slopes down from where its message was sent to where
 * it arrived. The file is self-contained and supports light and dark themes.
 */
import { plural } from '../format.ts';
import type { TraceEvent } from '../trace-event.ts';
import { wrap } from '../wrap.ts';
import { escapeXml } from '../escape-xml.ts';
import {
  type Arrow,
  CLIENTS,
  type Mark,
  markBeside,
  type Row,
  type RowOptions,
  buildRows,
} from './rows.ts';
import { SVG_STYLE } from './svg-style.ts';
import {
  type TimeFormat,
  createTimeFormat,
  type DrawOptions,
  openNote,
  footerLines,
} from './times.ts';

export interface SvgOptions extends RowOptions, DrawOptions {}

const LEFT = 84;
/** The minimum and maximum width of a replica's column, in pixels. */
const REPLICA_COLUMN_WIDTH = [230, 460] as const;
const CLIENT_COLUMN_WIDTH = [190, 320] as const;
const ROW_HEIGHT = 26;
const TOP = 58;
/** The space to the right of the last replica, which holds its state labels. */
const RIGHT_MARGIN = 200;
const LINE_HEIGHT = 18;

/** Returns the SVG source. The output is deterministic. */
export function drawSvg(events: readonly TraceEvent[], options: SvgOptions = {}): string {
  const { lanes, rows, end, remarks } = buildRows(events, options);
  const headroom = options.title === undefined ? 0 : 30;
  const canvas = new SvgCanvas(lanes, rows, createTimeFormat(rows, options), headroom);
  const finalStates = [...end].map(([key, states], i) =>
    canvas.states(end.size > 1 ? key : 'end', states, i),
  );
  const columns = Math.floor((canvas.width - 32) / NOTE_CHAR_WIDTH);
  const notes = footerLines(remarks, options).flatMap((note) => wrap(note, columns));
  const bottom = canvas.bottom + finalStates.length * ROW_HEIGHT;
  const height = bottom + notes.length * LINE_HEIGHT + 16;
  const title = options.title ?? 'Messages between replicas';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${canvas.width} ${height}" width="${canvas.width}" height="${height}" role="img" aria-labelledby="title summary">`,
    `<title id="title">${escapeXml(title)}</title>`,
    `<desc id="summary">${escapeXml(summary(lanes, rows))}</desc>`,
    `<style>${SVG_STYLE}</style>`,
    ARROW_HEADS,
    `<rect class="page" width="${canvas.width}" height="${height}"/>`,
    ...(options.title === undefined
      ? []
      : [`<text class="title" x="16" y="28">${escapeXml(title)}</text>`]),
    ...canvas.lanes(),
    ...canvas.arrows(),
    ...canvas.marks(),
    ...finalStates.flat(),
    ...notes.map(
      (note, i) =>
        `<text class="note" x="16" y="${bottom + (i + 1) * LINE_HEIGHT}">${escapeXml(note)}</text>`,
    ),
    '</svg>',
    '',
  ].join('\n');
}

/** Describes the diagram for screen readers. */
function summary(lanes: readonly string[], rows: readonly Row[]): string {
  const replicas = lanes.filter((lane) => lane !== CLIENTS);
  const messages = rows.filter((row): row is Arrow => row.kind === 'message');
  const lostCount = messages.filter(({ fate }) => fate === 'lost').length;
  const crashes = rows.filter((row) => row.kind === 'mark' && row.tone === 'crash').length;
  return [
    `${plural(messages.length, 'message')} between ${replicas.join(', ') || 'no replicas'}`,
    lostCount > 0 ? `, ${lostCount} lost` : '',
    crashes > 0 ? `, ${plural(crashes, 'crash', 'crashes')}` : '',
    '.',
  ].join('');
}

const ARROW_HEADS = `<defs>${['message', 'request', 'reply', 'fail']
  .map(
    (name) =>
      `<marker id="head-${name}" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="8" markerHeight="8" orient="auto-start-reverse"><path class="head ${name}" d="M0 0 8 4 0 8z"/></marker>`,
  )
  .join('')}</defs>`;

/** Lays out the columns and rows of a sequence diagram, and renders its SVG elements. */
class SvgCanvas {
  readonly width: number;
  readonly bottom: number;
  readonly #lanes: readonly string[];
  readonly #rows: readonly Row[];
  readonly #clock: TimeFormat;
  readonly #x = new Map<string, number>();
  readonly #y: number[] = [];
  readonly #top: number;

  constructor(lanes: readonly string[], rows: readonly Row[], clock: TimeFormat, headroom: number) {
    this.#lanes = lanes;
    this.#rows = rows;
    this.#clock = clock;
    this.#top = headroom + 34;
    const widths = columnWidths(rows);
    let x = LEFT;
    for (const lane of lanes) {
      this.#x.set(lane, x + (lane === CLIENTS ? 40 : 0));
      x += lane === CLIENTS ? widths.clients : widths.lane;
    }
    this.width = Math.max(x - widths.lane, LEFT + widths.lane) + RIGHT_MARGIN;
    let y = headroom + TOP;
    rows.forEach((row, i) => {
      if (i > 0 && !this.#isBeside(i)) y += ROW_HEIGHT;
      this.#y.push(y);
    });
    this.bottom = y + ROW_HEIGHT;
  }

  lanes(): string[] {
    return this.#lanes.flatMap((lane) => {
      const x = this.#at(lane);
      const name = `<text class="name" x="${x}" y="${this.#top - 12}">${escapeXml(lane)}</text>`;
      return [name, ...(lane === CLIENTS ? [] : this.#lifeline(lane, x))];
    });
  }

  /** Renders all lines before all labels, so that the labels stay readable. */
  arrows(): string[] {
    const renderedArrows = this.#rows.flatMap((row, i) =>
      row.kind === 'mark' || row.kind === 'gap' ? [] : [this.#arrow(row, this.#y[i] as number)],
    );
    return [
      ...renderedArrows.flatMap(({ lines }) => lines),
      ...renderedArrows.map(({ label }) => label),
    ];
  }

  /** Renders the time labels and the annotations on each replica's lifeline, which are drawn on top of the arrows. */
  marks(): string[] {
    let last: string | undefined;
    return this.#rows.flatMap((row, i) => {
      const y = this.#y[i] as number;
      const text = this.#clock.text(row.at);
      const time =
        text === last ? [] : [`<text class="time" x="${LEFT - 22}" y="${y + 4}">${text}</text>`];
      last = text;
      if (row.kind === 'gap')
        return [`<text class="gap" x="${LEFT}" y="${y + 4}">⋮ ${escapeXml(row.text)} ⋮</text>`];
      return [...time, ...(row.kind === 'mark' ? this.#mark(row, y) : [])];
    });
  }

  /** Renders the final state of a key at each replica. */
  states(label: string, states: ReadonlyMap<string, string>, index: number): string[] {
    const y = this.bottom + index * ROW_HEIGHT;
    const drawnStates = [...states].filter(([node]) => this.#x.has(node));
    return [
      `<text class="time" x="${LEFT - 22}" y="${y + 4}">${escapeXml(label)}</text>`,
      ...drawnStates.flatMap(([node, text]) => pill(this.#at(node), y, 'end', text)),
    ];
  }

  #at(lane: string): number {
    return this.#x.get(lane) as number;
  }

  #isBeside(i: number): boolean {
    const previousRow = this.#rows[i - 1];
    if (previousRow === undefined || previousRow.kind === 'mark' || previousRow.kind === 'gap')
      return false;
    return markBeside(previousRow, this.#rows[i], this.#lanes) !== undefined;
  }

  /** Renders a replica's lifeline, which is dotted while it is down. */
  #lifeline(lane: string, x: number): string[] {
    const parts: string[] = [];
    let from = this.#top;
    let wasDown = false;
    const drawSegmentTo = (y: number): void => {
      parts.push(
        `<line class="life${wasDown ? ' down' : ''}" x1="${x}" y1="${from}" x2="${x}" y2="${y}"/>`,
      );
      from = y;
    };
    this.#rows.forEach((row, i) => {
      const isNowDown = isDown(row, lane);
      if (isNowDown === undefined || isNowDown === wasDown) return;
      drawSegmentTo(this.#y[i] as number);
      wasDown = isNowDown;
    });
    drawSegmentTo(this.bottom);
    return parts;
  }

  #mark(mark: Mark, y: number): string[] {
    const x = this.#at(mark.node);
    if (mark.tone === 'crash')
      return [
        `<path class="cross" d="M${x - 6} ${y - 6}l12 12m0 -12l-12 12"/>`,
        ...pill(x, y, 'crash', mark.text),
      ];
    return pill(x, y, mark.tone === 'state' ? stateClass(mark.text) : mark.tone, mark.text);
  }

  #arrow(arrow: Arrow, y: number): { lines: string[]; label: string } {
    const from = this.#at(arrow.from);
    const to = this.#at(arrow.to);
    const startY = arrow.kind === 'message' ? Math.min(y, this.#y[arrow.sentRow] ?? y) : y;
    const arrived = arrow.fate === 'arrived';
    // The arrow of a message that was not delivered stops short of the recipient.
    const lengthFraction = arrived ? 1 : 0.6;
    const x = from + (to - from) * lengthFraction;
    const end = startY + (y - startY) * lengthFraction;
    const kind = arrow.outcome === 'fail' || arrow.outcome === 'info' ? 'fail' : arrow.kind;
    const head = arrow.fate === 'lost' ? '' : ` marker-end="url(#head-${kind})"`;
    const line = `<line class="arrow ${kind} ${arrow.fate}" x1="${from}" y1="${startY}" x2="${x}" y2="${end}"${head}/>`;
    const cross =
      arrow.fate === 'lost'
        ? [`<path class="cross" d="M${x - 5} ${end - 5}l10 10m0 -10l-10 10"/>`]
        : [];
    return { lines: [line, ...cross], label: this.#label(arrow, startY, y) };
  }

  /**
   * Renders the label along the arrow, near its head. It goes above a rightward arrow and below a leftward one, so that
   * a response does not cross it. Labels of client requests and replies go above the left end.
   */
  #label(arrow: Arrow, startY: number, y: number): string {
    const text = escapeXml(arrowLabel(arrow));
    if (arrow.kind !== 'message')
      return `<text class="label" x="${this.#at(CLIENTS) - 30}" y="${y - ABOVE_ARROWHEAD}">${text}</text>`;
    const from = this.#at(arrow.from);
    const to = this.#at(arrow.to);
    const rightward = from < to;
    const slope = (y - startY) / (to - from);
    const clearance = arrow.fate === 'arrived' ? ABOVE_LINE : ABOVE_ARROWHEAD;
    const offset = Math.hypot(1, slope) * (rightward ? -clearance : BELOW_LINE);
    const x = to + (rightward ? -BESIDE_ARROWHEAD : BESIDE_ARROWHEAD);
    const labelY = round(y + slope * (x - to) + offset);
    const angle = round((Math.atan(slope) * 180) / Math.PI);
    return `<text class="label" text-anchor="${rightward ? 'end' : 'start'}" transform="translate(${x} ${labelY}) rotate(${angle})">${text}</text>`;
  }
}

/**
 * Offsets for placing an arrow's label, in pixels: above the line, below the line, above the arrowhead and beside the
 * arrowhead.
 */
const ABOVE_LINE = 5;
const BELOW_LINE = 13;
const ABOVE_ARROWHEAD = 8;
const BESIDE_ARROWHEAD = 16;

function arrowLabel(arrow: Arrow): string {
  const outcome =
    arrow.fate === 'open' ? ` (${openNote(arrow)})` : arrow.fate === 'lost' ? ' (lost)' : '';
  return (arrow.labels[0] as string) + outcome;
}

/** Computes the column widths from their labels. */
function columnWidths(rows: readonly Row[]): { readonly lane: number; readonly clients: number } {
  const widest = { mark: 0, message: 0, client: 0 };
  for (const row of rows) {
    if (row.kind === 'gap') continue;
    const category = row.kind === 'mark' || row.kind === 'message' ? row.kind : 'client';
    const text = row.kind === 'mark' ? row.text : arrowLabel(row);
    // Only state labels share a row with an arrow, so other annotations, such as view changes, do not affect the width.
    if (row.kind !== 'mark' || row.tone === 'state')
      widest[category] = Math.max(widest[category], Array.from(text).length * CHAR_WIDTH);
  }
  const clamp = ([least, most]: readonly [number, number], width: number): number =>
    Math.round(Math.min(most, Math.max(least, width)));
  return {
    lane: clamp(REPLICA_COLUMN_WIDTH, widest.mark + widest.message + 3 * BESIDE_ARROWHEAD),
    clients: clamp(CLIENT_COLUMN_WIDTH, widest.client + BESIDE_ARROWHEAD),
  };
}

function round(x: number): number {
  return Math.round(x * 10) / 10;
}

/** Returns whether the replica is down from this row on, or undefined if the row does not affect it. */
function isDown(row: Row, node: string): boolean | undefined {
  if (row.kind === 'gap') return row.down.has(node);
  if (row.kind !== 'mark' || row.node !== node) return undefined;
  return row.tone === 'crash' ? true : row.tone === 'restart' ? false : undefined;
}

/** The width of one character in a note. */
const NOTE_CHAR_WIDTH = 7.3;

/** The average character width, used to size the box behind a label. */
const CHAR_WIDTH = 6.7;

function pill(x: number, y: number, tone: string, text: string): string[] {
  const width = Math.round(Array.from(text).length * CHAR_WIDTH + 12);
  return [
    `<rect class="pill ${tone}" x="${x + 8}" y="${y - 9}" width="${width}" height="18" rx="5"/>`,
    `<text class="said" x="${x + 14}" y="${y + 4}">${escapeXml(text)}</text>`,
  ];
}

/** Returns the CSS class for a key's state, which highlights keys that are readable. */
function stateClass(text: string): string {
  return /(^|\s)V(?=\s|=|$)/.test(text) ? 'valid' : 'busy';
}
