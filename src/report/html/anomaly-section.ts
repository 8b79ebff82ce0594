/**
 * Renders each anomaly with its explanation, a timeline, the evidence table, and the states or transactions involved.
 */
import { violationLines } from '../violation-text.ts';
import { count, plural } from '../../base/format.ts';
import type { Value } from '../../base/operation.ts';
import type { Call } from '../../checkers/calls.ts';
import type { RefutationCase } from '../../checkers/elle/explain-refutation.ts';
import { interleaveSignatures } from '../../checkers/signature.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { type AnomalyWalk, type CheckSettings, walkAnomaly } from '../../checkers/walk-anomaly.ts';
import { cycleFigure } from '../charts/cycle-figure.ts';
import { formatMoment } from '../event-text.ts';
import { faultsNearAnomaly } from '../faults-near.ts';
import { type ContextLine, selectContext } from '../text.ts';
import { type ShownTransaction, casesIn, edgesIn, transactionsIn } from '../transaction-text.ts';
import { headline, describeEvidenceSize, isNonlinearizable } from '../verdict-text.ts';
import { type Html, type Part, html, trusted } from './html.ts';
import { formatResult, formatInvocation, displayValue } from './operations.ts';
import type { ReportInput } from './report-input.ts';
import { stepsFigure } from './steps-figure.ts';
import { table } from './tables.ts';
import { renderContext } from './verdict-section.ts';
import { describeStates, walkSection } from './walk-section.ts';
import { type Window, type WindowOperation, selectWindow } from './window.ts';
import { type WindowContext, windowFigure, windowLegend, windowScale } from './window-figure.ts';
import { assertionLines } from '../assertion-text.ts';
import { suiteFailureLines } from '../suite-text.ts';
import { findAssertionDetail } from '../../checkers/assertions/evidence.ts';

/** The number of anomalies shown in full. The rest get one line each. */
const MAX_DETAILED = 8;
const MAX_LISTED = 200;

/** The parts of the history that anomaly diagrams need. */
export interface AnomalyContext extends Pick<WindowContext, 'faults' | 'timed'> {
  readonly history: ReportInput['history'];
  readonly operations: readonly Call[];
  /**
   * The checker settings, or undefined if `operations` is incomplete, in which case no step-by-step view is rendered.
   */
  readonly checkSettings: CheckSettings | undefined;
  readonly causes: readonly ContextLine[];
}

/** Renders the anomalies, or returns undefined if there are none. */
export function anomaliesSection(
  anomalies: readonly Anomaly[],
  context: AnomalyContext,
): Html | undefined {
  if (anomalies.length === 0) return undefined;
  const ordered = interleaveSignatures(anomalies);
  const rest = ordered.slice(MAX_DETAILED);
  const detailed = ordered.slice(0, MAX_DETAILED);
  return html`${detailed.some(isCycle) && HOW_TO_READ_CYCLES}
  ${detailed.map((anomaly) => renderAnomaly(anomaly, context, anomalies.length === 1))}
  ${
    rest.length > 0 &&
    html`<section>
      <h2>${plural(rest.length, 'more anomaly', 'more anomalies')}</h2>
      <ul>
        ${rest.slice(0, MAX_LISTED).map((anomaly) => html`<li>${headline(anomaly)}: ${anomaly.why}</li>`)}
      </ul>
      ${rest.length > MAX_LISTED && html`<p class="soft">and ${count(rest.length - MAX_LISTED)} more</p>`}
    </section>`
  }`;
}

