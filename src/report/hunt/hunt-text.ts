/** Formats the final summary of a hunt for the terminal. */
import { truncate } from '../../base/truncate.ts';
import { wrap } from '../../base/wrap.ts';
import {
  type Example,
  type FailureGroup,
  HUNT_FILES,
  type HuntResult,
} from '../../search/hunt/hunt-result.ts';
import { formatDirectory } from '../run-text.ts';
import { COLUMNS, labelRows, type Line, painter, wantsColor, withText } from '../text.ts';
import { verdictSign } from '../verdict-sign.ts';
import { coverageLines } from './coverage-lines.ts';
import { formatDiagnosis } from './diagnosis-text.ts';
import {
  commandLines,
  describeOccurrence,
  groupLines,
  listSteps,
  isShown,
  listRecipes,
  STATUSES,
} from './group-lines.ts';
import { adviceLines, explainHunt, huntCommand, huntHeadline } from './hunt-summary.ts';
import { formatLines, singleLine } from './safe-lines.ts';

/** Without `--verbose`, further groups get only their signature, their count and the evidence of a round that has no other. */
const MAX_DETAILED_GROUPS = 5;
/** An explanation may quote a whole stack trace, which belongs in the run's report. */
const MAX_FACT_LENGTH = 500;

export const TONE_STYLES = { good: 'green', bad: 'red', doubt: 'yellow', soft: 'dim' } as const;

/** Returns several lines without a trailing line break. */
export function formatHunt(result: HuntResult, { verbose }: { readonly verbose: boolean }): string {
  const paint = painter(wantsColor(process.stdout, process.env));
  const { word, tone } = verdictSign(result.valid);
  const { groups, diagnosis, files, interrupted } = result;
  const why = explainHunt(result);
  const needsDetail = (group: FailureGroup): boolean =>
    group.status !== 'known' && listRecipes(group, result).length === 0;
  const candidates = groups.filter(needsDetail);
  const examples = assignRounds(candidates);
  const ranked = [...candidates.filter((group) => examples.has(group)), ...candidates];
  const selected = [...new Set(ranked)].slice(0, MAX_DETAILED_GROUPS);
  const detailed = groups.filter((group) => verbose || selected.includes(group));
  const brief = groups.filter((group) => !detailed.includes(group));
  // The signature is not wrapped, so that it can be copied into the file for `--known`.
  const heading = ({ status, signature }: FailureGroup): string =>
    `${paint(TONE_STYLES[STATUSES[status].tone], STATUSES[status].label.padEnd(14))} ${singleLine(signature)}`;
  const verdict = [
    ...wrap(`${huntHeadline(result)}${interrupted ? ' (interrupted)' : ''}`, COLUMNS - 12),
    ...(why === undefined ? [] : wrap(singleLine(why), COLUMNS - 12)),
  ];
  const dir = files['dir'];
  const sources = dir === undefined ? '--verbose shows' : 'The report and --verbose show';
  const sections = [
    verdict.map(
      (line, i) =>
        `${i === 0 ? paint(TONE_STYLES[tone], word.padEnd(11)) : ' '.repeat(11)} ${line}`,
    ),
    ...(diagnosis === undefined ? [] : formatDiagnosis(diagnosis, true)),
    ...detailed.map((group) => [
      heading(group),
      ...listSteps(group).map(singleLine),
      ...formatLines(detailLines(leadWith(group, examples.get(group)), result, verbose)),
    ]),
    brief.flatMap((group) => [
      heading(group),
      ...formatLines(briefLines(group, result, examples.get(group))),
    ]),
    formatLines([
      ...withText([
        ['details', brief.length > 0 ? `${sources} every failure in full.` : undefined],
      ]),
      ...adviceLines(result),
    ]),
    formatLines(
      withText([
        ...coverageLines(result, verbose),
        ...labelRows('note', result.notes),
        ['report', dir && `${formatDirectory(dir)}${HUNT_FILES.report}`],
        ['repeat', huntCommand(result)],
      ]),
    ),
  ];
  return sections.flatMap((lines) => (lines.length === 0 ? [] : [lines.join('\n')])).join('\n\n');
}

/**
 * Gives each group an example from a round of its own, if it has one. One bug often has several signatures, which would
 * otherwise displace the failures of other rounds. Within a status, the groups with the fewest examples choose first.
 */
function assignRounds(groups: readonly FailureGroup[]): Map<FailureGroup, Example> {
  const identifyRound = ({ endMs, dir }: Example): number | string => endMs ?? dir;
  const assigned = new Map<FailureGroup, Example>();
  for (const same of Map.groupBy(groups, ({ status }) => status).values())
    for (const group of same.toSorted((a, b) => a.examples.length - b.examples.length)) {
      const taken = new Set(assigned.values().map(identifyRound));
      const example = group.examples.find((each) => !taken.has(identifyRound(each)));
      if (example !== undefined) assigned.set(group, example);
    }
  return assigned;
}

function leadWith(group: FailureGroup, example: Example | undefined): FailureGroup {
  return example ? { ...group, examples: [...new Set([example, ...group.examples])] } : group;
}

/** If the matching recipes show only other signatures, nothing else in the summary says what went wrong. */
function briefLines(group: FailureGroup, result: HuntResult, own: Example | undefined): Line[] {
  const needsExample = listRecipes(group, result).length > 0 && !isShown(group, result);
  return withText([
    ['', describeOccurrence(group, result)],
    ['example', needsExample ? group.examples[0]?.why : own && truncate(own.why, MAX_FACT_LENGTH)],
    ['report', own && `${formatDirectory(own.dir)}report.html`],
  ]);
}

function detailLines(group: FailureGroup, result: HuntResult, verbose: boolean): Line[] {
  const { shrunk, examples } = group;
  const limit = verbose ? Infinity : MAX_FACT_LENGTH;
  const reports = examples
    .slice(0, verbose ? undefined : 1)
    .map(({ dir }) => `${formatDirectory(dir)}report.html`);
  return withText([
    ...groupLines(group, result).map(([label, text]): Line => [label, truncate(text, limit)]),
    [
      'diagram',
      shrunk && 'dir' in shrunk ? `${formatDirectory(shrunk.dir)}diagram.txt` : undefined,
    ],
    ...commandLines(group),
    ...labelRows('report', reports),
  ]);
}
