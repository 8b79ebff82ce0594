/** Formats the results of a test suite, and the evidence for its failures. */
import { count, plural } from '../base/format.ts';
import { wrap } from '../base/wrap.ts';
import type { SuiteDetail } from '../checkers/suite/failures.ts';
import type { Anomaly, PropertyResult } from '../checkers/verdict.ts';
import type { History } from '../history/event.ts';
import { faultsNear } from './faults-near.ts';
import { COLUMNS, labelled, labelRows, type Line } from './text.ts';
import { verdictSign } from './verdict-sign.ts';

export const SUITE_CAVEAT =
  "the suite's part of this verdict rests on its own assertions and exit codes";
const MAX_LISTED = 8;
const ASSERTION_RESULTS = [
  [true, 'held'],
  [false, 'violated'],
  ['unknown', 'not reached'],
] as const;

/** Lists every command, but of the assertions, of which there may be hundreds, only those that did not hold. */
export function suiteLines(properties: readonly PropertyResult[]): Line[] {
  const commands = properties.filter(({ inSuite }) => inSuite === 'command');
  const assertions = properties.filter(({ inSuite }) => inSuite === 'assertion');
  const select = (valid: PropertyResult['valid']): string[] =>
    assertions.filter((each) => each.valid === valid).map(({ name }) => name);
  const total = ASSERTION_RESULTS.flatMap(([valid, result]) => {
    const { length } = select(valid);
    return length === 0 ? [] : `${count(length)} ${result}`;
  }).join(', ');
  return [
    ...labelRows('commands', commands.map(describeCommand)),
    ...labelRows('assertions', assertions.length === 0 ? [] : [total]),
    ...labelRows('violated', abbreviate(select(false))),
    ...labelRows('not reached', abbreviate(select('unknown'))),
  ];
}

function abbreviate(names: readonly string[]): readonly string[] {
  if (names.length <= MAX_LISTED + 1) return names;
  const rest = `and ${count(names.length - MAX_LISTED)} more (--json lists them all)`;
  return [...names.slice(0, MAX_LISTED), rest];
}

function describeCommand({ name, valid, figures }: PropertyResult): string {
  const counts = Object.entries(figures).flatMap(([outcome, n]) =>
    n === 0 ? [] : `${count(n)} ${outcome}`,
  );
  if (counts.length === 0) return `- ${name}: not run`;
  return `${verdictSign(valid).sign} ${name}: ${counts.join(', ')}`;
}

export function describeValidSuite(commands: number): string {
  return `no assertion of the suite failed${commands === 0 ? '' : ` in ${plural(commands, 'command')}`}`;
}

export function findSuiteDetail({ detail }: Anomaly): SuiteDetail | undefined {
  return typeof detail?.['reportedNs'] === 'number' ? (detail as SuiteDetail) : undefined;
}

/** Returns no lines for other anomalies. With a history, the nearest faults are listed too. */
export function suiteFailureLines(anomaly: Anomaly, history?: History): string[] {
  const detail = findSuiteDetail(anomaly);
  if (detail === undefined) return [];
  const { lines, fromNs, reportedNs } = detail;
  const heading = anomaly.type === 'assertion' ? 'Its details were:' : 'Its output ended with:';
  const text = lines.length === 0 ? anomaly.why : `${anomaly.why} ${heading}`;
  const faults = history === undefined ? [] : faultsNear(history, [fromNs, reportedNs]);
  return [
    ...wrap(text, COLUMNS - 2).map((line) => `  ${line}`),
    ...lines.map((line) => `    ${line}`),
    ...labelRows('faults near', faults).flatMap(labelled),
  ];
}
