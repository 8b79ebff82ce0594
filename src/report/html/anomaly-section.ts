/** Explains anomalies: the reason, a drawing over time, the evidence as a table, states, transactions. Pure. */
import { count, plural } from '../../base/figures.ts';
import type { Value } from '../../base/operation.ts';
import type { Call } from '../../checkers/calls.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { type AnomalyWalk, type Judgement, walkAnomaly } from '../../checkers/walk-anomaly.ts';
import { cycleFigure } from '../charts/cycle-figure.ts';
import { momentOf } from '../told.ts';
import { type ShownTransaction, edgesIn, transactionsIn } from '../transaction-text.ts';
import { headline, suffices } from '../verdict-text.ts';
import { type Html, type Part, html, trusted } from './html.ts';
import { answered, asked, shownValue } from './operations.ts';
import { table } from './tables.ts';
import { outlook, walkSection } from './walk-section.ts';
import { type Window, type WindowOperation, windowOf } from './window.ts';
import { type Around, windowFigure, windowKey, windowScale } from './window-figure.ts';

/** Anomalies that are shown in full. The others get a line each. */
const MOST_SHOWN = 8;
const MOST_NAMED = 200;

/** What the drawings of anomalies need of the history. */
export interface Scene extends Pick<Around, 'faults' | 'timed'> {
  readonly operations: readonly Call[];
  /** Undefined: `operations` are not all of the history, and cannot be walked through. */
  readonly judgement: Judgement | undefined;
}

/** Undefined: there are no anomalies. */
export function anomaliesSection(anomalies: readonly Anomaly[], scene: Scene): Html | undefined {
  if (anomalies.length === 0) return undefined;
  const rest = anomalies.slice(MOST_SHOWN);
  const shown = anomalies.slice(0, MOST_SHOWN);
  return html`${shown.some(isCycle) && HOW_TO_READ_CYCLES}
  ${shown.map((anomaly) => one(anomaly, scene, anomalies.length === 1))}
  ${
    rest.length > 0 &&
    html`<section>
      <h2>${plural(rest.length, 'more anomaly', 'more anomalies')}</h2>
      <ul>
        ${rest.slice(0, MOST_NAMED).map((anomaly) => html`<li>${headline(anomaly)}: ${anomaly.why}</li>`)}
      </ul>
      ${rest.length > MOST_NAMED && html`<p class="soft">and ${count(rest.length - MOST_NAMED)} more</p>`}
    </section>`
  }`;
}

/** `only`: the head of the page already names this anomaly. */
function one(anomaly: Anomaly, scene: Scene, only: boolean): Html {
  const { detail = {} } = anomaly;
  const { operations, judgement } = scene;
  const walk = judgement && walkAnomaly(anomaly, operations, judgement);
  const named = [...anomaly.operations, ...(anomaly.optional ?? [])];
  const together = walk !== undefined && named.includes(walk.stuck);
  const window = windowOf(anomaly, operations, together ? walk.stuck : undefined);
  const of = detail['of'];
  const figure = cycleFigure(anomaly);
  const txns = transactionsIn(anomaly);
  return html`<section>
    <h2><span class="bad">✘</span> ${only ? 'Why' : headline(anomaly)}</h2>
    <p>${figure === undefined ? anomaly.why : meaningOf(anomaly)}</p>
    ${typeof of === 'number' && html`<p class="soft">${suffices(anomaly, of)}</p>`}
    ${figure !== undefined && html`<figure><div class="wide" tabindex="0">${trusted(figure)}</div></figure>`}
    ${figure === undefined && txns.map(({ name, text }) => html`<p><b>${name}</b> ${text}</p>`)}
    ${steps(anomaly)}
    ${window !== undefined && figure === undefined && drawing(window, scene, together ? walk : undefined)}
    ${walk !== undefined && !together && prefixEnd(walk, scene)}
    ${walk === undefined && states(detail)}
    ${window !== undefined && evidence(window, scene.timed, txns)} ${logged(detail)}
  </section>`;
}

/** The first part of the explanation of a cycle. The sentences on its edges stand below the drawing. */
function meaningOf(anomaly: Anomaly): string {
  const { why } = anomaly;
  const [first] = edgesIn(anomaly);
  const at = first === undefined ? -1 : why.indexOf(first.why);
  return at <= 0 ? why : why.slice(0, at).trim();
}

/** Answers that are drawn before the impossible one, where the evidence is about other operations. */
const ANSWERS_DRAWN = 6;

