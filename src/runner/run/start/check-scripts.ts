/** The steps of the initial check: a short script for each operation, with the responses of a correct client. */
import type { Op, OpName, Value } from '../../../base/operation.ts';

export interface Step extends Op {
  /**
   * The correct return values of `invoke`, the usual one first. `undefined` stands for no return value, and
   * `mismatch` for a rejected compare-and-set. If the field is absent, the return value is ignored.
   */
  readonly expected?: readonly (Value | undefined)[] | 'mismatch';
}

/**
 * The values that the initial check writes. They differ from every list length and counter sum, so that a client that
 * returns its argument is detected.
 */
const A = 101;
const B = 102;
const C = 103;

/**
 * Returns the steps that check one operation on a fresh key, or none if the operation has no script. `lists` is true if
 * transactions append to lists instead of writing registers.
 */
export function checkScript(f: OpName, key: number, lists: boolean): Step[] {
  const step = (name: OpName, value: Value, expected?: Step['expected']): Step => ({
    f: name,
    key,
    value,
    ...(expected !== undefined && { expected }),
  });
  const read = (...expected: Value[]): Step => step('read', null, expected);
  const txnRead = (...expected: Value[]): Step =>
    step(
      'txn',
      [['r', key, null]],
      expected.map((value) => [['r', key, value]]),
    );
  const txnWrite = (...micro: Value[]): Step => step('txn', [micro], [[micro]]);
  switch (f) {
    case 'write':
      return [read(null), step(f, A), read(A), step(f, B), read(B)];
    case 'cas':
      return [step(f, [null, A]), step(f, [A, B]), step(f, [A, C], 'mismatch'), read(B)];
    case 'getset':
      return [step(f, A, [null, undefined]), step(f, B, [A, undefined]), read(B)];
    case 'add':
      return [read(0, null), step(f, 1, [1, undefined]), step(f, 1, [2, undefined]), read(2)];
    case 'append':
      return [read([], null), step(f, A, [1, undefined]), step(f, B, [2, undefined]), read([A, B])];
    case 'txn':
      return lists
        ? [txnRead(null, []), txnWrite('append', key, A), txnRead([A])]
        : [txnRead(null), txnWrite('w', key, A), txnRead(A)];
    case 'acquire':
      return [step(f, null), step('release', null)];
    default:
      return [];
  }
}
