/** Builds the notes that accompany a verdict, and strips the parts of a verdict that are too large to return. */
import { plural } from '../../base/format.ts';
import type { Verdict } from '../verdict.ts';

/**
 * Returns notes on the choices made in interpreting the history. `inferred` means that the nil-read mode was inferred
 * from the other reads.
 */
export function interpretationNotes(
  split: boolean,
  nilRead: 'any' | 'unset',
  nils: number,
  inferred = false,
): string[] {
  const notes: string[] = [];
  if (split) notes.push('independent: yes (the values are [key value])');
  const isPlural = nils > 1;
  if (nilRead === 'any' && nils > 0)
    notes.push(
      `nil-read: any (${plural(nils, 'read')} of nil ${isPlural ? 'are' : 'is'} ignored); use --nil-read unset to treat nil as an absent key`,
    );
  if (nilRead === 'unset' && inferred && nils > 0)
    notes.push(
      `nil-read: unset (${plural(nils, 'read')} without a result ${isPlural ? 'mean' : 'means'} that the key was absent); use --nil-read any to ignore ${isPlural ? 'them' : 'it'}`,
    );
  return notes;
}

/** Summarizes how a file from another tool was understood, in one or two lines. */
export function describeReading(
  check: string,
  names: Iterable<string>,
  facts: Iterable<string> = [],
): string {
  const all = [...facts];
  let summary = `${check} (${[...names].toSorted().join(', ') || 'no operations'})`;
  for (const [i, fact] of all.entries()) {
    if (summary.length + fact.length > SUMMARY_MAX) return `${summary}; ${all.length - i} more`;
    summary += `; ${fact}`;
  }
  return summary;
}

/** Two lines of the terminal hold this many characters, and a remark that the readings agree. */
const SUMMARY_MAX = 105;

/** Removes the linearization or serial order from a verdict, because it is as long as the history. */
export function withoutOrder(verdict: Verdict): Verdict {
  if (verdict.valid !== true) return verdict;
  const { linearization: _, serialOrder: __, commitOrder: ___, ...rest } = verdict;
  return rest;
}
