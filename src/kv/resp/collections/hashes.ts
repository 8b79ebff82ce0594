/** Hashes are stored as alternating field and value entries. */
import { latin1Bytes } from '../../../base/encodings.ts';
import { parseInt64 } from '../../../base/int64.ts';
import type { Bytes } from '../../../base/operation.ts';
import type { Reply } from '../../../cluster/wire/resp.ts';
import {
  type Action,
  type Actions,
  array,
  bulk,
  sizeAction,
  existsAction,
  integer,
  parseIntegerArg,
  toPairs,
  CommandError,
  removeAction,
  wrongArguments,
} from './action.ts';
import type { Entries } from './entries.ts';

export const HASHES: Actions = {
  hset: {
    arity: -4,
    does: 'adds',
    summary: 'Sets fields of a hash.',
    run(hash, args) {
      if (args.length % 2 !== 0) throw wrongArguments('hset');
      const previousCount = hash.count;
      for (const [field, value] of toPairs(args)) put(hash, field, value);
      return integer((hash.count - previousCount) / 2);
    },
  },
  hincrby: {
    arity: 4,
    does: 'adds',
    summary: 'Increments the integer value of a hash field.',
    run(hash, args) {
      const field = args[0] as Bytes;
      const delta = parseIntegerArg(args[1]);
      const current = parseInt64(get(hash, field) ?? latin1Bytes('0'));
      if (current === undefined) throw new CommandError('hash value is not an integer');
      const sum = current + delta;
      if (BigInt.asIntN(64, sum) !== sum)
        throw new CommandError('increment or decrement would overflow');
      put(hash, field, latin1Bytes(String(sum)));
      return integer(sum);
    },
  },
  hdel: removeAction('Removes fields of a hash.', 2),
  hget: {
    arity: 3,
    does: 'reads',
    summary: 'Returns the value of a hash field.',
    run: (hash, [field]) => bulk(get(hash, field as Bytes)),
  },
  hmget: {
    arity: -3,
    does: 'reads',
    summary: 'Returns the values of hash fields.',
    run: (hash, fields) => ({ type: 'array', items: fields.map((f) => bulk(get(hash, f))) }),
  },
  hlen: sizeAction('Returns the number of fields in a hash.', 2),
  hexists: existsAction('Determines whether a field exists in a hash.', 2),
  hgetall: listingAction('the fields of a hash with their values', (pairs) => ({
    type: 'map',
    entries: pairs.map(([field, value]) => [bulk(field), bulk(value)]),
  })),
  hkeys: listingAction('the fields of a hash', (pairs) => array(pairs.map(([field]) => field))),
  hvals: listingAction('the values of a hash', (pairs) => array(pairs.map(([, value]) => value))),
};

function listingAction(
  description: string,
  toReply: (pairs: (readonly [Bytes, Bytes])[]) => Reply,
): Action {
  const summary = `Returns ${description}.`;
  return { arity: 2, does: 'reads', summary, run: (hash) => toReply(toPairs(hash.slice())) };
}

function get(hash: Entries, field: Bytes): Bytes | undefined {
  const index = hash.indexOf(field, 2);
  return index < 0 ? undefined : hash.at(index + 1);
}

function put(hash: Entries, field: Bytes, value: Bytes): void {
  const index = hash.indexOf(field, 2);
  if (index < 0) hash.splice(hash.count, 0, [field, value]);
  else hash.splice(index + 1, 1, [value]);
}
