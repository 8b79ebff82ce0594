/** Draws the steps that led to an anomaly as a sequence diagram. It uses HTML, in which a long statement can wrap. */
import { plural } from '../../base/format.ts';
import { findTrace, type TraceLine } from '../../checkers/steps/step-events.ts';
import { selectLines, shorten } from '../../checkers/steps/trace-text.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { type Html, html } from './html.ts';

interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly text: string;
  readonly kind: 'request' | 'reply' | 'fault';
}

const CLIENTS = 'clients';
const MAX_LABEL_LENGTH = 300;

export function stepsFigure(anomaly: Anomaly): Html | undefined {
  const trace = findTrace(anomaly);
  if (trace === undefined) return undefined;
  const lanes = listLanes(trace.lines);
  const locate = (lane: string): number => (100 * (lanes.indexOf(lane) + 0.5)) / lanes.length;
  const drawRow = (line: TraceLine | number): Html | Html[] => {
    if (typeof line === 'number') return html`<li class="omitted">… ${plural(line, 'step')}</li>`;
    return listArrows(line).map(({ from, to, text, kind }) => {
      const start = locate(from);
      const end = locate(to);
      const direction = start === end ? '' : start < end ? 'right' : 'left';
      const width = start === end ? 100 - start : Math.abs(end - start);
      const label = shorten(text, trace.name, MAX_LABEL_LENGTH);
      return html`<li
        class="${kind} ${direction}"
        style="margin-left:${Math.min(start, end)}%;width:${width}%"
        title="${from} → ${to}"
      >
        <span>${line.call && html`<b>${line.call}</b> `}${label}</span>
      </li>`;
    });
  };
  return html`<figure class="wide" tabindex="0">
    <figcaption>The steps on key ${trace.name}</figcaption>
    <div class="sequence" style="--lanes:${lanes.length}">
      <div>${lanes.map((lane) => html`<b>${lane}</b>`)}</div>
      <ol>
        ${selectLines(trace.lines).map(drawRow)}
      </ol>
    </div>
  </figure>`;
}

/** The dependencies come last, so that requests point to the right. */
function listLanes(lines: readonly TraceLine[]): string[] {
  const arrows = lines.flatMap(listArrows).filter(({ kind }) => kind !== 'reply');
  return [...new Set([...arrows.map(({ from }) => from), ...arrows.map(({ to }) => to)])];
}

function listArrows(line: TraceLine): Arrow[] {
  const { service } = line;
  if (line.type === 'call')
    return [{ from: CLIENTS, to: service, text: line.text, kind: 'request' }];
  if (line.type === 'return')
    return [{ from: service, to: CLIENTS, text: line.text, kind: 'reply' }];
  if (line.type === 'fault') {
    const text = line.step ? `${line.text}: ${line.step.text}` : line.text;
    return [{ from: service, to: service, text, kind: 'fault' }];
  }
  const { to, text, reply } = line.step;
  const request: Arrow = { from: service, to, text, kind: 'request' };
  return reply ? [request, { from: to, to: service, text: reply, kind: 'reply' }] : [request];
}
