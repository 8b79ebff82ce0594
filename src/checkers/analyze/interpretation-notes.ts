/** Builds the notes that accompany a verdict, and strips the parts of a verdict that are too large to return. */
import { plural } from '../../base/format.ts';
import type { History } from '../../history/event.ts';
import { surveyEvents } from '../../history/survey.ts';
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

/** The checkers that ask less of an object than its model does. Jepsen and Maelstrom usually use these. */
const WEAKER_CHECKERS: Readonly<Record<string, string>> = {
  set: 'if the set only has to converge, as in most tests of Jepsen and Maelstrom, use --checker set-full',
  counter:
    'use --checker counter for the bounds that Jepsen checks, or --checker pn-counter if the counter only has to converge',
};

/** Returns notes on what an inferred model assumes, where that may have decided the verdict. */
export function assumptionNotes(model: unknown, { events }: History, { valid }: Verdict): string[] {
  if (model === 'mutex' && surveyEvents(events).hasNestedValue)
    return [
      'the lock is assumed not to be reentrant, and owners and fencing tokens are not checked; use --model ./mine.ts otherwise',
    ];
  const advice = typeof model === 'string' && valid === false ? WEAKER_CHECKERS[model] : undefined;
  return advice === undefined ? [] : [`linearizability was assumed; ${advice}`];
}

/** Removes the linearization or serial order from a verdict, because it is as long as the history. */
export function withoutOrder(verdict: Verdict): Verdict {
  if (verdict.valid !== true) return verdict;
  const { linearization: _, serialOrder: __, commitOrder: ___, ...rest } = verdict;
  return rest;
}
