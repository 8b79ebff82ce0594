/** Draws the steps that led to an anomaly as a sequence diagram. */
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { plural } from '../../base/format.ts';
import type { TraceEvent } from '../../base/trace-event.ts';
import { findTrace, type TraceLine } from '../../checkers/steps/step-events.ts';
import { selectLines, shorten } from '../../checkers/steps/trace-text.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { type Html, html } from './html.ts';

const MAX_LABEL_LENGTH = 64;

export function stepsFigure(anomaly: Anomaly): Html | undefined {
  const trace = findTrace(anomaly);
  if (trace === undefined) return undefined;
  const lines = selectLines(trace.lines);
  const events = lines.flatMap((line, i) =>
    typeof line === 'number' ? [] : toEvents(line, i, trace.name),
  );
  const omitted = trace.lines.length - lines.filter((line) => typeof line !== 'number').length;
  const notes = omitted === 0 ? [] : [`${plural(omitted, 'step')} omitted`];
  const svg = drawSvg(events, { title: `The steps on key ${trace.name}`, notes, keyless: true });
  // As an image, the drawing cannot restyle the page.
  const source = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  return html`<figure>
    <div class="wide" tabindex="0">
      <img src="${source}" alt="A sequence diagram of the steps above" />
    </div>
  </figure>`;
}

function toEvents(line: TraceLine, index: number, key: string): TraceEvent[] {
  const { service: node, call } = line;
  const at = line.timeNs / 1000;
  const cut = (text: string): string => shorten(text, key, MAX_LABEL_LENGTH);
  if (line.type === 'fault') return [{ type: 'fault', at, node, kind: line.text, begins: true }];
  const client = { at, node, op: call?.charCodeAt(0) ?? 0, client: call ?? '' };
  if (line.type === 'call') return [{ ...client, type: 'request', text: cut(line.text) }];
  if (line.type === 'return')
    return [{ ...client, type: 'reply', text: cut(line.text), outcome: line.outcome }];
  const { to, text, reply } = line.step;
  const exchange = (from: string, receiver: string, label: string): TraceEvent[] => {
    const message = { at, id: `${index} ${from}`, kind: cut(call ? `${call}: ${label}` : label) };
    return [
      { ...message, type: 'send', node: from, to: receiver },
      { ...message, type: 'receive', node: receiver, from },
    ];
  };
  return [...exchange(node, to, text), ...(reply ? exchange(to, node, reply) : [])];
}
