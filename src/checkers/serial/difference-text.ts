/** Formats the differences from serial runs, and the settings that decide them. */
import { plural } from '../../base/format.ts';
import { truncate } from '../../base/truncate.ts';
import { formatTrace } from '../steps/trace-text.ts';
import type { Comparison, Difference } from './comparison.ts';
import { groupByStatement } from './list-differences.ts';
import { isIgnorable } from './paths.ts';
import type { Exemptions } from './serial-events.ts';

const MAX_STATEMENT_LENGTH = 90;

export function countDifferences({ length }: readonly Difference[]): string {
  return `${plural(length, 'result matches', 'results match')} no serial order`;
}

/** Returns every difference, and how to decide them. */
export function formatFindings(comparison: Comparison | undefined): string[] {
  if (comparison === undefined || comparison.differences.length === 0) return [];
  const decisions = listDecisions(comparison).flatMap(([purpose, line]) => [purpose, `  ${line}`]);
  const lines = ['', ...formatDifferences(comparison.differences), ...decisions, ''];
  return lines.map((line) => `  ${line}`.trimEnd());
}

/** Returns paragraphs, each of which ends with an empty line. */
function formatDifferences(differences: readonly Difference[]): string[] {
  const { state = [], outcome = [] } = Object.groupBy(differences, ({ kind }) => kind);
  // A difference of outcome is usually harmless, so it gets a trace only if there is nothing else to show.
  const detailed = state.length > 0 ? state : outcome.slice(0, 1);
  const brief = outcome
    .filter((each) => !detailed.includes(each))
    .map((each) => `  ${formatBriefly(each)}`);
  return [
    ...groupByStatement(detailed).flatMap(formatGroup),
    ...(brief.length > 0 ? ['Only the outcomes differ:', ...brief, ''] : []),
  ];
}

function formatGroup(group: readonly Difference[]): string[] {
  const lines = group.flatMap((each) => [each.subject, ...formatEvidence(each), '']);
  return group.length > 1 ? [describeGroup(group), '', ...lines] : lines;
}

export function describeGroup(group: readonly Difference[]): string {
  const statement = truncate(group[0]?.statement ?? '', MAX_STATEMENT_LENGTH);
  return `The next ${group.length} each have a failing experiment at ${statement}`;
}

export function formatEvidence(difference: Difference): string[] {
  const { trace, explanation } = difference;
  const conclusions = [...explanation, describeReplays(difference)].map((line) => `  ${line}`);
  return [...(trace === undefined ? [] : formatTrace(trace)), ...conclusions];
}

export function formatBriefly({ subject, explanation }: Difference): string {
  return `${subject}: ${explanation.join(' ')}`;
}

export function describeReplays({ replays: { failures, runs } }: Difference): string {
  return `recurred in ${failures} of ${plural(runs, 'replay')}, and in no serial run`;
}

/** Returns the lines to paste into the test, each after its purpose. They keep the exemptions that the test has. */
export function listDecisions({ atomic, differences }: Comparison): [string, string][] {
  const { except = [], ignore = [] } = atomic ?? {};
  const subjects = new Set([...except, ...differences.map(({ subject }) => subject)]);
  const fields = differences
    .flatMap(({ paths }) => (paths.length === 1 ? paths : []))
    .filter(isIgnorable);
  const decisions: ([string, string] | false)[] = [
    atomic === undefined && [
      'If these are bugs, make them fail the test with this member:',
      'atomic: true,',
    ],
    [
      'To accept some of them, keep only those in this list:',
      `${formatSetting({ except: [...subjects], ignore })},`,
    ],
    fields.length > 0 && [
      'To accept any value of some fields, keep only those in this list:',
      `${formatSetting({ except, ignore: [...new Set([...ignore, ...fields])] })},`,
    ],
  ];
  return decisions.filter((each) => each !== false);
}

export function formatSetting(exemptions: Required<Exemptions>): string {
  const quote = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  const members = Object.entries(exemptions)
    .filter(([, entries]) => entries.length > 0)
    .map(([name, entries]) => `${name}: [${entries.map(quote).join(', ')}]`);
  return `atomic: { ${members.join(', ')} }`;
}
