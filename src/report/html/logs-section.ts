/** Renders the nodes' logs as one table in time order, together with the faults and the evidence of the anomalies. */
import { count, plural } from '../../base/format.ts';
import type { LogExcerpt, NodeExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import { timeUnit } from '../charts/frame.ts';
import type { RunSeries } from '../charts/run-series.ts';
import { type Html, html } from './html.ts';
import { formatInvocation, formatResult, type Operation } from './operations.ts';
import type { ReportInput } from './report-input.ts';

interface Row {
  readonly timeNs: number;
  /** The node, or undefined for an event that stays visible whichever nodes are selected. */
  readonly node?: string | undefined;
  readonly line?: number;
  readonly kind: 'output' | 'event' | 'operation' | 'anomalous';
  readonly text: string;
}

/** The maximum number of operations, and of other events, that are shown among the log lines. */
const MAX_EVENTS = 300;

export function logsSection(
  { focus, nodes }: LogExcerpt,
  input: ReportInput,
  series: RunSeries,
  operations: readonly Operation[],
): Html {
  const distance = ({ timeNs }: Row): number => Math.abs(timeNs - focus.timeNs);
  const groups = [eventRows(nodes, input, series), evidenceRows(input, operations)];
  const events = groups.flatMap((group) => {
    const nearest = new Set(
      group.toSorted((a, b) => distance(a) - distance(b)).slice(0, MAX_EVENTS),
    );
    return group.filter((row) => nearest.has(row));
  });
  const omittedEvents = groups.flat().length - events.length;
  const output = nodes.flatMap(({ node, lines }) =>
    lines.map((line): Row => ({ ...line, node, kind: 'output' })),
  );
  const rows = [...events, ...output].toSorted((a, b) => a.timeNs - b.timeNs);
  const focused = rows.findLast(({ timeNs }) => timeNs <= focus.timeNs);
  const unitNs = timeUnit(series).ns;
  const renderRow = (row: Row): Html => {
    const { timeNs, node = '', line, kind, text } = row;
    // prettier-ignore
    return html`<tr class="${kind}${row === focused && ' focus'}" data-at="${timeNs / unitNs}"><td class="n">${seconds(timeNs)}</td><td>${node}</td><td class="n">${line}</td><td>${text}</td></tr>\n`;
  };
  return html`<section class="logs">
    <h2>Logs around ${focus.name}, at ${seconds(focus.timeNs)} s</h2>
    <div class="tools">
      <input type="search" placeholder="search" aria-label="Search the logs" />
      ${nodes.map(({ node }) => html`<label><input type="checkbox" value="${node}" checked />${node}</label>`)}
      <button type="button">back to ${seconds(focus.timeNs)} s</button>
      <span class="soft" role="status"></span>
    </div>
    <div class="lines" tabindex="0">
      <table>
        <thead>
          <tr>
            <th scope="col" class="n">seconds</th>
            <th scope="col">node</th>
            <th scope="col" class="n">line</th>
            <th scope="col">text</th>
          </tr>
        </thead>
        <tbody>
          ${rows.map(renderRow)}
        </tbody>
      </table>
    </div>
    <p class="soft">
      ${nodes.map(describeRange).join(' ')}
      ${omittedEvents > 0 && `${plural(omittedEvents, 'more distant event')} omitted.`} Long lines
      are truncated (…). The complete logs are in the run's nodes directory.
      ${input.plan?.sim === undefined && 'The time of a line is when hermes saw it, which can be later than the event that it describes.'}
    </p>
  </section>`;
}

function seconds(ns: number): string {
  return (ns / 1e9).toFixed(3);
}

function describeRange({ node, lines, total }: NodeExcerpt): string {
  const first = lines[0];
  const last = lines.at(-1);
  if (total === 0) return `${node}: no output.`;
  if (first === undefined || last === undefined) return `${node}: the log is incomplete.`;
  if (lines.length === total)
    return `${node}: ${total === 1 ? '' : 'all '}${plural(total, 'line')}.`;
  return `${node}: lines ${count(first.line)} to ${count(last.line)} (${seconds(first.timeNs)} to ${seconds(last.timeNs)} s), ${count(total - lines.length)} omitted.`;
}

/** Returns the starts, kills and exits of nodes, and the beginning and end of every fault. */
function eventRows(
  nodes: readonly NodeExcerpt[],
  { history, samples }: ReportInput,
  { faults }: RunSeries,
): Row[] {
  const event = (timeNs: number, text: string, node?: string): Row => ({
    timeNs,
    node,
    kind: 'event',
    text,
  });
  const latest = new Map(history.nemesis.map(({ value }) => [value.id, value]));
  const faultRows = faults.flatMap(({ id, kind, text, fromNs, toNs, counters }) => {
    const fault = latest.get(id);
    // The history does not record when a rolling kill reaches each node.
    const killed = kind === 'kill' && fault?.['shape'] !== 'rolling' ? (fault?.nodes ?? []) : [];
    const begin = [
      event(fromNs, `▼ ${text}`),
      ...killed.map((node) => event(fromNs, '✗ killed', node)),
    ];
    const end = [
      event(toNs, `▲ end of ${text}`),
      ...killed.map((node) => event(toNs, '● restarted', node)),
    ];
    return counters === undefined ? begin : [...begin, ...end];
  });
  const exits = samples
    .filter(({ type }) => type === 'exit')
    .map(({ time, node, signal, code }) =>
      event(
        Number(time),
        `✗ exited (${typeof signal === 'string' ? signal : `code ${String(code)}`})`,
        String(node),
      ),
    );
  const starts = nodes.flatMap(({ node, startNs }) =>
    startNs === undefined ? [] : [event(startNs, '● started', node)],
  );
  return [...starts, ...faultRows, ...exits];
}

function evidenceRows({ verdict: { anomalies } }: ReportInput, all: readonly Operation[]): Row[] {
  const cited = new Set(
    anomalies.flatMap(({ operations, optional = [] }) => [...operations, ...optional]),
  );
  const anomalous = new Set(anomalies.map(({ operations }) => operations.at(-1)));
  return all
    .filter(({ invoke }) => cited.has(invoke.index))
    .flatMap((operation): Row[] => {
      const { index, process, key, node, time } = operation.invoke;
      const name = `process ${process}: ${formatInvocation(operation)}${key === undefined ? '' : ` on key ${key}`}`;
      const isWrong = anomalous.has(index);
      const text = `${isWrong ? '✘ ' : ''}${name} → ${formatResult(operation)}`;
      const timeNs = operation.end?.time ?? time;
      return [
        { timeNs: time, node, kind: 'operation', text: `${name} begins` },
        { timeNs, node, kind: isWrong ? 'anomalous' : 'operation', text },
      ];
    });
}
