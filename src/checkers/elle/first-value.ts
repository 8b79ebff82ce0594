/**
 * Handles keys that do not begin empty. In the columns a read of a register's first value becomes a read of nil;
 * `seen` keeps the value for messages.
 */
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import { FAIL, NIL, READ, type Txns, WRITE } from '../../history/columnar/txns.ts';
import { isEmptyList } from '../models/append-list.ts';
import { text } from './book.ts';

/**
 * The same history with keys that begin empty, or a sentence on why it cannot be judged. `first`: of every key;
 * `own`: of some keys, by name.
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
    : `Key ${keyNames[0]} is said to begin with ${text(first)}; lists of list-append begin empty.`;
}

/** `firsts`: by key. */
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
  return `The transaction of event ${event} writes ${texts[at]} to key ${keyNames[at]}, which is also the value that it begins with: who read which of the two cannot be told. Written values must be unique for each key.`;
}
