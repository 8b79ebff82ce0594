/**
 * Stores one key's operations as a struct of arrays, with READ, WRITE and CAS over dense value IDs.
 *
 * This module translates history operations for the register checkers, and `split-columns.ts` repeats the common cases
 * for columnar histories. Failed operations are dropped, unless they report the value that they found, in which case
 * they become a READ. Reads without a result are dropped. docs/reference/histories.md specifies the operations.
 */
import type { Value } from '../base/operation.ts';
import { type Call, NEVER, isIndeterminate } from './calls.ts';
import { ValueIndex } from './value-index.ts';
import { compactRanks } from './linearizability/ranks.ts';
import { Prefetcher } from './prefetch.ts';

export const READ = 0;
export const WRITE = 1;
export const CAS = 2;
/** A failed cas, which proves that the register held a different value. */
export const FAILED_CAS = 3;

/** The immutable columns of one key. Value ID 0 is the initial value. */
export interface Columns {
  /** The number of operations. */
  readonly n: number;
  /** The kind of each operation: READ, WRITE, CAS or FAILED_CAS. */
  readonly f: Uint8Array;
  /** The value of a READ, WRITE or FAILED_CAS, or the old value of a CAS. */
  readonly operand: Int32Array;
  /** The new value of a CAS. */
  readonly newValue: Int32Array;
  readonly call: Int32Array;
  readonly ret: Int32Array;
  /** The index of each operation among the key's calls. */
  readonly row: Int32Array;
  /** The number of distinct values, which `values` lists by ID. */
  readonly size: number;
  readonly values: readonly Value[];
}

/** The columns that have one entry per operation. */
export type PerOperation = Pick<Columns, 'f' | 'operand' | 'newValue' | 'call' | 'ret' | 'row'>;

/** Allocates empty columns for `n` operations. */
export function allocateColumns(n: number): PerOperation {
  return {
    f: new Uint8Array(n),
    operand: new Int32Array(n),
    newValue: new Int32Array(n),
    call: new Int32Array(n),
    ret: new Int32Array(n),
    row: new Int32Array(n),
  };
}

/** Returns a view of a range of the columns. */
export function sliceColumns(
  { f, operand, newValue, call, ret, row }: PerOperation,
  from: number,
  to: number,
): PerOperation {
  return {
    f: f.subarray(from, to),
    operand: operand.subarray(from, to),
    newValue: newValue.subarray(from, to),
    call: call.subarray(from, to),
    ret: ret.subarray(from, to),
    row: row.subarray(from, to),
  };
}

/**
 * Returns the prefix of `n` operations, treating those still open at its end as indeterminate. The prefix is
 * linearizable if the whole key is.
 */
export function prefixColumns(columns: Columns, n: number): Columns {
  const end = columns.call[n] as number;
  const { f, ret } = columns;
  const rows = Int32Array.from({ length: n }, (_, i) => i).filter(
    (i) => (ret[i] as number) < end || f[i] === WRITE || f[i] === CAS,
  );
  const of = (column: Int32Array): Int32Array => rows.map((i) => column[i] as number);
  const operand = of(columns.operand);
  const newValue = of(columns.newValue);
  return withColumns(columns, {
    n: rows.length,
    f: Uint8Array.from(rows, (i) => f[i] as number),
    operand,
    newValue,
    call: of(columns.call),
    ret: of(ret).map((r) => (r < end ? r : NEVER)),
    row: of(columns.row),
    size: 1 + Math.max(operand.reduce(larger, 0), newValue.reduce(larger, 0)),
  });
}

/** Returns a copy with some columns replaced. `values` is computed lazily. */
export function withColumns(columns: Columns, changes: Partial<Omit<Columns, 'values'>>): Columns {
  const { n, f, operand, newValue, call, ret, row, size } = columns;
  return {
    n,
    f,
    operand,
    newValue,
    call,
    ret,
    row,
    size,
    ...changes,
    get values() {
      return columns.values;
    },
  };
}

function larger(x: number, y: number): number {
  return x > y ? x : y;
}

/** The reason why an algorithm does not apply. */
export interface Inapplicable {
  readonly unsupported: string;
}

export function isInapplicable(x: object): x is Inapplicable {
  return 'unsupported' in x;
}

/** Returns whether the key has an `add`, in which case an absent value is equivalent to 0. */
export function containsAdd(calls: readonly Call[]): boolean {
  return calls.some((call) => call.invoke.f === 'add');
}