/** Renders one anomaly. `only` means that there is no other anomaly, so the page heading already names this one. */
function renderAnomaly(anomaly: Anomaly, context: AnomalyContext, only: boolean): Html {
  const { detail = {} } = anomaly;
  const { operations, checkSettings } = context;
  const walk = checkSettings && walkAnomaly(anomaly, operations, checkSettings);
  const evidenceEvents = [...anomaly.operations, ...(anomaly.optional ?? [])];
  const evidenceHasCulprit = walk !== undefined && evidenceEvents.includes(walk.stuck);
  // No single call violates an assertion, so a timeline would mark an arbitrary one.
  const window = findAssertionDetail(anomaly)
    ? undefined
    : selectWindow(anomaly, operations, evidenceHasCulprit ? walk.stuck : undefined);
  const totalOperations = detail['of'];
  const chart = cycleFigure(anomaly);
  const txns = transactionsIn(anomaly);
  const violation = [
    ...violationLines(anomaly),
    ...suiteFailureLines(anomaly),
    ...assertionLines(anomaly),
  ];
  return html`<section>
    <h2><span class="bad">✘</span> ${only ? 'Why' : headline(anomaly)}</h2>
    ${isNonlinearizable(anomaly) && anomaly.form !== undefined && html`<p>Anomaly: <b>${anomaly.form}</b></p>`}
    ${violation.length > 0 && html`<div class="wide" tabindex="0"><pre>${violation.join('\n')}</pre></div>`}
    <p>
      ${violation.length > 0 ? '' : casesIn(anomaly).length > 0 ? String(detail['introduction']) : chart === undefined ? anomaly.why : cycleIntroduction(anomaly)}
    </p>
    ${renderContext(selectContext(context.causes, anomaly))} ${stepsFigure(anomaly)}
    ${typeof totalOperations === 'number' && html`<p class="soft">${describeEvidenceSize(anomaly, totalOperations)}</p>`}
    ${chart !== undefined && html`<figure><div class="wide" tabindex="0">${trusted(chart)}</div></figure>`}
    ${chart === undefined && txns.map(({ name, text }) => html`<p><b>${name}</b> ${text}</p>`)}
    ${renderEdgeList(anomaly)} ${casesIn(anomaly).map(renderCase)}
    ${window !== undefined && chart === undefined && renderTimeline(window, context, evidenceHasCulprit ? walk : undefined)}
    ${renderFaults(faultsNearAnomaly(context.history, anomaly))}
    ${walk !== undefined && !evidenceHasCulprit && renderPrefixEnd(walk, context)}
    ${walk === undefined && renderStates(detail)}
    ${window !== undefined && evidenceTable(window, context.timed, txns)} ${renderLog(detail)}
  </section>`;
}

function renderFaults(near: readonly string[]): Html | undefined {
  if (near.length === 0) return undefined;
  return html`<dl>
    <dt>faults near</dt>
    <dd>${near.map((fault) => html`<div>${fault}</div>`)}</dd>
  </dl>`;
}

/** Returns the introduction of a cycle's explanation. The sentences about its edges appear below the diagram. */
function cycleIntroduction(anomaly: Anomaly): string {
  const { why } = anomaly;
  const [first] = edgesIn(anomaly);
  const at = first === undefined ? -1 : why.indexOf(first.why);
  return at <= 0 ? why : why.slice(0, at).trim();
}

/** The number of responses drawn before the non-linearizable one when the evidence involves other operations. */
const RESPONSES_DRAWN = 6;

/** Renders the end of the longest linearizable prefix of the history. */
function renderPrefixEnd(walk: AnomalyWalk, context: AnomalyContext): Html | undefined {
  const last = walk.steps.slice(-RESPONSES_DRAWN);
  const before = last.flatMap(({ event }) => event ?? []);
  const open = last.at(-1)?.next.map(({ event }) => event) ?? [];
  const pendingEvents = open.filter((event) => event !== walk.stuck);
  const window = selectWindow(
    { type: 'nonlinearizable', operations: [...before, ...pendingEvents, walk.stuck] },
    context.operations,
  );
  return (
    window &&
    html`<h3>End of the longest linearizable prefix</h3>
      ${renderTimeline(window, context, walk)}`
  );
}

