/**
 * Renders a trace as a sequence diagram for a terminal. Time runs downward, each replica is a column, and each message
 * is an arrow drawn at its arrival time.
 */
import { truncate } from '../truncate.ts';
import type { TraceEvent } from '../trace-event.ts';
import { wrap } from '../wrap.ts';
import {
  type Arrow,
  CLIENTS,
  type Gap,
  type Mark,
  type Row,
  markBeside,
  type RowOptions,
  buildRows,
} from './rows.ts';
import { createTimeFormat, type DrawOptions, sentNote, footerLines } from './times.ts';

export interface TextOptions extends RowOptions, DrawOptions {
  /** The width in characters. Defaults to 100, or more if the replicas need it. */
  readonly columns?: number;
}

const DEFAULT_COLUMNS = 100;
const MIN_LANE_WIDTH = 12;
const MAX_LANE_WIDTH = 26;

/** Returns the diagram as text with a trailing newline. The output is deterministic. */
export function drawText(events: readonly TraceEvent[], options: TextOptions = {}): string {
  const { lanes, rows, end, remarks } = buildRows(events, options);
  const clock = createTimeFormat(rows, options);
  const canvas = new TextCanvas(lanes, rows, clock.width, options.columns ?? DEFAULT_COLUMNS);
  const lines = [canvas.names(clock.unit)];
  let last: string | undefined;
  const time = (at: number): string => {
    const text = clock.text(at);
    if (text === last) return '';
    last = text;
    return text;
  };
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i] as Row;
    if (row.kind === 'gap') lines.push(canvas.gap(row));
    else if (row.kind === 'mark') lines.push(canvas.mark(time(row.at), row));
    else {
      const mark = markBeside(row, rows[i + 1], lanes);
      if (mark !== undefined) i++;
      lines.push(canvas.arrow(time(row.at), row, mark, sentNote(rows, i - (mark ? 1 : 0), clock)));
    }
  }
  for (const [key, states] of end) lines.push(canvas.states(end.size > 1 ? key : 'end', states));
  const title = options.title === undefined ? [] : [options.title, ''];
  const columns = options.columns ?? DEFAULT_COLUMNS;
  const notes = footerLines(remarks, options).flatMap((note) => wrap(note, columns));
  const footer = notes.length === 0 ? [] : ['', ...notes];
  return [...title, ...lines, ...footer, ''].map((line) => line.trimEnd()).join('\n');
}

/** Lays out the columns of a sequence diagram and renders it as lines of text. */
class TextCanvas {
  readonly #x = new Map<string, number>();
  readonly #gutter: number;
  readonly #width: number;
  readonly #lane: number;
  #down: ReadonlySet<string> = new Set();

