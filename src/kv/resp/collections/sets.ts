/** Sets are stored as one entry per member, in insertion order. */
import type { Bytes } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import {
  type Actions,
  array,
  bulk,
  sizeAction,
  parsePopCount,
  takeEntries,
  existsAction,
  integer,
  removeAction,
} from './action.ts';
import type { Entries } from './entries.ts';

export const SETS: Actions = {
  sadd: {
    arity: -3,
    does: 'adds',
    summary: 'Adds members to a set.',
    run(set, members) {
      const previousCount = set.count;
      for (const member of members) if (set.indexOf(member) < 0) set.splice(set.count, 0, [member]);
      return integer(set.count - previousCount);
    },
  },
  srem: removeAction('Removes members of a set.'),
  spop: {
    arity: -2,
    does: 'removes',
    summary: 'Removes and returns random members of a set.',
    run(set, args, { seed }) {
      const requestedCount = parsePopCount(args);
      const poppedMembers = popRandom(set, Math.min(requestedCount ?? 1, set.count), seed);
      return requestedCount === undefined ? bulk(poppedMembers[0]) : array(poppedMembers, 'set');
    },
  },
  scard: sizeAction('Returns the number of members in a set.'),
  sismember: existsAction('Determines whether a member belongs to a set.'),
  smembers: {
    arity: 2,
    does: 'reads',
    summary: 'Returns all members of a set.',
    run: (set) => array(set.slice(), 'set'),
  },
};

function popRandom(set: Entries, count: number, seed: number): Bytes[] {
  if (count === 0) return [];
  if (count === 1) return takeEntries(set, seed % set.count, 1);
  const shuffled = random(seed).shuffle(takeEntries(set, 0, set.count));
  set.splice(0, 0, shuffled.slice(count));
  return shuffled.slice(0, count);
}
