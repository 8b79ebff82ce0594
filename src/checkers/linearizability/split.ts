/**
 * Splits composite objects into independent parts. A set that is only queried for single elements becomes one register
 * per element. Registers that are never accessed together are separate objects, and registers that are always accessed
 * together become one register. Linearizability is local (Herlihy and Wing, 1990), so the whole is linearizable if and
 * only if each part is, and the linearizations of the parts can be merged.
 */
import { indices, sortByKey } from '../../base/sort-indices.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { READ, type RegisterOp, WRITE } from '../columns.ts';
import type { ObjectKind } from '../models/models.ts';
import { type Micro, isRead, txnMicroOps } from '../models/multi-register.ts';
import { asList } from '../models/append-list.ts';
import { isTrue } from '../models/set.ts';
import { ValueIndex } from '../value-index.ts';
import { LinearizationPoints } from './ranks.ts';
import { RegisterGroups } from './register-groups.ts';
import { Prefetcher } from '../prefetch.ts';

/** An independent part of an object. */
export interface ObjectPart {
  /** The indices of the part's operations in the full history. */
  readonly rows: Int32Array;
  readonly initial: Value;
  /** Translates an operation, if the part behaves like one register. Any other part is a smaller multi-register. */
  readonly asRegister?: ((call: Call) => RegisterOp | undefined) | undefined;
  /** A cheaper translation, by index into `rows`, in which numbers stand for the values. */
  readonly asNumbered?: (call: Call, index: number) => RegisterOp | undefined;
}

/** Returns the parts of an object if they are simpler to check than the whole. */
export function splitObject(
  kind: ObjectKind | undefined,
  calls: readonly Call[],
  initial: Value,
): Iterable<ObjectPart> | undefined {
  if (kind === 'multi-register') return initial === null ? splitRegisters(calls) : undefined;
  const elements = kind === 'set' && !calls.some(observesWhole) ? asList(initial) : undefined;
  return elements && splitSet(calls, elements);
}

/** An operation that observes the whole value cannot be assigned to a single part. */
function observesWhole({ invoke, end }: Call): boolean {
  return invoke.f === 'read' || end?.observed !== undefined;
}

/** Returns the operations of a part. */
export function selectCalls(calls: readonly Call[], rows: ArrayLike<number>): Call[] {
  const selected: Call[] = [];
  selected.length = rows.length;
  for (let i = 0; i < rows.length; i++) selected[i] = calls[rows[i] as number] as Call;
  return selected;
}

/** Rewrites an operation of a part as a read or a write of a register. `op` is its translation. */
export function asRegisterCall(call: Call, op: RegisterOp): Call {
  const { invoke, end } = call;
  const f = op.f === WRITE ? 'write' : 'read';
  const value = op.operand;
  return {
    ...call,
    invoke: { ...invoke, f, value: f === 'write' ? value : null },
    end: end && { ...end, value },
  };
}

/** Yields the rows of each group. `group` holds the group of each row. */
function* groupRows(group: Int32Array): Iterable<Int32Array> {
  const rows = sortByKey(indices(group.length), group);
  for (let from = 0, to = 0; from < rows.length; from = to) {
    while (to < rows.length && group[rows[to] as number] === group[rows[from] as number]) to++;
    yield rows.slice(from, to);
  }
}

/** Splits a set into one register per element, which holds 1 if the element is present and 0 otherwise. */
function* splitSet(
  calls: readonly Call[],
  initialElements: readonly Value[],
): Iterable<ObjectPart> {
  const ids = new ValueIndex();
  for (const element of initialElements) ids.add(element);
  const initialCount = ids.size;
  const element = indices(calls.length).map((row) => ids.add((calls[row] as Call).invoke.value));
  for (const rows of groupRows(element)) {
    const isPresent = (element[rows[0] as number] as number) < initialCount;
    yield { rows, initial: Number(isPresent), asRegister: asMembershipOp };
  }
}

function asMembershipOp(call: Call): RegisterOp | undefined {
  const { invoke, end } = call;
  if (invoke.f === 'contains')
    return isOk(call)
      ? { f: READ, operand: Number(isTrue(end?.result)), newValue: null }
      : undefined;
  return isFailed(call)
    ? undefined
    : { f: WRITE, operand: Number(invoke.f === 'add'), newValue: null };
}

