/**
 * Handles keys that have an initial value. A read of a register's initial value is rewritten as a read of nil, and the
 * `seen` column keeps the original value for messages.
 */
import type { Value } from '../../base/operation.ts';
import { FAIL, NIL, READ, type Txns, WRITE } from '../../history/columnar/txns.ts';
import { isEmptyList } from '../models/append-list.ts';
import { valueKey } from './txn-index.ts';

/**
 * Rewrites the history so that all keys start empty, or returns a sentence that explains why it cannot be checked.
 * `initial` applies to every key, and `perKey` overrides it by key name.
 */
export function applyInitialValues(
  txns: Txns,
  initial: Value,
  perKey?: Readonly<Record<string, Value>>,
): Txns | string {
  const { kind, keyNames } = txns;
  const ambiguity = kind === 'rw-register' ? explainNilWrite(txns) : undefined;
  if (ambiguity !== undefined) return ambiguity;
  if (keyNames.length === 0 || (isEmptyList(initial) && perKey === undefined)) return txns;
  if (kind === 'rw-register')
    return rewriteRegisterReads(
      txns,
      keyNames.map((key) => perKey?.[key] ?? initial),
    );
  return isEmptyList(initial)
    ? txns
    : `Key ${keyNames[0]} has the initial value ${valueKey(initial)}, but list-append requires lists that start empty.`;
}

/** Describes a write of nil to a key that is also read as nil. Such a read would be mistaken for the initial state. */
function explainNilWrite({ f, key, v, of, type, invoked, keyNames }: Txns): string | undefined {
  const nilWrites = new Map<number, number>();
  for (let m = v.indexOf(NIL); m >= 0; m = v.indexOf(NIL, m + 1))
    if (f[m] === WRITE && type[of[m] as number] !== FAIL) nilWrites.set(key[m] as number, m);
  if (nilWrites.size === 0) return undefined;
  const k = key.find((each, m) => f[m] === READ && v[m] === NIL && nilWrites.has(each));
  if (k === undefined) return undefined;
  const event = invoked[of[nilWrites.get(k) as number] as number];
  return `The transaction at event ${event} writes nil to key ${keyNames[k]}, so a read of nil cannot be distinguished from a read of the initial state. Written values must be unique per key and must not be nil.`;
}

/** Replaces each read of a register's initial value with a read of nil. `initials` is indexed by key ID. */
function rewriteRegisterReads(txns: Txns, initials: readonly Value[]): Txns | string {
  const { f, key, v, of, type, keyNames } = txns;
  const names = new Map<number, string>();
  const initialTexts = initials.map((initial) =>
    initial === null ? undefined : valueKey(initial),
  );
  const isInitial = (m: number): boolean => {
    const id = v[m] as number;
    const at = key[m] as number;
    if (id >= 0) return id === initials[at];
    return names.getOrInsertComputed(id, () => valueKey(txns.nameOf(id))) === initialTexts[at];
  };
  const wasInitialRead = new Uint8Array(keyNames.length);
  const rewrittenValues = v.map((id, m) => {
    if (f[m] !== READ || !isInitial(m)) return id;
    wasInitialRead[key[m] as number] = 1;
    return NIL;
  });
  const ambiguousWrite = f.findIndex(
    (each, m) =>
      each === WRITE &&
      wasInitialRead[key[m] as number] === 1 &&
      type[of[m] as number] !== FAIL &&
      isInitial(m),
  );
  if (ambiguousWrite < 0) return { ...txns, v: rewrittenValues, seen: v };
  const event = txns.invoked[of[ambiguousWrite] as number];
  const at = key[ambiguousWrite] as number;
  return `The transaction at event ${event} writes ${initialTexts[at]} to key ${keyNames[at]}, which is also its initial value, so reads of that value are ambiguous. Written values must be unique per key.`;
}
