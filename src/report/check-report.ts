/** Formats the output of `hermes check` as JSON documents and as text. */
import { count, plural } from '../base/figures.ts';
import { type Verdict, worst } from '../checkers/verdict.ts';
import {
  type FileReport,
  isRead,
  shownPath,
  type Unread,
} from '../checkers/analyze/check-argument.ts';
import type { CheckDocument } from '../checkers/analyze/check-document.ts';
import type { Line } from './text.ts';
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
export function documents(
  reports: readonly (FileReport | Unread)[],
): CheckDocument | CheckDocuments {
  const [only] = reports;
  if (only !== undefined && reports.length === 1 && isRead(only)) return only.document;
  const judged = reports.filter(isRead);
  const valid = worst(judged.map(({ checked }) => checked.verdict));
  return {
    valid: valid === true && judged.length < reports.length ? 'unknown' : valid,
    results: reports.map((report) =>
      isRead(report)
        ? report.document
        : {
            file: report.file,
            error: { message: report.error.message, hint: report.error.hint ?? null },
          },
    ),
  };
}

/** Counts the verdicts, as in `6 histories: 3 valid, 2 invalid, 1 not read`. */
export function tally(reports: readonly (FileReport | Unread)[]): string {
  const of = (valid: Verdict['valid']): number =>
    reports.filter((report) => isRead(report) && report.document.valid === valid).length;
  const counts: [number, string][] = [
    [of(true), 'valid'],
    [of(false), 'invalid'],
    [of('unknown'), 'unknown'],
    [reports.filter((report) => !isRead(report)).length, 'not read'],
  ];
  const told = counts.flatMap(([n, what]) => (n > 0 ? [`${count(n)} ${what}`] : []));
  return `${plural(reports.length, 'history', 'histories')}: ${told.join(', ')}`;
}

export function reportText(
  { located, checked, document, tryLine, page, drawings }: FileReport,
  color: boolean,
  verbose = false,
): string {
  const { verdict, shown } = checked;
  const more: Line[] = document.notes.map((note): Line => ['note', note]);
  if (verbose)
    more.push([
      'fast path',
      checked.declined === undefined ? 'used' : `not used: ${checked.declined}`,
    ]);
  if (tryLine !== undefined) more.push(['try', tryLine]);
  more.push(['file', located.pipe ?? shownPath(located.history)]);
  if (page !== undefined) more.push(['report', shownPath(page)]);
  if (drawings !== undefined) more.push(['charts', `${shownPath(drawings)}/`]);
  return verdictText({ verdict, history: shown, more, color, verbose });
}
