/** Renders a failed run, and its recipe if it has one, as a bug report in Markdown. */
import { basename, resolve } from 'node:path';
import { joinList, plural } from '../../base/format.ts';
import { mapStrings } from '../../base/json.ts';
import { escapeBidi, printable } from '../../base/printable.ts';
import { redact, redactCommand, redactReport } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { truncate } from '../../base/truncate.ts';
import { findTrace } from '../../checkers/steps/step-events.ts';
import { withoutParameters } from '../../checkers/steps/trace-text.ts';
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { RecipeReport } from '../../search/diagnosis/diagnosis-result.ts';
import { listSettings } from '../../search/diagnosis/recipe-text.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { listPlanFiles } from '../../runner/plan/plan-files.ts';
import { nameSystem } from '../../runner/plan/system-name.ts';
import type { LogExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import type { Results } from '../../runner/run/results/results.ts';
import type { History } from '../../history/event.ts';
import { hideHome, toProjectPath } from '../../history/project-paths.ts';
import type { Sample } from '../charts/run-series.ts';
import { formatMs } from '../fault-lines.ts';
import { recipeLines } from '../hunt/recipe-lines.ts';
import { formatLines } from '../hunt/safe-lines.ts';
import { type Line, withText } from '../text.ts';
import { summarizeAnomalies, verdictText } from '../verdict-text.ts';
import type { Comparison } from '../../checkers/serial/comparison.ts';
import { buildChronology, type Chronology } from './chronology.ts';
import { selectLines } from './select-lines.ts';

export interface BugReportInput {
  readonly plan: Plan;
  /** The results of an invalid run, or of one with differences from serial runs. */
  readonly results: Results;
  readonly history: History;
  readonly samples?: readonly Sample[];
  readonly logs: LogExcerpt | undefined;
  readonly recipe: RecipeReport | undefined;
  /** The directory of the run or of the recipe. */
  readonly dir: string;
}

/** These numbers of characters keep a report below the 65,536 that a GitHub issue may have. The nodes share them. */
const MAX_LOG_LENGTH = 32_000;
const MAX_FILES_LENGTH = 12_000;
const VERSION_HINT = 'no version, which the target can supply in "needs"';

/**
 * All text from the system or the user is in code blocks or code spans, so it cannot add links, mentions or
 * markup. A backslash would not suffice, because GitHub finds mentions and issue numbers after it has rendered the text.
 */
export function formatBugReport(raw: BugReportInput): string {
  const input = {
    ...raw,
    results: maskStrings(raw.results),
    recipe: raw.recipe && maskStrings(raw.recipe),
  };
  const { plan, results, history, logs } = input;
  const anomalies = results.anomalies.map(withoutData);
  const comparison = results.comparison && withoutTraceData(results.comparison);
  const verdict = { ...results, anomalies, comparison, operations: results.ops } as Verdict;
  const evidence = verdictText({ verdict, history });
  const chronology = buildChronology(input);
  const sections = [
    `# ${span(formatTitle(input, chronology))}`,
    results.caveat !== undefined && `**Caveat:** ${span(results.caveat)}`,
    '## Versions and settings',
    block(formatLines(listVersions(plan)), redactCommand),
    '## How to reproduce',
    ...describeReproduction(input, raw.results.again),
    '## Evidence',
    `All times are relative to the start of the run with the seed ${plan.seed}.`,
    // The help command would show the path of this installation.
    block([evidence.replace(/\n {2}help {2}[^]*$/, '')]),
    ...describeChronology(chronology),
    ...describeServers(raw.results),
    ...(logs === undefined ? [] : describeLogs(logs, chronology, history)),
  ];
  return hideHome(redactReport(`${sections.filter(Boolean).join('\n\n')}\n`));
}

/** A report is meant to be published, and the parameters of a step may be anybody's data. */
function withoutData(anomaly: Anomaly): Anomaly {
  const trace = findTrace(anomaly);
  return trace
    ? { ...anomaly, detail: { ...anomaly.detail, trace: withoutParameters(trace) } }
    : anomaly;
}

function withoutTraceData(comparison: Comparison): Comparison {
  const differences = comparison.differences.map((each) =>
    each.trace ? { ...each, trace: withoutParameters(each.trace) } : each,
  );
  return { ...comparison, differences };
}

/** A secret would no longer be recognized once it has been wrapped. */
function maskStrings<T>(document: T): T {
  return mapStrings(document, (text) => redactReport(redact(text)));
}

function formatTitle(
  { plan, results: { anomalies, why } }: BugReportInput,
  { suspects }: Chronology,
): string {
  const [first] = anomalies;
  const failure =
    first?.type === 'nonlinearizable' && first.form
      ? first.form
      : first
        ? summarizeAnomalies([first])
        : why;
  const kinds = [...new Set(suspects.map(({ kind }) => kind))];
  return `${describeSystem(plan)}: ${failure}${kinds.length === 0 ? '' : `, with ${joinList(kinds)} faults`}`;
}

function describeSystem(plan: Plan): string {
  const { build, workload } = plan;
  return workload.isTest
    ? workload.name
    : [nameSystem(plan), build?.version].filter(Boolean).join(' ');
}

function listVersions(plan: Plan): Line[] {
  const { build, services, nodes, runtime, flags, checks, version, commit } = plan;
  const members =
    services === undefined
      ? plural(nodes.length, 'node')
      : [...services.groups.flat(), ...services.spared].join(', ');
  const lacksVersion = plan.target !== undefined && !services && !build?.version;
  return withText([
    ['system', `${describeSystem(plan)}${lacksVersion ? ` (${VERSION_HINT})` : ''}`],
    ['sha256', build?.sha256],
    ['images', services?.images.join(', ') || undefined],
    ['cluster', `${members} (${runtime} runtime)`],
    ['address', flags?.address],
    ['settings', listSettings(plan).join(' ') || undefined],
    ['checks', checks?.join(', ')],
    ['hermes', commit ? `${version} (${commit})` : version],
  ]);
}

function describeReproduction({ plan, recipe, dir }: BugReportInput, again: string): string[] {
  const name = basename(dir);
  const files = listPlanFiles(plan).map(({ path }) => toProjectPath(path, dir));
  const replay = `hermes replay ${shellQuote(name)}`;
  return [
    ...(recipe === undefined ? [] : describeRecipe(recipe)),
    `Attach this directory, which has the ${recipe ? 'recipe' : 'plan'}, the history and the complete logs${files.length === 0 ? '' : ', and these files with those that they import or name'}:`,
    block([`${toProjectPath(resolve(dir), dir)}/`, ...files], redactCommand),
    `In a directory that has ${span(name)}${files.length === 0 ? '' : ', and the other files at those paths'}, this command repeats the test:`,
    block([replay], redactCommand),
    recipe === undefined && plan.sim === undefined && plan.exact === undefined
      ? 'The timing differs from run to run, so it may take several tries.'
      : '',
    // The command of a replay only names the directory of that run.
    ...(again.startsWith('hermes fuzz')
      ? ['The run was started with this command:', block([again], redactCommand)]
      : []),
  ];
}

function describeRecipe(recipe: RecipeReport): string[] {
  const repetition =
    recipe.faults.length === 0 ? '' : ', and repeats the faults on one node after another';
  return [
    `Each run starts a new cluster with a new seed${repetition}.${recipe.controls.length === 0 ? '' : ' A control is the same test without one factor.'}`,
    block(formatLines(recipeLines(recipe))),
  ];
}

function describeChronology({ leader, lines }: Chronology): string[] {
  if (lines.length === 0) return [];
  return [
    '## Faults and leaders before the anomaly',
    leader === undefined
      ? 'No leader was recorded before the anomaly.'
      : `When the anomaly was observed, ${span(leader)}. hermes may learn of an election several seconds after it.`,
    block(lines),
  ];
}

/** A run of an earlier release has only the command of the first node. */
function describeServers({ nodes, serverCommand, servers }: Results): string[] {
  const all =
    servers ?? (serverCommand ? [{ node: nodes[0] ?? '', command: serverCommand, files: {} }] : []);
  const limit = Math.floor(
    MAX_FILES_LENGTH / all.flatMap(({ files }) => Object.keys(files)).length,
  );
  const sections = all.flatMap(({ node, command, files }) => [
    `### ${span(node)}`,
    block([command], redactCommand),
    ...Object.entries(files).flatMap(([name, text]) => [
      `${span(name)}, in its data directory${text.length > limit ? ' (results.json has the whole file)' : ''}:`,
      block([truncate(redactCommand(text).trimEnd(), limit)], redactCommand),
    ]),
  ]);
  return sections.length === 0 ? [] : ['## Commands and configuration files', ...sections];
}

function describeLogs(
  { focus, nodes }: LogExcerpt,
  { suspects, span: evidence }: Chronology,
  { events }: History,
): string[] {
  const times = suspects.flatMap(({ fromNs, toNs }) => [fromNs, toNs ?? Infinity]);
  const period = {
    momentsNs: [...times, evidence?.fromNs ?? Infinity].filter((ns) => ns < focus.timeNs),
    anomalyNs: focus.timeNs,
    endNs: events.at(-1)?.time ?? 0,
  };
  const logged = nodes.filter(({ lines }) => lines.length > 0);
  const excerpts = logged.flatMap((each) => [
    `### ${span(each.node)}`,
    block(selectLines(each, period, MAX_LOG_LENGTH / logged.length)),
  ]);
  const start = suspects[0] ? `from before the fault at ${formatMs(suspects[0].fromNs)} ms ` : '';
  const introduction = `These lines lead ${start}to ${span(focus.name)}, at ${formatMs(focus.timeNs)} ms.`;
  return excerpts.length === 0 ? [] : ['## Logs', introduction, ...excerpts];
}

function block(lines: readonly string[], mask = redact): string {
  const text = escapeBidi(mask(lines.join('\n')));
  const fence = chooseDelimiter(text, 3);
  return `${fence}text\n${text}\n${fence}`;
}

function span(raw: string): string {
  const text = printable(redact(raw).replaceAll(/\s+/g, ' ').trim());
  const delimiter = chooseDelimiter(text, 1);
  // A space separates the delimiter from a backtick in the text, and is not rendered.
  const padding = /^`|`$|^$/.test(text) ? ' ' : '';
  return `${delimiter}${padding}${text}${padding}${delimiter}`;
}

/** The delimiter is longer than any run of backticks in the text, which therefore cannot close it. */
function chooseDelimiter(text: string, minLength: number): string {
  const runs = text.match(/`+/g) ?? [];
  return '`'.repeat(Math.max(minLength, ...runs.map(({ length }) => length + 1)));
}
