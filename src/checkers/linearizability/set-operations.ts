/** Stores the operations on a set in columns, for `set-search.ts`. Operations that impose no constraint are dropped. */
import { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isFailed, isOk } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import { isTrue } from '../models/set.ts';
import { sortRange } from '../sort-range.ts';
import { NONE, ValueIndex } from '../value-index.ts';
import { isObservation } from './conflict.ts';
import { forEachCall } from '../prefetch.ts';

/** The flags of an operation. */
const UPDATE = 1;
const MEMBER = 2;

export class SetOperations {
  n = 0;
  /** It is false if some result cannot be interpreted, in which case the columns are incomplete. */
  isReadable = true;
  readonly calls: readonly Call[];
  readonly initial: readonly Value[];
  /** The IDs of the elements. Those below `initialSize` are initially present. */
  readonly ids: ValueIndex;
  readonly initialSize: number;
  readonly row: Int32Array;
  readonly call: Int32Array;
  readonly ret: Int32Array;
  /** The element of each operation, or `NONE` for a read. */
  readonly id: Int32Array;
  readonly reads: number[] = [];
  /** The sorted elements that each read returned lie in `seen`, from `start[op]` up to `start[op + 1]`. */
  readonly start: Int32Array;
  readonly seen: IntList;
  readonly #flags: Uint8Array;
  readonly #indeterminate = new Map<number, number[]>();

  constructor(calls: readonly Call[], initial: readonly Value[]) {
    const { length } = calls;
    this.calls = calls;
    this.initial = initial;
    this.ids = new ValueIndex(length);
    for (const element of initial) this.ids.add(element);
    this.initialSize = this.ids.size;
    this.row = new Int32Array(length);
    this.call = new Int32Array(length);
    this.ret = new Int32Array(length);
    this.id = new Int32Array(length);
    this.start = new Int32Array(length + 1);
    this.seen = new IntList(2 * length);
    this.#flags = new Uint8Array(length);
    forEachCall(calls, (call, row) => (this.isReadable &&= this.#add(call, row)));
  }

  isUpdate(op: number): boolean {
    return ((this.#flags[op] as number) & UPDATE) !== 0;
  }

  /** Returns whether the operation is an add, or a `contains` that found its element. */
  isMember(op: number): boolean {
    return ((this.#flags[op] as number) & MEMBER) !== 0;
  }

  /** Returns whether an element is present after an operation, or undefined if the operation does not concern it. */
  has(op: number, id: number): boolean | undefined {
    if (this.id[op] !== NONE) return this.id[op] === id ? this.isMember(op) : undefined;
    for (let low = this.start[op] as number, high = this.start[op + 1] as number; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.seen.items[middle] === id) return true;
      if ((this.seen.items[middle] as number) < id) low = middle + 1;
      else high = middle;
    }
    return false;
  }

  /** Returns the indeterminate adds or removals of an element, in invocation order. */
  indeterminateUpdates(id: number, isMember: boolean): readonly number[] {
    return this.#indeterminate.get(2 * id + Number(isMember)) ?? [];
  }

  #add(call: Call, row: number): boolean {
    const { invoke, end } = call;
    const saw = invoke.f === 'read' ? asList(end?.value ?? null) : null;
    if (saw === undefined || end?.observed !== undefined) return false;
    const isUpdate = !isObservation(call);
    if (isUpdate ? isFailed(call) : !isOk(call)) return true;
    const isMember = isUpdate ? invoke.f === 'add' : isTrue(end?.result);
    const op = this.n++;
    const id = (this.id[op] = saw === null ? this.ids.add(invoke.value) : NONE);
    this.row[op] = row;
    this.call[op] = call.call;
    this.ret[op] = call.ret;
    this.#flags[op] = (isUpdate ? UPDATE : 0) | (isMember ? MEMBER : 0);
    if (saw !== null) {
      for (const element of saw) this.seen.push(this.ids.add(element));
      sortRange(this.seen.items, this.start[op] as number, this.seen.length);
      this.reads.push(op);
    }
    this.start[op + 1] = this.seen.length;
    if (call.ret === NEVER)
      this.#indeterminate.getOrInsertComputed(2 * id + Number(isMember), () => []).push(op);
    return true;
  }
}
