/** Sorted sets are stored as alternating member and score (float64) entries, ordered by score and then by member. */
import { latin1Text } from '../../../base/encodings.ts';
import { firstWhere } from '../../../base/first-where.ts';
import { allocate } from '../../../base/memory.ts';
import type { Bytes } from '../../../base/operation.ts';
import type { Reply } from '../../../cluster/wire/resp.ts';
import {
  type Action,
  type Actions,
  array,
  bulk,
  sizeAction,
  parsePopCount,
  takeEntries,
  integer,
  NIL,
  toPairs,
  parseRange,
  CommandError,
  removeAction,
  lowerCaseArg,
} from './action.ts';
import type { Entries } from './entries.ts';
import { parseScore, toDecimalScore } from './scores.ts';

export const SORTED_SETS: Actions = {
  zadd: {
    arity: -4,
    does: 'adds',
    summary: 'Adds members to a sorted set, or changes their scores.',
    normalize: (args) => args.map((arg, i) => (i % 2 === 0 ? toDecimalScore(arg) : arg)),
    run(zset, args) {
      if (/^(nx|xx|gt|lt|ch|incr)$/.test(lowerCaseArg(args[0])))
        throw new CommandError('ZADD has no options here');
      if (args.length % 2 !== 0) throw new CommandError('syntax error');
      const added = toPairs(args).map(([score, member]) => [member, parseScore(score)] as const);
      const previousCount = zset.count;
      for (const [member, score] of added) insertMember(zset, member, score);
      return integer((zset.count - previousCount) / 2);
    },
  },
  zrem: removeAction('Removes members of a sorted set.', 2),
  zpopmin: popAction('lowest'),
  zpopmax: popAction('highest'),
  zcard: sizeAction('Returns the number of members in a sorted set.', 2),
  zscore: {
    arity: 3,
    does: 'reads',
    summary: 'Returns the score of a member of a sorted set.',
    run(zset, [member]) {
      const index = zset.indexOf(member as Bytes, 2);
      return index < 0 ? NIL : { type: 'double', value: readScore(zset.at(index + 1)) };
    },
  },
  zrange: {
    arity: -4,
    does: 'reads',
    summary: 'Returns members of a sorted set by rank, optionally WITHSCORES.',
    run(zset, args, { version }) {
      if (args.slice(2).some((option) => lowerCaseArg(option) !== 'withscores'))
        throw new CommandError('ZRANGE supports only ranks and the WITHSCORES option');
      const [from, to] = parseRange(args, zset.count / 2);
      const pairs = toPairs(zset.slice(2 * from, 2 * to));
      return args.length > 2
        ? scoredReply(pairs, version === 3)
        : array(pairs.map(([name]) => name));
    },
  },
};

function popAction(end: 'lowest' | 'highest'): Action {
  return {
    arity: -2,
    does: 'removes',
    summary: `Removes and returns the ${end}-scoring members of a sorted set.`,
    run(zset, args, { version }) {
      const requestedCount = parsePopCount(args);
      const count = Math.min(2 * (requestedCount ?? 1), zset.count);
      const pairs = toPairs(takeEntries(zset, end === 'lowest' ? 0 : zset.count - count, count));
      const isNested = version === 3 && requestedCount !== undefined;
      return scoredReply(end === 'lowest' ? pairs : pairs.toReversed(), isNested);
    },
  };
}

function scoredReply(pairs: readonly (readonly [Bytes, Bytes])[], isNested: boolean): Reply {
  const replies = pairs.map(([member, score]): Reply[] => [
    bulk(member),
    { type: 'double', value: readScore(score) },
  ]);
  const items = isNested
    ? replies.map((pair): Reply => ({ type: 'array', items: pair }))
    : replies.flat();
  return { type: 'array', items };
}

function insertMember(zset: Entries, member: Bytes, score: number): void {
  const index = zset.indexOf(member, 2);
  if (index >= 0 && readScore(zset.at(index + 1)) === score) return;
  if (index >= 0) zset.splice(index, 2);
  const name = latin1Text(member);
  const rank = firstWhere(zset.count / 2, (at) => {
    const [other, otherScore] = zset.slice(2 * at, 2 * at + 2) as [Bytes, Bytes];
    return readScore(otherScore) === score
      ? latin1Text(other) > name
      : readScore(otherScore) > score;
  });
  const bytes = allocate(8);
  new DataView(bytes.buffer, bytes.byteOffset).setFloat64(0, score, true);
  zset.splice(2 * rank, 0, [member, bytes]);
}

function readScore(entry: Bytes): number {
  return new DataView(entry.buffer, entry.byteOffset).getFloat64(0, true);
}
