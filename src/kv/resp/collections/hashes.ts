/** Hashes are stored as alternating field and value entries. */
import { latin1Bytes } from '../../../base/encodings.ts';
import { int64Of } from '../../../base/int64.ts';
import type { Bytes } from '../../../base/operation.ts';
import type { Reply } from '../../../harness/wire/resp.ts';
import {
  type Action,
  type Actions,
  array,
  bulk,
  counting,
  having,
  integer,
  integerOf,
  pairsOf,
  Refusal,
  removing,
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
      const before = hash.count;
      for (const [field, value] of pairsOf(args)) put(hash, field, value);
      return integer((hash.count - before) / 2);
    },
  },
  hincrby: {
    arity: 4,
    does: 'adds',
    summary: 'Increments the integer value of a hash field.',
    run(hash, args) {
      const field = args[0] as Bytes;
      const delta = integerOf(args[1]);
      const present = int64Of(get(hash, field) ?? latin1Bytes('0'));
      if (present === undefined) throw new Refusal('hash value is not an integer');
      const sum = present + delta;
      if (BigInt.asIntN(64, sum) !== sum)
        throw new Refusal('increment or decrement would overflow');
      put(hash, field, latin1Bytes(String(sum)));
      return integer(sum);
    },
  },
  hdel: removing('Removes fields of a hash.', 2),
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
  hlen: counting('Returns the number of fields in a hash.', 2),
  hexists: having('Determines whether a field exists in a hash.', 2),
  hgetall: telling('the fields of a hash with their values', (pairs) => ({
    type: 'map',
    entries: pairs.map(([field, value]) => [bulk(field), bulk(value)]),
  })),
  hkeys: telling('the fields of a hash', (pairs) => array(pairs.map(([field]) => field))),
  hvals: telling('the values of a hash', (pairs) => array(pairs.map(([, value]) => value))),
};

function telling(what: string, tell: (pairs: (readonly [Bytes, Bytes])[]) => Reply): Action {
  const summary = `Returns ${what}.`;
  return { arity: 2, does: 'reads', summary, run: (hash) => tell(pairsOf(hash.slice())) };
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
