/** Sets: an entry for each member, in the order in which they came. */
import type { Bytes } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import {
  type Actions,
  array,
  bulk,
  counting,
  countOf,
  cut,
  having,
  integer,
  removing,
} from './action.ts';
import type { Entries } from './entries.ts';

export const SETS: Actions = {
  sadd: {
    arity: -3,
    does: 'adds',
    summary: 'Adds members to a set.',
    run(set, members) {
      const before = set.count;
      for (const member of members) if (set.indexOf(member) < 0) set.splice(set.count, 0, [member]);
      return integer(set.count - before);
    },
  },
  srem: removing('Removes members of a set.'),
  spop: {
    arity: -2,
    does: 'removes',
    summary: 'Removes members of a set by chance, and answers them.',
    run(set, args, { chance }) {
      const wanted = countOf(args);
      const taken = draw(set, Math.min(wanted ?? 1, set.count), chance);
      return wanted === undefined ? bulk(taken[0]) : array(taken, 'set');
    },
  },
  scard: counting('Counts the members of a set.'),
  sismember: having('Answers whether a set has a member.'),
  smembers: {
    arity: 2,
    does: 'reads',
    summary: 'Answers the members of a set.',
    run: (set) => array(set.slice(), 'set'),
  },
};

function draw(set: Entries, count: number, chance: number): Bytes[] {
  if (count === 0) return [];
  if (count === 1) return cut(set, chance % set.count, 1);
  const shuffled = random(chance).shuffle(cut(set, 0, set.count));
  set.splice(0, 0, shuffled.slice(count));
  return shuffled.slice(0, count);
}
