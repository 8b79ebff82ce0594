/** Lists are stored as one entry per element. */
import type { Bytes } from '../../../base/operation.ts';
import { OK } from '../../../cluster/wire/resp.ts';
import {
  type Action,
  type Actions,
  array,
  bulk,
  sizeAction,
  parsePopCount,
  takeEntries,
  integer,
  parseIntegerArg,
  NIL,
  parseRange,
} from './action.ts';

export const LISTS: Actions = {
  lpush: pushAction('head'),
  rpush: pushAction('tail'),
  lpop: popAction('head'),
  rpop: popAction('tail'),
  llen: sizeAction('Returns the length of a list.'),
  lrange: {
    arity: 4,
    does: 'reads',
    summary: 'Returns a range of elements from a list.',
    run: (list, args) => array(list.slice(...parseRange(args, list.count))),
  },
  lindex: {
    arity: 3,
    does: 'reads',
    summary: 'Returns an element of a list by its index.',
    run(list, [arg]) {
      if (list.count === 0) return NIL;
      const requestedIndex = Number(parseIntegerArg(arg));
      const index = requestedIndex < 0 ? requestedIndex + list.count : requestedIndex;
      return index < 0 || index >= list.count ? NIL : bulk(list.at(index));
    },
  },
  ltrim: {
    arity: 4,
    does: 'removes',
    summary: 'Trims a list to a range of elements.',
    run(list, args) {
      const [from, to] = parseRange(args, list.count);
      list.splice(to, list.count - to);
      list.splice(0, from);
      return OK;
    },
  },
};

function pushAction(end: 'head' | 'tail'): Action {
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

function popAction(end: 'head' | 'tail'): Action {
  return {
    arity: -2,
    does: 'removes',
    summary: `Removes and returns elements from the ${end} of a list.`,
    returnsArray: (args) => args.length > 0,
    run(list, args) {
      const requestedCount = parsePopCount(args);
      if (list.count === 0) return NIL;
      const count = Math.min(requestedCount ?? 1, list.count);
      const poppedElements =
        end === 'head'
          ? takeEntries(list, 0, count)
          : takeEntries(list, list.count - count, count).toReversed();
      return requestedCount === undefined ? bulk(poppedElements[0]) : array(poppedElements);
    },
  };
}
