/** Renders the report of a hunt, which links to the reports of its failed runs. */
import { basename, dirname } from 'node:path';
import { capitalize, count, formatElapsed, plural } from '../../base/format.ts';
import { rewriteCommands } from '../../base/invocation.ts';
import { escapeBidi } from '../../base/printable.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { DiagnosisResult, RecipeReport } from '../../search/diagnosis/diagnosis-result.ts';
import { type FailureGroup, HUNT_FILES, type HuntResult } from '../../search/hunt/hunt-result.ts';
import { type Html, html, type Part } from '../html/html.ts';
import { page } from '../html/page.ts';
import { table } from '../html/tables.ts';
import { formatRunDate } from '../html/verdict-section.ts';
import { labelRows } from '../text.ts';
import { verdictSign } from '../verdict-sign.ts';
import { coverageLines } from './coverage-lines.ts';
import { describeSize } from '../../search/trials/explicit-plan.ts';
import { commandLines, groupLines, listSteps, STATUSES } from './group-lines.ts';
import {
  adviceLines,
  describeTime,
  explainHunt,
  huntCommand,
  huntHeadline,
} from './hunt-summary.ts';
import {
  describeUnexplained,
  diagnosisHeadline,
  RECIPE_MEANING,
  recipeLines,
} from './recipe-lines.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

const STYLE = [
  'h2 code{font-size:16px;font-weight:600;margin-left:8px}section p{max-width:none}h2,td a{overflow-wrap:anywhere}.status{white-space:nowrap;font-size:inherit}',
  'dl{grid-template-columns:7em minmax(0,1fr);align-items:baseline}dd pre{margin:2px 0}.log{white-space:pre-wrap;max-height:20em;overflow:auto}',
  '.recipe{border-left:3px solid var(--bad);padding-left:14px;margin:18px 0}.recipe h3{margin:0 0 6px;font-size:17px;overflow-wrap:anywhere}',
  '@media (max-width:600px){dl{display:block}dt:not(:empty){margin-top:6px}}',
].join('\n');

export function huntPage(result: HuntResult): string {
  const { system, seed, groups, files, notes } = result;
  const why = explainHunt(result);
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
        that fail in the same way have the same signature. A wasted run tested nothing, for example
        because its cluster did not start.
      </p>
    </header>
    ${result.diagnosis && diagnosisSection(result.diagnosis, result)}
    ${groups.length > 1 && overview(groups)}
    ${groups.map((group, i) => groupSection(group, i, result))}
    ${
      advice.length > 0 &&
      html`<h2>Known failures</h2>
        ${definitions(advice)}`
    }
    <h2>Coverage</h2>
    ${definitions([...coverageLines(result, true), ...labelRows('note', notes)])}
    <h2>Repeat the hunt</h2>
    ${command(huntCommand(result))}`;
  return escapeBidi(
    page(`${word}: ${huntHeadline(result)} · ${subject}`, body, { script: '', style: STYLE }),
  );
}

function diagnosisSection(diagnosis: DiagnosisResult, result: HuntResult): Html {
  const unexplained = diagnosis.unexplained.map((each, i): Row => [
    i === 0 ? 'unexplained' : '',
    html`${describeUnexplained(each, result.finished)}
    ${each.dir !== undefined && command(`hermes shrink ${shellQuote(each.dir)}`)}`,
  ]);
  return html`<h2>${capitalize(diagnosisHeadline(diagnosis))}</h2>
    <p class="soft">${RECIPE_MEANING}</p>
    ${diagnosis.recipes.map((recipe, i) => recipeSection(recipe, i + 1, result))}
    ${unexplained.length > 0 && definitions(unexplained)}
    <h2>Failures by signature</h2>`;
}

function recipeSection(recipe: RecipeReport, number: number, result: HuntResult): Html {
  const { title, matches, again, dir } = recipe;
  return html`<section class="recipe" id="recipe-${number}">
    <h3>${number}. ${title}</h3>
    ${definitions([
      ...recipeLines(recipe),
      ['matches', plural(matches, 'failure')],
      ['repeat', command(again)],
      ['bug report', command(`hermes report ${shellQuote(dir)} --markdown`)],
      ['report', link('a failed run of this recipe', dir, 'report.html', result)],
    ])}
  </section>`;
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
  const steps = listSteps(group);
  return html`<section id="failure-${index + 1}">
    <h2>${statusLabel(group)} <code>${group.signature}</code></h2>
    <p class="soft">${STATUSES[group.status].meaning}</p>
    ${steps.length > 0 && html`<pre>${steps.join('\n')}</pre>`}
    ${definitions([
      ...groupLines(group, result).map(([label, text]): Row => [
        label,
        html`<div class="log">${text}</div>`,
      ]),
      ...commandLines(group).map(([label, text]): Row => [label, command(text)]),
      ...fileRows(group, result),
    ])}
  </section>`;
}

type Row = readonly [label: string, content: Part];

/** The runs of a merged result are in the directories of its shards, so there is no relative path to them. */
function link(text: string, run: string, file: string, { files }: HuntResult): Html {
  return files['dir'] === undefined
    ? html`<code>${run}/${file}</code>`
    : html`<a href="./${encodeURIComponent(basename(run))}/${file}">${text}</a>`;
}

function fileRows({ examples, shrunk }: FailureGroup, result: HuntResult): Row[] {
  const reports = examples.map(({ seed, dir, size }, i): Row => [
    i === 0 ? 'reports' : '',
    html`${link(`seed ${seed}`, dir, 'report.html', result)}
      <span class="soft">${describeSize(size)}</span>`,
  ]);
  if (shrunk === undefined || 'error' in shrunk || result.diagnosis !== undefined) return reports;
  const run = dirname(shrunk.dir);
  // A shrunk simulation always has an SVG diagram, but it has no report.
  const diagram = link(
    'diagram of the smallest run',
    run,
    `shrunk/diagram.${isSimulated(result) ? 'svg' : 'txt'}`,
    result,
  );
  const report =
    !isSimulated(result) && html` · ${link('its report', run, 'shrunk/report.html', result)}`;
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
