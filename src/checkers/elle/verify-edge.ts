/** Verifies one dependency edge against the recorded history, without using the inferred graph. */
import type { Value } from '../../base/operation.ts';
import type { ExplainedEdge } from './explain-edge.ts';
import {
  type Name,
  type RecordedTxn,
  type TxnIndex,
  elements,
  indexOfValue,
  isPrefix,
  reads,
  valueKey,
  wrote,
} from './txn-index.ts';
import { assumedBefore } from './verify-finding.ts';

/**
 * Returns whether the history contains the dependency edge. `assumptions` lists the key assumptions, such as
 * `linearizable-keys`, which may justify an order of versions.
 */
export function edgeHolds(
  index: TxnIndex,
  step: ExplainedEdge,
  assumptions: readonly string[],
): boolean {
  const a = index.at(step.from);
  const b = index.at(step.to);
  if (a === undefined || b === undefined || a === b) return false;
  if (a.end === 'fail' || b.end === 'fail') return false;
  const { kind, key = '', value, next } = step;
  switch (kind) {
    case 'process':
      return a.end === 'ok' && a.lane === b.lane && a.invoked < b.invoked;
    case 'realtime':
      return a.end === 'ok' && a.completed < b.invoked;
    case 'wr':
      return (
        wrote(a, key, value) &&
        reads(b, key).some((read) => observesLast(index, b, read, key, value))
      );
    case 'ww':
      return (
        wrote(a, key, value) &&
        wrote(b, key, next) &&
        (index.kind === 'list-append'
          ? comesAfter(index, key, value, next, b) ||
            (assumptions.includes('linearizable-keys') &&
              a.end === 'ok' &&
              a.completed < b.invoked &&
              isUnobserved(index, key, value, a) &&
              isUnobserved(index, key, next, b))
          : assumedBefore(index, assumptions, { key, u: value, v: next }))
      );
    case 'rw':
      return (
        wrote(b, key, next) &&
        reads(a, key).some((read) => isOverwritten(index, read, b, step, assumptions))
      );
  }
}

/**
 * Returns whether the read observed `value`. For a list, it must be the last element that the reader did not append
 * itself.
 */
export function observesLast(
  { kind }: TxnIndex,
  reader: RecordedTxn,
  read: Value,
  key: Name,
  value: Value | undefined,
): boolean {
  if (kind === 'rw-register') return valueKey(read) === valueKey(value);
  const elementsOfOthers = elements(read).filter((each) => !wrote(reader, key, each));
  return elementsOfOthers.length > 0 && valueKey(elementsOfOthers.at(-1)) === valueKey(value);
}

/** Returns whether transaction `b` overwrote the version that the read returned. */
function isOverwritten(
  index: TxnIndex,
  read: Value,
  b: RecordedTxn,
  { key = '', value, next }: ExplainedEdge,
  assumptions: readonly string[],
): boolean {
  if (index.kind === 'rw-register')
    return (
      valueKey(read) === valueKey(value) &&
      (read === null || assumedBefore(index, assumptions, { key, u: value, v: next }))
    );
  const list = elements(read);
  if (valueKey(list.at(-1)) !== valueKey(value) || indexOfValue(list, next) >= 0) return false;
  return list.length > 0
    ? comesAfter(index, key, value, next, b)
    : index.longest(key).some((longest) => indexOfValue(longest, next) >= 0) ||
        isUnobserved(index, key, next, b);
}

/**
 * Returns whether the element `next` follows `value` in the key's longest read, or was committed without ever being
 * read.
 */
function comesAfter(
  index: TxnIndex,
  key: Name,
  value: Value | undefined,
  next: Value | undefined,
  writer: RecordedTxn,
): boolean {
  return index.longest(key).some((list) => {
    const at = indexOfValue(list, value);
    const after = indexOfValue(list, next);
    return at >= 0 && (after > at || (after < 0 && isUnobserved(index, key, next, writer)));
  });
}

/**
 * Returns whether the append committed without being observed. That can be established only if no two reads of the key
 * contradict each other.
 */
function isUnobserved(
  index: TxnIndex,
  key: Name,
  value: Value | undefined,
  writer: RecordedTxn,
): boolean {
  const [longest = [], ...otherLongest] = index.longest(key);
  if (otherLongest.length > 0) return false;
  if (index.lists(key).some((list) => indexOfValue(list, value) >= 0 || !isPrefix(list, longest)))
    return false;
  const isSeen = (by: Name, element: Value): boolean =>
    index.lists(by).some((list) => indexOfValue(list, element) >= 0);
  return writer.end === 'ok' || writer.micros.some((m) => !m.read && isSeen(m.key, m.value));
}
