/**
 * Handles keys with an initial value. A read of a register's initial value becomes a read of nil in the columns, and
 * `seen` keeps the original value for messages.
 */
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import { FAIL, NIL, READ, type Txns, WRITE } from '../../history/columnar/txns.ts';
import { isEmptyList } from '../models/append-list.ts';
import { text } from './book.ts';

/**
 * Rewrites the history so that all keys start empty, or returns a sentence that explains why it cannot be checked.
 * `initial` applies to every key, and `perKey` overrides it by key name.
 */
export function fromFirstValue(
  txns: Txns,
  first: Value,
  own?: Readonly<Record<string, Value>>,
): Txns | string {
  const { kind, keyNames } = txns;
  if (keyNames.length === 0 || (isEmptyList(first) && own === undefined)) return txns;
  if (kind === 'rw-register')
    return registers(
      txns,
      keyNames.map((key) => own?.[key] ?? first),
    );
  return isEmptyList(first)
    ? txns
    : `Key ${keyNames[0]} has the initial value ${text(first)}, but list-append requires lists that start empty.`;
}

/** `initials` is indexed by key ID. */
function registers(txns: Txns, firsts: readonly Value[]): Txns | string {
  const { f, key, v, of, type, keyNames } = txns;
  const names = new Map<number, string>();
  const texts = firsts.map((first) => (first === null ? undefined : text(first)));
  const isFirst = (m: number): boolean => {
    const [id, at] = [v[m] as number, key[m] as number];
    if (id >= 0) return id === firsts[at];
    return within(names, id, () => text(txns.nameOf(id))) === texts[at];
  };
  const read = new Uint8Array(keyNames.length);
  const now = v.map((id, m) => {
    if (f[m] !== READ || !isFirst(m)) return id;
    read[key[m] as number] = 1;
    return NIL;
  });
  const again = f.findIndex(
    (each, m) =>
      each === WRITE &&
      read[key[m] as number] === 1 &&
      type[of[m] as number] !== FAIL &&
      isFirst(m),
  );
  if (again < 0) return { ...txns, v: now, seen: v };
  const event = txns.invoked[of[again] as number];
  const at = key[again] as number;
  return `The transaction at event ${event} writes ${texts[at]} to key ${keyNames[at]}, which is also its initial value, so reads of that value are ambiguous. Written values must be unique per key.`;
}