  constructor(lanes: readonly string[], rows: readonly Row[], gutter: number, columns: number) {
    this.#gutter = gutter;
    const clients = lanes[0] === CLIENTS ? clientWidth(rows) : 0;
    const nodes = lanes.filter((lane) => lane !== CLIENTS);
    const leftMargin = gutter + 2 + clients;
    // The last replica's column needs space on its right for state labels and notes.
    const availableWidth = Math.floor((columns - leftMargin) / Math.max(1, nodes.length));
    const lane = Math.max(MIN_LANE_WIDTH, Math.min(MAX_LANE_WIDTH, availableWidth));
    this.#lane = lane;
    if (clients > 0) this.#x.set(CLIENTS, gutter + 2);
    nodes.forEach((node, i) => this.#x.set(node, leftMargin + i * lane));
    this.#width = Math.max(columns, leftMargin + nodes.length * lane);
  }

  names(unit: string): string {
    const line = this.#blank(unit, true);
    for (const [name, x] of this.#x) put(line, name === CLIENTS ? x : x - 1, name);
    return line.join('');
  }

  gap({ text, down }: Gap): string {
    this.#down = down;
    const line = this.#blank('⋮');
    for (const x of this.#x.values()) line[x] = '⋮';
    put(line, Math.max(...this.#x.values()) - text.length - 3, ` ${text} `);
    return line.join('');
  }

  mark(time: string, mark: Mark): string {
    const line = this.#blank(time);
    this.#write(line, mark);
    return line.join('');
  }

  arrow(time: string, arrow: Arrow, mark: Mark | undefined, note: string): string {
    const line = this.#blank(time);
    const from = this.#at(arrow.from);
    const to = this.#at(arrow.to);
    if (from === to) {
      put(line, from, `├╮ ${arrow.labels[0] ?? ''}, to itself`);
      return line.join('');
    }
    const step = from < to ? 1 : -1;
    const dash = arrow.fate === 'arrived' ? '─' : '╌';
    // The arrow of a message that was not delivered stops short of the recipient's column.
    const head = arrow.fate === 'arrived' ? to - step : to - 3 * step;
    for (let x = from + step; x !== head; x += step) line[x] = line[x] === '│' ? '┼' : dash;
    line[head] = ARROWHEADS[arrow.fate][step === 1 ? 0 : 1];
    if (arrow.from !== CLIENTS) line[from] = step === 1 ? '├' : '┤';
    const overflowText = this.#label(line, arrow, from, head);
    if (mark !== undefined) this.#write(line, mark);
    const remark = [overflowText, note].filter((part) => part !== '').join(', ');
    if (remark !== '') this.#note(line, remark);
    return line.join('');
  }

  /** Renders the state of a key at each replica. */
  states(label: string, states: ReadonlyMap<string, string>): string {
    const line = this.#blank(label);
    for (const [node, text] of states)
      if (this.#x.has(node)) {
        line[this.#at(node)] = '╧';
        const available = this.#lane - 3;
        const last = node === [...this.#x.keys()].at(-1);
        put(line, this.#at(node) + 2, last ? text : truncate(text, available));
      }
    return line.join('');
  }

  #at(lane: string): number {
    return this.#x.get(lane) as number;
  }

  #blank(label: string, bare = false): string[] {
    const line = Array.from({ length: this.#width }, () => ' ');
    put(line, this.#gutter - label.length, label);
    if (bare) return line;
    for (const [lane, x] of this.#x) if (lane !== CLIENTS && !this.#down.has(lane)) line[x] = '│';
    return line;
  }

  /**
   * Writes an arrow's label between the sender and the first column that it crosses, or wherever it fits. The label of
   * a client request goes at the client's end. Returns the part that did not fit.
   */
  #label(line: string[], arrow: Arrow, from: number, head: number): string {
    const [full = '', ...shorter] = arrow.labels;
    if (arrow.from === CLIENTS) {
      put(line, from, `${full} `);
      return '';
    }
    const lastCrossing = line.findLastIndex((char, x) => char === '┼' && x < from);
    const next = head > from ? line.indexOf('┼', from) : lastCrossing;
    const end = next > 0 && Math.abs(next - from) > full.length + 4 ? next : head;
    const available = Math.abs(end - from) - 3;
    const label = [full, ...shorter].find((text) => text.length <= available) ?? '';
    put(line, Math.ceil((from + end - label.length + 1) / 2), label);
    return label === full ? '' : full.slice(shorter[0]?.length ?? 0).trim();
  }

  #write(line: string[], mark: Mark): void {
    const x = this.#at(mark.node);
    if (mark.tone === 'crash') this.#down = new Set([...this.#down, mark.node]);
    if (mark.tone === 'restart')
      this.#down = new Set([...this.#down].filter((node) => node !== mark.node));
    line[x] = MARK_SYMBOLS[mark.tone];
    put(line, x + 2, mark.text);
  }

  #note(line: string[], note: string): void {
    const end = line.findLastIndex((char) => char !== ' ' && char !== '│');
    put(line, Math.max(end + 2, Math.max(...this.#x.values()) + 2), note);
  }
}

const ARROWHEADS = { arrived: ['▶', '◀'], lost: ['✗', '✗'], open: ['▷', '◁'] } as const;

const MARK_SYMBOLS: Readonly<Record<Mark['tone'], string>> = {
  state: '│',
  view: '═',
  lease: '│',
  timer: '◷',
  crash: '✗',
  restart: '●',
  fault: '!',
  note: '│',
};

/** Returns the width of the clients' column, which holds the text of their requests. */
function clientWidth(rows: readonly Row[]): number {
  const lengths = rows.flatMap((row) =>
    row.kind === 'request' || row.kind === 'reply' ? [(row.labels[0] as string).length] : [],
  );
  const longest = Math.max(...lengths);
  return Math.min(28, Math.max(12, longest + 5));
}

/** Writes text into a line, which grows if necessary. */
function put(line: string[], at: number, text: string): void {
  while (line.length < at) line.push(' ');
  for (const [i, char] of Array.from(text).entries()) line[Math.max(0, at) + i] = char;
}
