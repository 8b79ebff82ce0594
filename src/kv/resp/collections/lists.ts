/** Lists are stored as one entry per element. */
import type { Bytes } from '../../../base/operation.ts';
import { OK } from '../../../harness/wire/resp.ts';
import {
  type Action,
  type Actions,
  array,
  bulk,
  counting,
  countOf,
  cut,
  integer,
  integerOf,
  NIL,
  rangeOf,
} from './action.ts';

export const LISTS: Actions = {
  lpush: pushing('head'),
  rpush: pushing('tail'),
  lpop: popping('head'),
  rpop: popping('tail'),
  llen: counting('Returns the length of a list.'),
  lrange: {
    arity: 4,
    does: 'reads',
    summary: 'Returns a range of elements from a list.',
    run: (list, args) => array(list.slice(...rangeOf(args, list.count))),
  },
  lindex: {
    arity: 3,
    does: 'reads',
    summary: 'Returns an element of a list by its index.',
    run(list, [arg]) {
      if (list.count === 0) return NIL;
      const asked = Number(integerOf(arg));
      const index = asked < 0 ? asked + list.count : asked;
      return index < 0 || index >= list.count ? NIL : bulk(list.at(index));
    },
  },
  ltrim: {
    arity: 4,
    does: 'removes',
    summary: 'Trims a list to a range of elements.',
    run(list, args) {
      const [from, to] = rangeOf(args, list.count);
      list.splice(to, list.count - to);
      list.splice(0, from);
      return OK;
    },
  },
};

function pushing(end: 'head' | 'tail'): Action {
  return {
    arity: -3,
    does: 'adds',
    summary: `Adds elements at the ${end} of a list.`,
    run(list, elements: readonly Bytes[]) {
      if (end === 'head') list.splice(0, 0, elements.toReversed());
      else list.splice(list.count, 0, elements);
      return integer(list.count);
    },
  };
}

function popping(end: 'head' | 'tail'): Action {
  return {
    arity: -2,
    does: 'removes',
    summary: `Removes and returns elements from the ${end} of a list.`,
    run(list, args) {
      const wanted = countOf(args);
      if (list.count === 0) return NIL;
      const count = Math.min(wanted ?? 1, list.count);
      const taken =
        end === 'head' ? cut(list, 0, count) : cut(list, list.count - count, count).toReversed();
      return wanted === undefined ? bulk(taken[0]) : array(taken);
    },
  };
}
