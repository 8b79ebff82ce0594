/** Draws the steps that led to an anomaly as a sequence diagram. It uses HTML, in which a long statement can wrap. */
import { plural } from '../../base/format.ts';
import { findTrace, type Trace, type TraceLine } from '../../checkers/steps/step-events.ts';
import { shorten } from '../../checkers/steps/shorten.ts';
import { selectLines, shortenStep } from '../../checkers/steps/trace-text.ts';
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
  return trace && traceFigure(trace);
}

export function traceFigure(trace: Trace): Html {
  const lanes = listLanes(trace);
  const locate = (lane: string): number => (100 * (lanes.indexOf(lane) + 0.5)) / lanes.length;
  const drawRow = (line: TraceLine | number): Html | Html[] => {
    if (typeof line === 'number') return html`<li class="omitted">… ${plural(line, 'step')}</li>`;
    return listArrows(line, trace).map(({ from, to, text, kind }) => {
      const start = locate(from);
      const end = locate(to);
      const direction = start === end ? '' : start < end ? 'right' : 'left';
      const width = start === end ? 100 - start : Math.abs(end - start);
      return html`<li
        class="${kind} ${direction}"
        style="margin-left:${Math.min(start, end)}%;width:${width}%"
        title="${from} → ${to}"
      >
        <span>${line.call && html`<b>${line.call}</b> `}${text}</span>
      </li>`;
    });
  };
  return html`<figure class="wide" tabindex="0">
    <figcaption>
      ${trace.name === '' ? 'The steps around the last triggered fault' : `The steps on key ${trace.name}`}
    </figcaption>
    <div class="sequence" style="--lanes:${lanes.length}">
      <div>${lanes.map((lane) => html`<b>${lane}</b>`)}</div>
      <ol>
        ${selectLines(trace.lines).map(drawRow)}
      </ol>
    </div>
  </figure>`;
}

/** The dependencies come last, so that requests point to the right. */
function listLanes(trace: Trace): string[] {
  const arrows = trace.lines
    .flatMap((line) => listArrows(line, trace))
    .map((arrow) => (arrow.kind === 'reply' ? { from: arrow.to, to: arrow.from } : arrow));
  return [...new Set([...arrows.map(({ from }) => from), ...arrows.map(({ to }) => to)])];
}

function listArrows(line: TraceLine, trace: Trace): Arrow[] {
  const { service } = line;
  if (line.type === 'call' || line.type === 'return') {
    const text = shorten(line.text, trace.name, MAX_LABEL_LENGTH);
    return line.type === 'call'
      ? [{ from: CLIENTS, to: service, text, kind: 'request' }]
      : [{ from: service, to: CLIENTS, text, kind: 'reply' }];
  }
  const text = line.step ? shortenStep(trace, line.step, 'text', MAX_LABEL_LENGTH) : '';
  if (line.type === 'fault')
    return [
      {
        from: service,
        to: service,
        text: text ? `${line.text}: ${text}` : line.text,
        kind: 'fault',
      },
    ];
  const { to, isPushed } = line.step;
  if (isPushed) return [{ from: to, to: service, text, kind: 'reply' }];
  const request: Arrow = { from: service, to, text, kind: 'request' };
  const reply = shortenStep(trace, line.step, 'reply', MAX_LABEL_LENGTH);
  return reply ? [request, { from: to, to: service, text: reply, kind: 'reply' }] : [request];
}
