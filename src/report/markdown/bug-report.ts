/** Renders a failed run, and its recipe if it has one, as a bug report in Markdown. */
import { formatSeconds, plural } from '../../base/format.ts';
import { escapeBidi, printable } from '../../base/printable.ts';
import { redact, redactCommand, redactReport } from '../../base/secrets.ts';
import { findTrace } from '../../checkers/steps/step-events.ts';
import { withoutParameters } from '../../checkers/steps/trace-text.ts';
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { RecipeReport } from '../../search/diagnosis/diagnosis-result.ts';
import { listSettings } from '../../search/diagnosis/recipe-text.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { nameSystem } from '../../runner/plan/system-name.ts';
import type { LogExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import type { Results } from '../../runner/run/results/results.ts';
import type { History } from '../../history/event.ts';
import { findAnomalySpan } from '../charts/anomaly-span.ts';
import type { Sample } from '../charts/run-series.ts';
import { describeFaults, listFaults } from '../fault-lines.ts';
import { recipeLines } from '../hunt/recipe-lines.ts';
import { formatLines } from '../hunt/safe-lines.ts';
import { type Line, withText } from '../text.ts';
import { summarizeAnomalies, verdictText } from '../verdict-text.ts';
import type { Comparison } from '../../checkers/serial/comparison.ts';

export interface BugReportInput {
  readonly plan: Plan;
  /** The results of an invalid run, or of one with differences from serial runs. */
  readonly results: Results;
  readonly history: History;
  readonly samples?: readonly Sample[];
  readonly logs: LogExcerpt | undefined;
  readonly recipe: RecipeReport | undefined;
}

/** These limits keep a report below the 65,536 characters that a GitHub issue may have. */
const MAX_LOG_LINES = 90;
const MAX_FAULTS = 20;
/** The share of the log lines that may follow the violation. */
const AFTER_SHARE = 0.25;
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
  const { plan, results, history, recipe, logs } = input;
  const anomalies = results.anomalies.map(withoutData);
  const comparison = results.comparison && withoutTraceData(results.comparison);
  const verdict = { ...results, anomalies, comparison, operations: results.ops } as Verdict;
  const evidence = verdictText({ verdict, history });
  const faults = listEarlierFaults(input);
  const sections = [
    `# ${span(formatTitle(input))}`,
    results.caveat !== undefined && `**Caveat:** ${span(results.caveat)}`,
    '## Versions and settings',
    block(formatLines(listVersions(plan)), redactCommand),
    ...(raw.results.serverCommand === undefined
      ? []
      : [
          'The first node was started with this command:',
          block([raw.results.serverCommand], redactCommand),
        ]),
    '## How to reproduce',
    ...(recipe === undefined
      ? [block([raw.results.again], redactCommand)]
      : describeRecipe(recipe)),
    '## Evidence',
    `All times are relative to the start of the run with the seed ${plan.seed}.`,
    // The help command would show the path of this installation.
    block([evidence.replace(/\n {2}help {2}[^]*$/, '')]),
    ...(faults.length === 0 ? [] : ['## Faults before the anomaly', block(faults)]),
    ...(logs === undefined ? [] : describeLogs(logs)),
  ];
  return redactReport(`${sections.filter(Boolean).join('\n\n')}\n`);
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
  return JSON.parse(JSON.stringify(document), (_, value: unknown) =>
    typeof value === 'string' ? redactReport(redact(value)) : value,
  ) as T;
}

function formatTitle({ plan, results: { anomalies, why }, recipe }: BugReportInput): string {
  const failure = recipe?.shows[0] ?? (anomalies.length > 0 ? summarizeAnomalies(anomalies) : why);
  return `${describeSystem(plan)}: ${failure}${recipe === undefined ? '' : ` (${recipe.title})`}`;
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

function describeRecipe(recipe: RecipeReport): string[] {
  const repetition =
    recipe.faults.length === 0 ? '' : ', and repeats the faults on one node after another';
  return [
    `Each run starts a new cluster with a new seed${repetition}. A control is the same test without one factor.`,
    block(formatLines(recipeLines(recipe))),
    'With a copy of the directory of the recipe, this command repeats it:',
    block([`hermes replay ${recipe.dir.split(/[\\/]/).findLast(Boolean)}`]),
  ];
}

/** Lists the last faults that began before the evidence of the leading anomaly was complete. */
function listEarlierFaults({ history, results, samples = [] }: BugReportInput): string[] {
  const endNs = findAnomalySpan(results.anomalies, history.events, samples)?.toNs ?? Infinity;
  const earlier = listFaults(history).filter(({ fromNs }) => fromNs <= endNs);
  const lines = describeFaults(history, earlier.slice(-MAX_FAULTS));
  const omitted = earlier.length - lines.length;
  return omitted > 0 ? [`${plural(omitted, 'earlier fault')}, and then:`, ...lines] : lines;
}

function describeLogs({ focus, nodes }: LogExcerpt): string[] {
  const logged = nodes.filter(({ lines }) => lines.length > 0);
  const limit = Math.ceil(MAX_LOG_LINES / logged.length);
  const excerpts = logged.flatMap(({ node, lines, fatalLine }) => {
    const before = lines.filter(({ line, timeNs }) =>
      fatalLine === undefined ? timeNs <= focus.timeNs : line <= fatalLine,
    ).length;
    const shown = lines.slice(0, before + Math.ceil(limit * AFTER_SHARE)).slice(-limit);
    return [
      `### ${span(node)}`,
      block(shown.map(({ timeNs, text }) => `${formatSeconds(timeNs)}  ${text}`)),
    ];
  });
  const introduction = `These lines surround ${span(focus.name)}, at ${formatSeconds(focus.timeNs)}.`;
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
