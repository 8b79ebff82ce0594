/**
 * Builds the columns for each key of a columnar history without allocating an object per operation. Common reads,
 * writes and replacements are translated here, and the rest by `columns.ts`, as in the general checker.
 */
import type { Value } from '../base/operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import {
  RESULT,
  CALL,
  EVENT,
  FAIL,
  KEY,
  KIND,
  NEVER_RETURNED,
  OK,
  OPEN,
  RET,
  SECOND,
  STRIDE,
  VALUE,
} from '../history/columnar/operations.ts';
import type { ColumnarHistory } from '../history/columnar/columnar-history.ts';
import { NIL, NONE, type Values } from '../history/columnar/values.ts';
import type { Call, KeyName } from './calls.ts';
import {
  CAS,
  type Columns,
  READ,
  WRITE,
  isInapplicable,
  sliceColumns,
  registerOp,
  allocateColumns,
} from './columns.ts';
import { type Interpretation, interpretCalls } from './interpretation.ts';

/** The columns of one key, in which `row` is the operation's index in the columnar history. */
export interface ColumnarKey {
  readonly key: KeyName;
  readonly columns: Columns;
  /** The number of operations invoked, including those that are ignored. */
  readonly operations: number;
  /** The rows of operations that failed or are ignored. */
  readonly failed: Int32Array;
  /** The event index of the invocation of every row in the history, including those of other keys. */
  readonly event: Int32Array;
  /** Returns the operation name of a row. */
  nameOf(row: number): string;
}

/** The supported operations. A history with any other needs the general checker. */
export const REGISTER_OPERATIONS = ['read', 'write', 'cas', 'getset', 'delete'];
/** Indices into `REGISTER_OPERATIONS`. */
const F_READ = 0;
const F_WRITE = 1;
const F_CAS = 2;

/**
 * Splits a history by key, or returns undefined if it has an operation that is not a read, write or known replacement.
 * If `consume` is set, the history's operations are freed.
 */
export function splitColumnsByKey(
  history: ColumnarHistory,
  initial: Value,
  reading: Interpretation,
  consume = false,
): ColumnarKey[] | undefined {
  if (!history.operationNames.every((word) => REGISTER_OPERATIONS.includes(word))) return undefined;
  return new Splitter(history, reading).split(initial, consume);
}

/**
 * Distributes the operations to their keys' ranges of the columns in one sequential pass, and then numbers the values
 * of each key.
 */
class Splitter {
  readonly #history: ColumnarHistory;
  readonly #reading: Interpretation;
  /** The index in `REGISTER_OPERATIONS` of each operation name. */
  readonly #code: Uint8Array;
  /** The concatenated columns of all keys. They initially hold the history's value IDs. */
  readonly #all: ReturnType<typeof allocateColumns>;
  readonly #event: Int32Array;
  /** The operation name ID of each row. */
  readonly #word: Uint8Array;

  constructor(history: ColumnarHistory, reading: Interpretation) {
    const { n, operationNames } = history;
    this.#history = history;
    this.#reading = reading;
    this.#code = Uint8Array.from(operationNames, (word) => REGISTER_OPERATIONS.indexOf(word));
    this.#all = allocateColumns(n);
    this.#event = new Int32Array(n);
    this.#word = new Uint8Array(n);
  }

