/** Sets are stored as one entry per member, in insertion order. */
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
    summary: 'Removes and returns random members of a set.',
    run(set, args, { chance }) {
      const wanted = countOf(args);
      const taken = draw(set, Math.min(wanted ?? 1, set.count), chance);
      return wanted === undefined ? bulk(taken[0]) : array(taken, 'set');
    },
  },
  scard: counting('Returns the number of members in a set.'),
  sismember: having('Determines whether a member belongs to a set.'),
  smembers: {
    arity: 2,
    does: 'reads',
    summary: 'Returns all members of a set.',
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
