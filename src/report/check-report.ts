/** Formats the output of `hermes check` as JSON documents and as text. */
import { count, plural } from '../base/format.ts';
import { type Verdict, worst } from '../checkers/verdict.ts';
import {
  type FileReport,
  isFileReport,
  displayPath,
  type FileFailure,
} from '../checkers/analyze/check-argument.ts';
import type { CheckDocument } from '../checkers/analyze/check-document.ts';
import { narrowPlan } from '../runner/plan/caveat.ts';
import type { ContextLine, Line } from './text.ts';
import { verdictText } from './verdict-text.ts';

/** The result for a file that could not be read. */
export interface UnreadDocument {
  readonly file: string;
  readonly error: { readonly message: string; readonly hint: string | null };
}

/** The results for several histories, with the worst verdict. An unreadable file counts as unknown. */
export interface CheckDocuments {
  readonly valid: Verdict['valid'];
  readonly results: readonly (CheckDocument | UnreadDocument)[];
}

/** Returns the document of a single history, or a combined one for several. */
export function combineDocuments(
  reports: readonly (FileReport | FileFailure)[],
): CheckDocument | CheckDocuments {
  const [firstReport] = reports;
  if (firstReport !== undefined && reports.length === 1 && isFileReport(firstReport))
    return firstReport.document;
  const fileReports = reports.filter(isFileReport);
  const valid = worst(fileReports.map(({ checked }) => checked.verdict));
  return {
    valid: valid === true && fileReports.length < reports.length ? 'unknown' : valid,
    results: reports.map((report) =>
      isFileReport(report)
        ? report.document
        : {
            file: report.file,
            error: { message: report.error.message, hint: report.error.hint ?? null },
          },
    ),
  };
}

/** Counts the verdicts, as in `6 histories: 3 valid, 2 invalid, 1 not read`. */
export function countVerdicts(reports: readonly (FileReport | FileFailure)[]): string {
  const countOf = (valid: Verdict['valid']): number =>
    reports.filter((report) => isFileReport(report) && report.document.valid === valid).length;
  const counts: [number, string][] = [
    [countOf(true), 'valid'],
    [countOf(false), 'invalid'],
    [countOf('unknown'), 'unknown'],
    [reports.filter((report) => !isFileReport(report)).length, 'not read'],
  ];
  const parts = counts.flatMap(([n, label]) => (n > 0 ? [`${count(n)} ${label}`] : []));
  return `${plural(reports.length, 'history', 'histories')}: ${parts.join(', ')}`;
}

/** Returns the caveat and the resembling findings of an invalid run. Other checks do not load the findings. */
export async function readFailureContext({ located, checked }: FileReport): Promise<ContextLine[]> {
  const { verdict } = checked;
  if (located.run === undefined || verdict.valid !== false) return [];
  const { readPlan, readResults } = await import('../runner/run/results/read-run.ts');
  const { describeFailureContext } = await import('./failure-context.ts');
  const plan = await readPlan(located.run.plan);
  if (plan?.format !== 'hermes-plan/1') return [];
  const results = await readResults(located.run.results);
  return describeFailureContext(narrowPlan(plan, results), verdict.anomalies, results?.anomalies);
}

export function reportText(
  { located, checked, document, tryLine, page, drawings }: FileReport,
  color: boolean,
  verbose = false,
  context: readonly ContextLine[] = [],
): string {
  const { verdict, shown, outcomes } = checked;
  const extraLines: Line[] = document.notes.map((note): Line => ['note', note]);
  if (document.reading !== undefined) extraLines.unshift(['read as', document.reading]);
  if (outcomes !== undefined && outcomes.invoked > 0)
    extraLines.unshift([
      'succeeded',
      `${count(outcomes.succeeded)} of ${plural(outcomes.invoked, 'operation')}`,
    ]);
  if (verbose)
    extraLines.push([
      'fast path',
      checked.declined === undefined ? 'used' : `not used: ${checked.declined}`,
    ]);
  if (tryLine !== undefined) extraLines.push(['try', tryLine]);
  extraLines.push(['file', located.pipe ?? displayPath(located.history)]);
  if (page !== undefined) extraLines.push(['report', displayPath(page)]);
  if (drawings !== undefined) extraLines.push(['charts', `${displayPath(drawings)}/`]);
  return verdictText({ verdict, history: shown, context, more: extraLines, color, verbose });
}