/**
 * Groups registers that are accessed together. A group whose operations always read or write all of its registers
 * becomes a single register.
 */
function splitRegisters(calls: readonly Call[]): readonly ObjectPart[] | undefined {
  const groups = new RegisterGroups(calls.length);
  const group = new Int32Array(calls.length);
  const width = new Int32Array(calls.length);
  // This is twice the ID of the values of a uniform transaction, plus 1 if it reads them.
  const access = new Int32Array(calls.length);
  const prefetcher = Prefetcher.of(calls);
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    prefetcher.reach(call);
    const micros = txnMicroOps(call);
    if (micros.length === 0 || observesWhole(call)) return undefined;
    group[row] = groups.join(micros);
    width[row] = isUnconstrained(call, micros) ? ANY_WIDTH : groups.uniformWidth(micros);
    if ((width[row] as number) > 0)
      access[row] = 2 * groups.numberValues(micros) + Number(isRead((micros[0] as Micro)[0]));
  }
  for (let row = 0; row < calls.length; row++) group[row] = groups.root(group[row] as number);
  const [slots, sizes] = groups.numberMembers();
  const parts: ObjectPart[] = [];
  for (const rows of groupRows(group)) {
    const size = sizes[group[rows[0] as number] as number] as number;
    const asRegister = (call: Call): RegisterOp | undefined => {
      const micros = txnMicroOps(call);
      if (isUnconstrained(call, micros)) return undefined;
      const values = micros.map((): Value => null);
      for (const micro of micros)
        values[slots[groups.ids.find(micro[1] ?? null)] as number] = micro[2];
      return { f: isRead((micros[0] as Micro)[0]) ? READ : WRITE, operand: values, newValue: null };
    };
    const asNumbered = (_: Call, index: number): RegisterOp | undefined => {
      const row = rows[index] as number;
      if (width[row] === ANY_WIDTH) return undefined;
      const code = access[row] as number;
      return { f: (code & 1) === 1 ? READ : WRITE, operand: code >> 1, newValue: null };
    };
    const isSingle = rows.every((row) => width[row] === size || width[row] === ANY_WIDTH);
    parts.push(isSingle ? { rows, initial: [], asRegister, asNumbered } : { rows, initial: null });
  }
  return parts.length > 1 || parts[0]?.asRegister !== undefined ? parts : undefined;
}

const ANY_WIDTH = -1;

/** Returns whether a transaction has no effect and is legal in every state. A read of nil matches any value. */
function isUnconstrained(call: Call, micros: readonly Micro[]): boolean {
  const hasResults = isOk(call);
  return (
    isFailed(call) ||
    micros.every((micro) => isRead(micro[0]) && (!hasResults || micro[2] === null))
  );
}

/** Merges the linearizations of the parts, placing each operation as early as its part and real time allow. */
export class MergedOrder {
  readonly #calls: readonly Call[];
  readonly #points: LinearizationPoints;
  readonly #isPlaced: Uint8Array;

  constructor(calls: readonly Call[]) {
    this.#calls = calls;
    this.#points = new LinearizationPoints(calls.length);
    this.#isPlaced = new Uint8Array(calls.length);
  }

  /** Adds the linearization of a part, which lists indices into `rows`. */
  add(rows: Int32Array, order: ArrayLike<number>): void {
    for (let i = 0, at = 0; i < order.length; i++) {
      const row = rows[order[i] as number] as number;
      at = Math.max(at, (this.#calls[row] as Call).call);
      this.#points.add(row, at);
      this.#isPlaced[row] = 1;
    }
  }

  /** Returns the merged order. A successful operation that no part has placed is legal at any time. */
  order(): Int32Array {
    for (
      let row = this.#isPlaced.indexOf(0);
      row !== -1;
      row = this.#isPlaced.indexOf(0, row + 1)
    ) {
      const call = this.#calls[row] as Call;
      if (isOk(call)) this.#points.add(row, call.call);
    }
    return this.#points.order();
  }
}