function renderTimeline(
  window: Window,
  context: AnomalyContext,
  walk: AnomalyWalk | undefined,
): Html {
  const omittedNote =
    window.hidden > 0
      ? ` ${plural(window.hidden, 'more operation')} on this key in the window ${window.hidden === 1 ? 'is' : 'are'} not drawn.`
      : '';
  const remark = (event: number): string | undefined => walk && describeStates(event, walk);
  return html`<div class="case">
    <figure>
      <div class="wide">${windowFigure(window, { ...context, remark })}</div>
      <p class="detail" aria-live="polite"></p>
      ${windowLegend(window, walk !== undefined)}
      <figcaption>
        Each row is a process, and each bar is an operation from invocation to response. Hover over
        a bar or focus it with Tab for details.${omittedNote}
      </figcaption>
    </figure>
    ${walk !== undefined && walkSection(walk, context.operations, windowScale(window))}
  </div>`;
}

/** Renders the evidence as a table, in invocation order. */
function evidenceTable(
  { operations, problem }: Window,
  timed: boolean,
  txns: readonly ShownTransaction[],
): Html {
  const rows = operations.filter(({ role }) => role !== 'near');
  const unit = timed ? ', ms' : ' event';
  const columns = [
    { name: 'event', numeric: true },
    { name: 'operation' },
    { name: 'process' },
    { name: `from${unit}`, numeric: true },
    { name: `to${unit}`, numeric: true },
    { name: '' },
  ];
  const cells = rows.map((operation): Part[] => {
    const { invoke, end, marked, role } = operation;
    const txn = txns.find(({ event }) => event === invoke.index);
    return [
      invoke.index,
      txn === undefined
        ? `${formatInvocation(operation)} → ${formatResult(operation)}`
        : html`<b>${txn.name}</b> ${txn.text}`,
      `${invoke.process}${invoke.node === undefined ? '' : ` on ${invoke.node}`}`,
      formatMoment(invoke, timed),
      end === undefined ? '' : formatMoment(end, timed),
      marked && txn === undefined ? `✘ ${problem}` : ROLE_REMARKS[role],
    ];
  });
  return html`<details>
    <summary>The evidence as a table</summary>
    ${table(columns, cells, Infinity)}
  </details>`;
}

const ROLE_REMARKS: Readonly<Record<WindowOperation['role'], string>> = {
  strong: '',
  optional: 'indeterminate',
  related: 'tried to write the observed value',
  near: '',
};

/** Lists the states that were possible before the operation that cannot be linearized. */
function renderStates({ states: possible }: Readonly<Record<string, unknown>>): Html | undefined {
  if (!Array.isArray(possible) || possible.length === 0) return undefined;
  const stateList = possible.map((state) => displayValue(state as Value)).join(', ');
  return html`<p>
    Before this response the key could hold <code>${stateList}</code>. None of these states explains
    the response.
  </p>`;
}

/** Returns whether an anomaly is drawn as a cycle of transactions rather than as operations on a key. */
function isCycle(anomaly: Anomaly): boolean {
  return cycleFigure(anomaly) !== undefined;
}

const HOW_TO_READ_CYCLES = html`<p class="soft">
  In the diagrams, each row is a process and each box is a transaction from invocation to
  completion, in event order (not to scale). Dashed boxes failed or are indeterminate. An arrow from
  T1 to T2 is ww if T2 overwrote T1's write, wr if T2 read T1's write, and rw if T1 read a version
  that T2 replaced. Hover over an arrow for its explanation.
</p>`;

/** Lists the explanation of each edge in an anomaly's dependency cycle. */
function renderEdgeList(anomaly: Anomaly): Html | undefined {
  const edges = edgesIn(anomaly);
  if (edges.length === 0) return undefined;
  return html`<ol>
      ${edges.map(({ why }) => html`<li>${why}</li>`)}
    </ol>
    <p>Each of these transactions would have to precede itself, which is a contradiction.</p>`;
}

function renderCase({ condition, summary, cycle }: RefutationCase): Html {
  return html`<p>${condition} <code>${summary}</code></p>
    <ol>
      ${cycle.map(({ why }) => html`<li>${why}</li>`)}
    </ol>`;
}

function renderLog({ log }: Readonly<Record<string, unknown>>): Html | undefined {
  return Array.isArray(log) ? html`<pre>${log.slice(-20).map(String).join('\n')}</pre>` : undefined;
}
