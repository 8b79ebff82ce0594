/** Selects the lines of a run's summary that are printed without `--verbose`. */
import type { Label } from '../base/labels.ts';
import { labelled, type Line } from './text.ts';

/** The number of terminal lines that follow the verdict of a pass, unless its required lines alone need more. */
const MAX_PASS_LINES = 8;

/** A pass always says what it covers, why it is weak, and what the user has to clean up. */
const REQUIRED: readonly Label[] = [
  'weak',
  'caveat',
  'not proved',
  'interrupted',
  'shortfall',
  'not removed',
  'tested',
  'faults',
  'not tested',
  'report',
  'files',
];

/** These fill the remaining lines of a pass, in this order of priority. */
const OPTIONAL: readonly Label[] = [
  'not reached',
  'upgrade',
  'exact',
  'compared',
  'exempt',
  'masked',
  'steps',
  'assertions',
  'note',
  'operations',
  'repeat',
  'property',
  'always',
  'eventually',
  'sometimes',
  'commands',
  'skipped',
  'exits',
];

/** Returns the lines of a pass that fit, in their original order. Each label gets one row before any gets a second. */
export function selectPassLines(lines: readonly Line[]): Line[] {
  const entries = groupByLabel(lines);
  const find = (label: Label): Line[][] => entries.filter(([first]) => first?.[0] === label);
  const shown = new Set(REQUIRED.flatMap(find).flat());
  const fits = (line: Line): boolean => [...shown, line].flatMap(labelled).length <= MAX_PASS_LINES;
  const optional = OPTIONAL.flatMap(find);
  for (const [first] of optional) if (first !== undefined && fits(first)) shown.add(first);
  for (const rows of optional)
    for (const [i, row] of rows.slice(1).entries())
      if (shown.has(rows[i] as Line) && fits(row)) shown.add(row);
  return lines.filter((line) => shown.has(line));
}

/** Joins each labelled line with the unlabelled ones that continue it. */
function groupByLabel(lines: readonly Line[]): Line[][] {
  const entries: Line[][] = [];
  for (const line of lines) {
    if (line[0] === '') entries.at(-1)?.push(line);
    else entries.push([line]);
  }
  return entries;
}
