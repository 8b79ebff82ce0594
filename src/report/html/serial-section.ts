/** Renders the comparison with serial runs: a matrix of the pairs, each linked to its difference and its sequence diagram. */
import { plural } from '../../base/format.ts';
import type { Comparison, Difference, SubjectResult } from '../../checkers/serial/comparison.ts';
import {
  describeGroup,
  describeReplays,
  listDecisions,
} from '../../checkers/serial/difference-text.ts';
import { groupByStatement } from '../../checkers/serial/list-differences.ts';
import {
  findKeyTrace,
  isExempt,
  nameSubject,
  type Subject,
} from '../../checkers/serial/serial-events.ts';
import { describeCompared } from '../serial-text.ts';
import { type Html, html } from './html.ts';
import type { ReportInput } from './report-input.ts';
import { traceFigure } from './steps-figure.ts';

const STATUSES: Readonly<
  Record<SubjectResult['status'], { label: string; tone: string; meaning: string }>
> = {
  state: { label: '✘ state', tone: 'bad', meaning: 'no serial order leaves this state' },
  outcome: { label: '✘ outcome', tone: 'doubt', meaning: 'only the outcomes of the calls differ' },
  unconfirmed: { label: '? unconfirmed', tone: 'doubt', meaning: 'a difference was not confirmed' },
  inconclusive: {
    label: '? inconclusive',
    tone: 'doubt',
    meaning: 'a result could not be compared',
  },
  untried: { label: 'untried', tone: 'soft', meaning: 'no experiment was completed' },
  serial: { label: '✔', tone: 'good', meaning: 'every result matches a serial order' },
};

export function serialSection({ verdict: { comparison }, history }: ReportInput): Html | undefined {
  if (comparison === undefined) return undefined;
  const { subjects, differences, masked, unmet, notes = [] } = comparison;
  const groups = [...Map.groupBy(differences, ({ kind }) => kind).values()].flatMap(
    groupByStatement,
  );
  const others = subjects.filter(
    ({ name }) => !differences.some(({ subject }) => subject === name),
  );
  return html`<section>
    <h2>Comparison with serial runs</h2>
    <p>hermes compared ${describeCompared(comparison)}.</p>
    ${renderMatrix(comparison)}
    ${unmet.map(({ problem, remedy }) => html`<p class="doubt">Not covered: ${problem} (${remedy}).</p>`)}
    ${notes.map((note) => html`<p>Note: ${note}.</p>`)}
    <details>
      <summary>${plural(masked.length, 'masked path')}</summary>
      <pre>${masked.join('\n') || 'Every value was compared.'}</pre>
    </details>
    ${
      differences.length > 0 &&
      listDecisions(comparison).map(
        ([purpose, line]) =>
          html`<p>${purpose}</p>
            <pre>${line}</pre>`,
      )
    }
    ${others.map((subject) => renderSubject(subject, history))}
    ${groups.map((group) => [
      group.length > 1 && html`<h2>${describeGroup(group)}</h2>`,
      group.map(renderDifference),
    ])}
  </section>`;
}

function renderMatrix({ actions, subjects, atomic }: Comparison): Html {
  const renderCell = (subject: Subject): Html => {
    const result = subjects.find(({ name }) => name === nameSubject(subject));
    if (result === undefined)
      return html`<td class="soft">${isExempt(subject, atomic) ? 'exempt' : '–'}</td>`;
    const { label, tone, meaning } = STATUSES[result.status];
    if (result.key === undefined) return html`<td class="${tone}">${label}</td>`;
    return html`<td>
      <a class="${tone}" href="#key-${result.key}" title="${result.name}: ${meaning}">${label}</a>
    </td>`;
  };
  const renderRow = (action: string): Html =>
    html`<tr>
      <th scope="row">${action}</th>
      ${actions.map((other) => renderCell([action, other]))} ${renderCell([action])}
    </tr>`;
  return html`<div class="wide" id="pairs">
    <table class="matrix">
      <caption>
        Select a result to see its sequence diagram.
      </caption>
      <tr>
        <td></td>
        ${actions.map((action) => html`<th scope="col">${action}</th>`)}
        <th scope="col"><i>interrupted</i></th>
      </tr>
      ${actions.map(renderRow)}
    </table>
  </div>`;
}

function renderDifference(difference: Difference): Html {
  const { key, subject, kind, explanation, trace } = difference;
  const { tone, meaning } = STATUSES[kind];
  return html`<div id="key-${key}">
    <h3><span class="${tone}">✘</span> ${subject}: ${meaning}</h3>
    <pre>${explanation.join('\n')}</pre>
    <p class="soft">It ${describeReplays(difference)}. <a href="#pairs">Back to the pairs</a></p>
    ${trace && traceFigure(trace)}
  </div>`;
}

/** These are numerous, so the style shows only the one that the reader has selected. */
function renderSubject(subject: SubjectResult, history: ReportInput['history']): Html | undefined {
  const { key, name, status, why, compared } = subject;
  if (key === undefined) return undefined;
  const trace = findKeyTrace(history, key);
  return html`<div id="key-${key}" class="on-demand">
    <h3>${name}: ${STATUSES[status].meaning}</h3>
    ${why !== undefined && html`<pre>${why}</pre>`}
    <p class="soft">
      ${plural(compared, 'result was', 'results were')} compared.
      <a href="#pairs">Back to the pairs</a>
    </p>
    ${trace && traceFigure(trace)}
  </div>`;
}
