/** Parses a `watch` history into columns, and indexes the changes that its operations report by revision. */
import { firstWhere } from '../../base/first-where.ts';
import { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { forEachCall } from '../prefetch.ts';
import { type Unreadable, unreadableResult } from '../unreadable.ts';
import { NONE, ValueIndex } from '../value-index.ts';
import { type Calls, oncePerHistory } from './property.ts';
import {
  eventsOf,
  firstOutOfOrder,
  isChange,
  isEventList,
  isPut,
  isSuccessfulWatch,
  lastRevision,
  revisionOf,
  startRevision,
  writesOf,
} from './watch-operations.ts';

/** A successful watch with a well-formed result. */
export interface Watch {
  readonly call: Call;
  readonly position: number;
  /** The first revision that it requested, and the last one that it received. */
  readonly first: number;
  readonly last: number;
  /** The result of `firstOutOfOrder`. */
  readonly outOfOrder: number;
  /** The range of its changes in `Revisions.received`. */
  readonly from: number;
  readonly to: number;
}

/** Parses a history once for `findUnreadable` and the checker. */
export const readRevisions: (calls: Calls) => Revisions = oncePerHistory(
  ({ all }) => new Revisions(all),
);

/** The changes of each revision according to its *source*: the put that created it, or else the first watch with it. */
export class Revisions {
  readonly index: ValueIndex;
  readonly watches: Watch[] = [];
  readonly unreadable: Unreadable[] = [];
  /** The revision ID and the write ID of each change that a watch received. */
  readonly received: { readonly revision: IntList; readonly write: IntList };
  /** Whether every known revision is an integer. */
  areIntegers = true;
  readonly #calls: readonly Call[];
  readonly #keys = new ValueIndex();
  /** The values in the scope of their key, and a flag for each that a put may have written. */
  readonly #writes: ValueIndex;
  readonly #isWritten: IntList;
  /** By revision ID: the position of the source, the number of its changes, and the write ID of the first. */
  readonly #source: IntList;
  readonly #changes: IntList;
  readonly #firstWrite: IntList;
  /** The write IDs of the other changes, in the scope of their revision ID. */
  readonly #otherWrites = new ValueIndex();
  #sorted: Float64Array | undefined;

  constructor(calls: readonly Call[]) {
    const { length } = calls;
    this.#calls = calls;
    this.index = new ValueIndex(length);
    // Unused capacity costs no memory until it is written, whereas growing a column copies it.
    this.received = { revision: new IntList(4 * length), write: new IntList(4 * length) };
    this.#writes = new ValueIndex(length);
    this.#isWritten = new IntList(length);
    this.#source = new IntList(length);
    this.#changes = new IntList(length);
    this.#firstWrite = new IntList(length);
    forEachCall(calls, (call, position) => {
      if (isSuccessfulWatch(call)) this.#addWatch(call, position);
      else if (isPut(call)) this.#addPut(call, position);
    });
    const { revision, write } = this.received;
    for (const { position, from, to } of this.watches)
      for (let i = from; i < to; i++)
        this.#addChange(position, revision.items[i] as number, write.items[i] as number);
  }

  /** Counts the keys that were written. */
  countKeys(): number {
    const isWritten = new Uint8Array(this.#keys.size);
    for (let write = 0; write < this.#writes.size; write++)
      if (this.wasWritten(write)) isWritten[this.#writes.scopeAt(write)] = 1;
    return isWritten.reduce((sum, flag) => sum + flag, 0);
  }

  sourceOf(id: number): Call {
    return this.#calls[this.#source.items[id] as number] as Call;
  }

  countChanges(id: number): number {
    return this.#changes.items[id] as number;
  }

  wasWritten(write: number): boolean {
    return this.#isWritten.items[write] === 1;
  }

  /** Returns whether the source of a revision reports the write. */
  includes(id: number, write: number): boolean {
    return this.#firstWrite.items[id] === write || this.#otherWrites.find(write, id) !== NONE;
  }

  /** Returns the known revisions from `first` to `last`, inclusive, in ascending order. */
  between(first: number, last: number): Float64Array {
    const sorted = (this.#sorted ??= new Float64Array(this.index.values() as number[]).sort());
    return sorted.subarray(
      firstWhere(sorted.length, (i) => (sorted[i] as number) >= first),
      firstWhere(sorted.length, (i) => (sorted[i] as number) > last),
    );
  }

  #addPut(call: Call, position: number): void {
    const revision = revisionOf(call);
    for (const pair of writesOf(call)) {
      const write = this.#addWrite(pair[0], pair[1]);
      this.#isWritten.items[write] = 1;
      if (revision !== undefined) this.#addChange(position, this.#addRevision(revision), write);
    }
  }

  #addWatch(call: Call, position: number): void {
    if (!isEventList(call.end?.result)) {
      this.unreadable.push(unreadableResult(call, 'did not return a list of changes'));
      return;
    }
    const { revision, write } = this.received;
    const from = write.length;
    for (const event of eventsOf(call)) {
      if (!isChange(event)) continue;
      revision.push(this.#addRevision(event[0]));
      write.push(this.#addWrite(event[1], event[2]));
    }
    const first = startRevision(call);
    const last = lastRevision(call);
    this.watches.push({
      call,
      position,
      first,
      last,
      outOfOrder: firstOutOfOrder(call),
      from,
      to: write.length,
    });
  }

  #addWrite(key: Value, value: Value): number {
    const id = this.#writes.add(value, this.#keys.add(key));
    if (id === this.#isWritten.length) this.#isWritten.push(0);
    return id;
  }

  #addRevision(revision: number): number {
    const id = this.index.add(revision);
    if (id < this.#source.length) return id;
    this.areIntegers &&= Number.isInteger(revision);
    this.#changes.push(0);
    this.#firstWrite.push(NONE);
    return this.#source.push(NONE);
  }

  #addChange(position: number, id: number, write: number): void {
    if (this.#source.items[id] === NONE) {
      this.#source.items[id] = position;
      this.#changes.items[id] = 1;
      this.#firstWrite.items[id] = write;
    } else if (this.#source.items[id] === position && !this.includes(id, write)) {
      // A change that the source repeats counts once, because a watch must receive it only once.
      (this.#changes.items[id] as number)++;
      this.#otherWrites.add(write, id);
    }
  }
}
