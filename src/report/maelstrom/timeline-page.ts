/**
 * Renders a timeline with a column for each client and a box for each operation, from invocation to completion. Time
 * runs downwards, one row per event.
 */
import { count, duration, formatSeconds } from '../../base/format.ts';
import type { TestEvent } from '../../maelstrom/history.ts';
import { valueText } from '../../maelstrom/store/history-text.ts';
import { type Html, html } from '../html/html.ts';
import { page } from '../html/page.ts';
import { truncate } from '../../base/truncate.ts';
import { type Operation, pairOperations } from './operations.ts';

/** The maximum number of operations in `timeline.html`. More would make the page slow to open. */
const MAX_OPERATIONS = 10_000;
const ROW_HEIGHT = 17;
const COLUMN_WIDTH = 128;

const STYLE = [
  'main{max-width:none}#timeline{position:relative;font:11px/1.3 ui-monospace,"DejaVu Sans Mono",Consolas,monospace;margin-top:30px}',
  '#timeline b{position:sticky;top:0;z-index:1;display:inline-block;box-sizing:border-box;padding:3px 4px;background:var(--page)}',
  '.call{position:absolute;box-sizing:border-box;overflow:hidden;padding:1px 4px;border-radius:2px;text-decoration:none;color:#1f2430;overflow-wrap:anywhere}',
  '.call.ok{background:#8fc7fd}.call.info{background:#ffbd59}.call.fail{background:#feb5da}.call.open{background:#d9dce2}.call:target{outline:3px solid var(--bad)}',
].join('');

export interface Timeline {
  readonly title: string;
  readonly history: readonly TestEvent[];
  /** The test's concurrency. A client keeps its column when it continues as a new process. */
  readonly clients: number;
}

export function timelinePage({ title, history, clients }: Timeline): string {
  const all = pairOperations(history);
  const shown = all.slice(0, MAX_OPERATIONS);
  const rows = new Map(history.map(({ index }, row) => [index, row]));
  const columns = [...new Set(shown.map((o) => clientIndex(o, clients)))].toSorted((a, b) => a - b);
  const last = shown.at(-1)?.end ?? history.at(-1);
  const height = ROW_HEIGHT * ((rows.get(last?.index ?? 0) ?? 0) + 2);
  const nodes = new Map(shown.map((o) => [clientIndex(o, clients), o.invoke.node]));
  const positionStyle = (o: Operation): string => {
    const from = rows.get(o.invoke.index) ?? 0;
    const to = rows.get(o.end?.index ?? Infinity) ?? rows.size;
    const left = COLUMN_WIDTH * columns.indexOf(clientIndex(o, clients));
    return `left:${left}px;top:${ROW_HEIGHT * (from + 2)}px;width:${COLUMN_WIDTH - 4}px;height:${ROW_HEIGHT * (to - from) - 1}px`;
  };
  const body = html`<h1>${title}</h1>
    <p class="soft">
      Time runs downwards, one row per event. Blue operations succeeded, orange ones are
      indeterminate, and pink ones failed.
      ${all.length > MAX_OPERATIONS && `Only the first ${count(MAX_OPERATIONS)} of ${count(all.length)} requests are shown.`}
    </p>
    <div id="timeline" style="width:${COLUMN_WIDTH * columns.length}px;height:${height}px">
      ${columns.map((client) => html`<b style="width:${COLUMN_WIDTH}px">${client} → ${nodes.get(client) ?? ''}</b>`)}
      ${shown.map((o) => box(o, positionStyle(o)))}
    </div>`;
  return page(title, body, { script: '', style: STYLE });
}

function clientIndex({ invoke: { process } }: Operation, clients: number): number {
  return Number(process) % clients;
}

function box({ invoke, end }: Operation, style: string): Html {
  const value = valueText(end?.type === 'ok' ? end : invoke);
  const took =
    end === undefined
      ? 'still pending when the test ended'
      : `${end.type} after ${duration((end.time - invoke.time) / 1e6)}`;
  const why = end?.exception ?? (end?.error === undefined ? '' : JSON.stringify(end.error));
  const title = [
    `${invoke.f} ${truncate(value, 800)}`,
    `${took}, ${formatSeconds(invoke.time)} after the test began`,
    `process ${invoke.process}, event ${invoke.index}`,
    ...(why === '' ? [] : [truncate(why, 800)]),
  ];
  const id = `i${invoke.index}`;
  return html`<a
    class="call ${end?.type ?? 'open'}"
    id="${id}"
    href="#${id}"
    style="${style}"
    title="${title.join('\n')}"
    >${invoke.f} ${value === 'nil' ? '' : truncate(value, 160)}</a
  >`;
}