  split(initial: Value, consume: boolean): ColumnarKey[] | undefined {
    const { keys, perKey, values, operationNames } = this.#history;
    const event = this.#event;
    const word = this.#word;
    const nameOf = (row: number): string => operationNames[word[row] as number] as string;
    const starts = new Int32Array(perKey.length);
    for (let k = 1; k < starts.length; k++)
      starts[k] = (starts[k - 1] as number) + (perKey[k - 1] as number);
    const ends = starts.slice();
    const over = starts.map((start, k) => start + (perKey[k] as number));
    const backs = over.slice();
    for (const [ops, first] of this.#history.operations.chunks(consume))
      if (!this.#distribute(ops, first, ends, backs)) return undefined;
    const before = values.id(initial);
    const ids = new DenseIds(
      this.#history,
      Math.max(before, greatest(this.#all.operand), greatest(this.#all.newValue)),
    );
    const found: ColumnarKey[] = [];
    for (const [k, operations] of perKey.entries()) {
      if (operations === 0) continue;
      const key = k === 0 ? undefined : keys[k - 1];
      const columns = this.#columns(starts[k] as number, ends[k] as number, ids, before);
      const failed = this.#all.row.subarray(backs[k], over[k]);
      found.push({ key, columns, operations, failed, event, nameOf });
    }
    return found;
  }

  /**
   * Appends the operations in a chunk to their keys' ranges, filling in failed ones from the end of each range. Returns
   * false for an unsupported operation. This is a single loop over plain arrays, because it processes millions of
   * operations before the JIT could optimize anything more structured.
   */
  #distribute(ops: Int32Array, first: number, ends: Int32Array, backs: Int32Array): boolean {
    const code = this.#code;
    const event = this.#event;
    const word = this.#word;
    const { f, operand, newValue, call, ret, row } = this.#all;
    const any = this.#reading.nilRead === 'any';
    for (let i = first, at = 0; at < ops.length; i++, at += STRIDE) {
      event[i] = ops[at + EVENT] as number;
      const k = (ops[at + KEY] as number) + 1;
      const slot = ends[k] as number;
      const kind = ops[at + KIND] as number;
      const name = code[(word[i] = kind >> 2)] as number;
      const end = kind & 3;
      const second = ops[at + SECOND] as number;
      if (name === F_READ && end === OK) {
        const result = ops[at + RESULT] as number;
        if (any && result === NIL) continue;
        operand[slot] = result;
      } else if (name === F_WRITE && end !== FAIL && second === NONE) {
        f[slot] = WRITE;
        operand[slot] = ops[at + VALUE] as number;
      } else if (name === F_CAS && end !== FAIL && second !== NONE && second !== ops[at + VALUE]) {
        f[slot] = CAS;
        operand[slot] = ops[at + VALUE] as number;
        newValue[slot] = second;
      } else {
        const fits = this.#distributeOther(ops, at, slot);
        if (fits === undefined) return false;
        if (!fits) {
          row[(backs[k] = (backs[k] as number) - 1)] = i;
          continue;
        }
      }
      call[slot] = ops[at + CALL] as number;
      ret[slot] = ops[at + RET] as number;
      row[slot] = i;
      ends[k] = slot + 1;
    }
    return true;
  }

  /**
   * The slow path of `#distribute` for one uncommon operation. Returns false if it is ignored and undefined if it is
   * unsupported.
   */
  #distributeOther(ops: Int32Array, at: number, slot: number): boolean | undefined {
    const [call] = interpretCalls([toCall(ops, at, this.#history)], this.#reading).calls;
    const op = call && registerOp(call);
    if (op === undefined) return false;
    if (isInapplicable(op)) return undefined;
    const { values } = this.#history;
    const operand = values.id(op.operand);
    const newValue = values.id(op.newValue);
    // Replacing a value with itself is equivalent to a read, and can be dropped if it is indeterminate.
    if (op.f === CAS && operand === newValue && ops[at + RET] === NEVER_RETURNED) return false;
    this.#all.f[slot] = op.f === CAS && operand === newValue ? READ : op.f;
    this.#all.operand[slot] = operand;
    if (op.f === CAS) this.#all.newValue[slot] = newValue;
    return true;
  }

  #columns(from: number, end: number, ids: DenseIds, initial: number): Columns {
    ids.begin(initial);
    const part = sliceColumns(this.#all, from, end);
    const { f, operand, newValue } = part;
    for (let i = 0; i < f.length; i++) {
      operand[i] = ids.of(operand[i] as number);
      if (f[i] === CAS) newValue[i] = ids.of(newValue[i] as number);
    }
    const { size, values } = ids.end();
    let all: readonly Value[] | undefined;
    return {
      n: end - from,
      ...part,
      size,
      get values() {
        return (all ??= values());
      },
    };
  }
}

const TYPES = ['info', 'ok', 'fail', 'info'] as const;

/** Converts an operation to the general checker's representation. */
function toCall(ops: Int32Array, at: number, { operationNames, values }: ColumnarHistory): Call {
  const kind = ops[at + KIND] as number;
  const f = operationNames[kind >> 2] as string;
  const type = TYPES[kind & 3] as 'ok' | 'fail' | 'info';
  const [first, second, result] = [VALUE, SECOND, RESULT].map((each) => ops[at + each] as number);
  const argument = values.of(first as number);
  const value = second === NONE ? argument : [argument, values.of(second as number)];
  const invoke: HistoryEvent = { index: 0, process: 0, time: 0, type: 'invoke', f, value };
  const reported = result === NONE ? undefined : values.of(result as number);
  const end: HistoryEvent = {
    ...invoke,
    type,
    ...(type === 'ok' && f === 'read' && { value: reported ?? null }),
    ...(type === 'ok' && f !== 'read' && reported !== undefined && { result: reported }),
    ...(type === 'fail' && reported !== undefined && { observed: reported }),
  };
  const call = ops[at + CALL] as number;
  const ret = ops[at + RET] as number;
  return { invoke, end: (kind & 3) === OPEN ? undefined : end, call, ret };
}

function greatest(column: Int32Array): number {
  let most = 0;
  for (let i = 0; i < column.length; i++)
    if ((column[i] as number) > most) most = column[i] as number;
  return most;
}

/** Assigns dense IDs to the values of one key at a time. */
class DenseIds {
  readonly #values: Values;
  /** The values of each key, indexed by ID and concatenated across keys. */
  readonly #distinct: Int32Array;
  /** A hash table of indices into `#distinct`. Entries below `#from` belong to earlier keys and count as empty. */
  readonly #table: Int32Array;
  /** If `#factor` is 1, the table is indexed directly by value minus `#least`. Otherwise, values are hashed. */
  readonly #least: number;
  readonly #factor: number;
  readonly #shift: number;
  #from = 1;
  #end = 1;

  /** `greatest` is the largest integer among the values. */
  constructor({ values, n, keys, perKey }: ColumnarHistory, greatest: number) {
    this.#values = values;
    this.#distinct = new Int32Array(2 * n + keys.length + 2);
    this.#least = -2 - values.size;
    const range = greatest - this.#least + 1;
    const isDirect = range <= 4 * n + 1024;
    const most = perKey.reduce((x, y) => Math.max(x, y), 0);
    const bits = isDirect ? 32 : Math.ceil(Math.log2(2 * most + 2)) + 1;
    this.#factor = isDirect ? 1 : 0x9e3779b1;
    this.#shift = 32 - bits;
    this.#table = new Int32Array(isDirect ? range : 2 ** bits);
  }

  /** Starts the next key, assigning ID 0 to its initial value. */
  begin(initial: number): void {
    this.#from = this.#end;
    this.of(initial);
  }

  of(value: number): number {
    const table = this.#table;
    const distinct = this.#distinct;
    const from = this.#from;
    let slot = Math.imul(value - this.#least, this.#factor) >>> this.#shift;
    for (;;) {
      const known = table[slot] as number;
      if (known < from) break;
      if (distinct[known] === value) return known - from;
      if (++slot === table.length) slot = 0;
    }
    distinct[this.#end] = value;
    table[slot] = this.#end;
    return this.#end++ - from;
  }

  /** Returns the number of values of the current key and a function that lists them. */
  end(): { readonly size: number; readonly values: () => Value[] } {
    const distinct = this.#distinct.subarray(this.#from, this.#end);
    return {
      size: distinct.length,
      values: () => Array.from(distinct, (value) => this.#values.of(value)),
    };
  }
}