/** The end of the longest prefix of the history for which an order exists. */
function prefixEnd(walk: AnomalyWalk, scene: Scene): Html | undefined {
  const last = walk.steps.slice(-ANSWERS_DRAWN);
  const before = last.flatMap(({ event }) => event ?? []);
  const open = last.at(-1)?.next.map(({ event }) => event) ?? [];
  const running = open.filter((event) => event !== walk.stuck);
  const window = windowOf({ operations: [...before, ...running, walk.stuck] }, scene.operations);
  return (
    window &&
    html`<h3>Where the last order ends</h3>
      ${drawing(window, scene, walk)}`
  );
}

function drawing(window: Window, scene: Scene, walk: AnomalyWalk | undefined): Html {
  const hidden =
    window.hidden > 0
      ? ` ${plural(window.hidden, 'more operation')} of this key in the window ${window.hidden === 1 ? 'is' : 'are'} not drawn.`
      : '';
  const remark = (event: number): string | undefined => walk && outlook(event, walk);
  return html`<div class="case">
    <figure>
      <div class="wide">${windowFigure(window, { ...scene, remark })}</div>
      <p class="detail" aria-live="polite"></p>
      ${windowKey(window, walk !== undefined)}
      <figcaption>
        A row per process, a bar per operation from its call to its answer. Point at a bar, or move
        to it with Tab, to read it in full.${hidden}
      </figcaption>
    </figure>
    ${walk !== undefined && walkSection(walk, scene.operations, windowScale(window))}
  </div>`;
}

/** The evidence in the order of calls. */
function evidence({ operations }: Window, timed: boolean, txns: readonly ShownTransaction[]): Html {
  const rows = operations.filter(({ role }) => role !== 'near');
  const unit = timed ? ', ms' : ' event';
  const columns = [
    { name: 'event', figures: true },
    { name: 'operation' },
    { name: 'process' },
    { name: `from${unit}`, figures: true },
    { name: `to${unit}`, figures: true },
    { name: '' },
  ];
  const cells = rows.map((operation): Part[] => {
    const { invoke, end, marked, role } = operation;
    const txn = txns.find(({ event }) => event === invoke.index);
    return [
      invoke.index,
      txn === undefined
        ? `${asked(operation)} → ${answered(operation)}`
        : html`<b>${txn.name}</b> ${txn.text}`,
      `${invoke.process}${invoke.node === undefined ? '' : ` on ${invoke.node}`}`,
      momentOf(invoke, timed),
      end === undefined ? '' : momentOf(end, timed),
      marked && txn === undefined ? '✘ cannot be placed' : REMARKS[role],
    ];
  });
  return html`<details>
    <summary>The evidence as a table</summary>
    ${table(columns, cells, Infinity)}
  </details>`;
}

const REMARKS: Readonly<Record<WindowOperation['role'], string>> = {
  strong: '',
  optional: 'may or may not have happened',
  related: 'asked for the value that was seen',
  near: '',
};

/** The states that were possible before the operation that cannot be placed. */
function states({ states: possible }: Readonly<Record<string, unknown>>): Html | undefined {
  if (!Array.isArray(possible) || possible.length === 0) return undefined;
  const shown = possible.map((state) => shownValue(state as Value)).join(', ');
  return html`<p>
    Before its answer the key could hold: <code>${shown}</code>. After it: nothing fits.
  </p>`;
}

/** True: the anomaly is drawn as a cycle of transactions, not as operations on a key. */
function isCycle(anomaly: Anomaly): boolean {
  return cycleFigure(anomaly) !== undefined;
}

const HOW_TO_READ_CYCLES = html`<p class="soft">
  In the drawings: a row per process, a box per transaction from its invocation to its completion,
  in the order of events (not to scale); dashed: its outcome is not known, or it failed. ww:
  overwrote; wr: read what the other wrote; rw: saw a version that the other replaced. Point at an
  arrow to read why it holds.
</p>`;

/** Why each edge holds. */
function steps(anomaly: Anomaly): Html | undefined {
  const sentences = edgesIn(anomaly);
  if (sentences.length === 0) return undefined;
  return html`<ol>
      ${sentences.map(({ why }) => html`<li>${why}</li>`)}
    </ol>
    <p>So each of them comes before itself.</p>`;
}

function logged({ log }: Readonly<Record<string, unknown>>): Html | undefined {
  return Array.isArray(log) ? html`<pre>${log.slice(-20).map(String).join('\n')}</pre>` : undefined;
}
