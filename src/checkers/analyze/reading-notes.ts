/** Notes beside a verdict, and the part of a verdict that is not passed on. */
import { plural } from '../../base/figures.ts';
import type { Verdict } from '../verdict.ts';

/** Notes on how the history was read, where there was a choice. `chosen`: by how the others answer. */
export function readingNotes(
  split: boolean,
  nilRead: 'any' | 'unset',
  nils: number,
  chosen = false,
): string[] {
  const notes: string[] = [];
  if (split) notes.push('independent: yes (the values are [key value])');
  const many = nils > 1;
  if (nilRead === 'any' && nils > 0)
    notes.push(
      `nil-read: any (${plural(nils, 'read')} of nil ${many ? 'say' : 'says'} nothing); --nil-read unset takes them at their word`,
    );
  if (nilRead === 'unset' && chosen && nils > 0)
    notes.push(
      `nil-read: unset (${plural(nils, 'read')} without an answer ${many ? 'say' : 'says'} that nothing was there); --nil-read any if ${many ? 'they say' : 'it says'} nothing`,
    );
  return notes;
}

/** The verdict without its order of all operations, which is as long as the history. */
export function withoutOrder(full: Verdict): Verdict {
  if (full.valid !== true) return full;
  const { linearization: _, serialOrder: __, ...rest } = full;
  return rest;
}