/**
 * Builds the columns of one key, or explains why its operations are not all reads, writes and replacements of known
 * values. `nullIsZero` equates absent and 0, and must be passed explicitly if `calls` is only a subset of the key's
 * operations. `translate` lets another kind of object be checked as a register.
 */
export function registerColumns(
  calls: readonly Call[],
  initial: Value,
  nullIsZero: boolean = containsAdd(calls),
  translate: (call: Call, row: number) => ReturnType<typeof registerOp> = registerOp,
): Columns | Inapplicable {
  const columns = allocateColumns(calls.length);
  const { f, operand, newValue, call: called, ret, row: rows } = columns;
  const ids = new ValueIndex(calls.length);
  const idOf = (value: Value): number => ids.add(value === null && nullIsZero ? 0 : value);
  idOf(initial);
  const prefetcher = Prefetcher.of(calls);
  let n = 0;
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    prefetcher.reach(call);
    const op = translate(call, row);
    if (op === undefined) continue;
    if (isInapplicable(op)) return op;
    f[n] = op.f;
    operand[n] = idOf(op.operand);
    newValue[n] = op.f === CAS ? idOf(op.newValue) : 0;
    // Replacing a value with itself is equivalent to a read, and can be dropped if it is indeterminate.
    if (op.f === CAS && operand[n] === newValue[n]) {
      if (call.ret === NEVER) continue;
      f[n] = READ;
      newValue[n] = 0;
    }
    called[n] = call.call;
    ret[n] = call.ret;
    rows[n++] = row;
  }
  const used = n === calls.length ? columns : sliceColumns(columns, 0, n);
  compactRanks(used.call, used.ret);
  let values: readonly Value[] | undefined;
  return {
    n,
    ...used,
    size: ids.size,
    get values() {
      return (values ??= ids.values());
    },
  };
}

/** A call expressed as a register operation. See `Columns` for `f`, `operand` and `newValue`. */
export interface RegisterOp {
  readonly f: number;
  readonly operand: Value;
  readonly newValue: Value;
}

/**
 * Converts a call to a register operation. Returns undefined if it neither has an effect nor observes anything, and
 * `Inapplicable` if it cannot be expressed.
 */
export function registerOp(call: Call): RegisterOp | Inapplicable | undefined {
  const { invoke, end } = call;
  const { f, value } = invoke;
  if (end?.type === 'fail')
    return end.observed === undefined ? undefined : unaryOp(READ, end.observed);
  const ok = isIndeterminate(call) ? undefined : end;
  switch (f) {
    case 'read':
      return ok && unaryOp(READ, ok.value);
    case 'not':
      return ok && unaryOp(FAILED_CAS, value);
    case 'write':
      return unaryOp(WRITE, value);
    case 'cas':
      if (!Array.isArray(value) || value.length !== 2)
        return { unsupported: 'a cas without [old, new]' };
      return { f: CAS, operand: value[0] as Value, newValue: value[1] as Value };
    case 'getset':
      return ok?.result === undefined
        ? unaryOp(WRITE, value)
        : { f: CAS, operand: ok.result, newValue: value };
    case 'add':
      return addition(value, ok);
    case 'delete':
      if (ok === undefined || ok.result === undefined) return unaryOp(WRITE, null);
      if (ok.result === 1) return { unsupported: 'a delete that removed an unknown value' };
      return unaryOp(READ, null);
    default:
      return { unsupported: `an operation "${f}"` };
  }
}

function unaryOp(f: number, operand: Value): RegisterOp {
  return { f, operand, newValue: null };
}

function addition(value: Value, ok: Call['end']): RegisterOp | Inapplicable {
  if (typeof value !== 'number') return { unsupported: 'an add with a non-numeric argument' };
  if (ok === undefined) return { unsupported: 'an indeterminate add mixed with other writes' };
  if (typeof ok.result !== 'number') return { unsupported: 'an add with a non-numeric result' };
  if (!isExactSum(value, ok.result)) return { unsupported: 'an add whose sum may be rounded' };
  return { f: CAS, operand: ok.result - value, newValue: ok.result };
}

/** Returns whether subtraction recovers the value that an add found, which rounding prevents in `5.2 - 0.2`. */
export function isExactSum(delta: number, sum: number): boolean {
  return Number.isSafeInteger(delta) && Number.isSafeInteger(sum);
}
