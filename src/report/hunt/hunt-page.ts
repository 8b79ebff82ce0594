/** Renders the report of a hunt, which links to the reports of its failed runs. */
import { basename, dirname } from 'node:path';
import { count } from '../../base/format.ts';
import { rewriteCommands } from '../../base/invocation.ts';
import { escapeBidi } from '../../base/printable.ts';
import { type FailureGroup, HUNT_FILES, type HuntResult } from '../../harness/hunt/hunt-result.ts';
import { type Html, html, type Part } from '../html/html.ts';
import { page } from '../html/page.ts';
import { table } from '../html/tables.ts';
import { formatRunDate } from '../html/verdict-section.ts';
import { labelRows } from '../text.ts';
import { verdictSign } from '../verdict-sign.ts';
import { coverageLines } from './coverage-lines.ts';
import { formatElapsed } from './elapsed.ts';
import { describeSize } from '../../harness/shrink/shrink-plan.ts';
import { commandLines, groupLines, STATUSES } from './group-lines.ts';
import { adviceLines, describeTime, huntCommand, huntHeadline } from './hunt-summary.ts';

const STYLE = [
  'h2 code{font-size:16px;font-weight:600;margin-left:8px}section p{max-width:none}h2,td a{overflow-wrap:anywhere}.status{white-space:nowrap;font-size:inherit}',
  'dl{grid-template-columns:7em minmax(0,1fr);align-items:baseline}dd pre{margin:2px 0}.log{white-space:pre-wrap;max-height:20em;overflow:auto}',
  '@media (max-width:600px){dl{display:block}dt:not(:empty){margin-top:6px}}',
].join('\n');

export function huntPage(result: HuntResult): string {
  const { system, seed, groups, why, files, notes } = result;
  const { word, tone } = verdictSign(result.valid);
  const date = formatRunDate(result.startedAt.replaceAll(/[-:]|\.\d+/g, ''));
  const subject = [`hunt of ${system}`, `seed ${seed}`, date].filter(Boolean).join(' · ');
  const advice = adviceLines(result).filter(([label]) => !(label in STATUSES));
  const body = html`<header>
      ${files['dir'] !== undefined && html`<nav><a href="${HUNT_FILES.result}">result as JSON</a></nav>`}
      <p class="soft">${subject}</p>
      <h1><span class="${tone}">${word}</span>: ${huntHeadline(result)}</h1>
      ${why !== undefined && html`<p>${why}</p>`}
      ${result.interrupted && html`<p>This is the result after ${describeTime(result)}.</p>`}
      ${!result.finished && html`<p>This is the result after ${describeTime(result)}. If the hunt is still running, reload the page to update it.</p>`}
      <p>
        A hunt tests a system in many short runs with random workloads, settings and faults. Runs
        that fail in the same way have the same signature and count as one failure. A wasted run
        tested nothing, for example because its cluster did not start.
      </p>
    </header>
    ${groups.length > 1 && overview(groups)}
    ${groups.map((group, i) => groupSection(group, i, result))}
    ${
      advice.length > 0 &&
      html`<h2>Known failures</h2>
        ${definitions(advice)}`
    }
    <h2>Coverage</h2>
    ${definitions([...coverageLines(result, true), ...labelRows('notes', notes)])}
    <h2>Repeat the hunt</h2>
    ${command(huntCommand(result))}`;
  return escapeBidi(
    page(`${word}: ${huntHeadline(result)} · ${subject}`, body, { script: '', style: STYLE }),
  );
}

function statusLabel({ status }: FailureGroup): Html {
  return html`<span class="status ${STATUSES[status].tone}">${STATUSES[status].label}</span>`;
}

function overview(groups: readonly FailureGroup[]): Html {
  return table(
    [
      { name: 'status' },
      { name: 'signature' },
      { name: 'runs', numeric: true },
      { name: 'first after', numeric: true },
    ],
    groups.map((group, i) => [
      statusLabel(group),
      html`<a href="#failure-${i + 1}">${group.signature}</a>`,
      count(group.count),
      formatElapsed(group.firstMs),
    ]),
    Infinity,
  );
}

function groupSection(group: FailureGroup, index: number, result: HuntResult): Html {
  return html`<section id="failure-${index + 1}">
    <h2>${statusLabel(group)} <code>${group.signature}</code></h2>
    <p class="soft">${STATUSES[group.status].meaning}</p>
    ${definitions([
      ...groupLines(group).map(([label, text]): Row => [
        label,
        html`<div class="log">${text}</div>`,
      ]),
      ...commandLines(group).map(([label, text]): Row => [label, command(text)]),
      ...fileRows(group, result),
    ])}
  </section>`;
}

type Row = readonly [label: string, content: Part];

function fileRows({ examples, shrunk }: FailureGroup, { files, runtime }: HuntResult): Row[] {
  // The runs of a merged result are in the directories of its shards, so there is no relative path to them.
  const link = (text: string, run: string, file: string): Html =>
    files['dir'] === undefined
      ? html`<code>${run}/${file}</code>`
      : html`<a href="./${encodeURIComponent(basename(run))}/${file}">${text}</a>`;
  const reports = examples.map(({ seed, dir, size }, i): Row => [
    i === 0 ? 'reports' : '',
    html`${link(`seed ${seed}`, dir, 'report.html')}
      <span class="soft">${describeSize(size)}</span>`,
  ]);
  if (shrunk === undefined || 'error' in shrunk) return reports;
  const run = dirname(shrunk.dir);
  // A shrunk simulation always has an SVG diagram, but it has no report.
  const isSimulated = runtime === 'sim';
  const diagram = link(
    'diagram of the smallest run',
    run,
    `shrunk/diagram.${isSimulated ? 'svg' : 'txt'}`,
  );
  const report = !isSimulated && html` · ${link('its report', run, 'shrunk/report.html')}`;
  return [...reports, ['', [diagram, report]]];
}

function definitions(rows: readonly Row[]): Html {
  return html`<dl>
    ${rows.map(
      ([label, content]) =>
        html`<dt>${label}</dt>
          <dd>${content}</dd>`,
    )}
  </dl>`;
}

function command(text: string): Html {
  return html`<pre>${rewriteCommands(text)}</pre>`;
}
