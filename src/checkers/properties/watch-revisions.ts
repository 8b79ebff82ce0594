/** Parses the operations of a `watch` history, and indexes the changes that they report by revision. */
import { firstWhere } from '../../base/first-where.ts';
import { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { type Unreadable, unreadableResult } from '../unreadable.ts';
import { type Calls, oncePerHistory } from './property.ts';
import { NONE, ValueIndex } from '../value-index.ts';

export type Change = readonly [revision: number, key: Value, value: Value];
export type WatchEvent = Change | readonly [progressRevision: number];

export function isChange(event: WatchEvent): event is Change {
  return event.length === 3;
}

export function isSuccessfulWatch(call: Call): boolean {
  return call.invoke.f === 'watch' && isOk(call);
}

/** Returns the events that a watch received. Its result must be well formed. */
export function eventsOf(call: Call): readonly WatchEvent[] {
  return isSuccessfulWatch(call) ? (itemsOf(call.end?.result) as readonly WatchEvent[]) : [];
}

function isEventList(result: Value | undefined): boolean {
  return Array.isArray(result) && result.every(isEvent);
}

function isEvent(value: Value): boolean {
  return (
    Array.isArray(value) &&
    (value.length === 1 || value.length === 3) &&
    typeof value[0] === 'number'
  );
}

export function startRevision({ invoke }: Call): number {
  return typeof invoke.value === 'number' ? invoke.value : 0;
}

export function lastRevision(call: Call): number {
  return eventsOf(call).at(-1)?.[0] ?? 0;
}

export function isPut(call: Call): boolean {
  return call.invoke.f === 'put' && !isFailed(call);
}

/** Returns the keys and values that the call may have written. */
export function writesOf({ invoke: { key, value } }: Call): readonly (readonly [Value, Value])[] {
  // A list of lists is a write to several keys, so its items are taken to be `[key, value]` pairs.
  return Array.isArray(value) && value.every(Array.isArray)
    ? (value as unknown as readonly (readonly [Value, Value])[])
    : [[key ?? null, value]];
}

/** Returns the revision that a put created, if it reported one. */
export function revisionOf(put: Call): number | undefined {
  const revision = put.end?.result;
  return isOk(put) && typeof revision === 'number' ? revision : undefined;
}

/** Parses a history once for `findUnreadable` and the checker. */
export const readRevisions: (calls: Calls) => Revisions = oncePerHistory(
  ({ all }) => new Revisions(all),
);

/** The changes of each revision according to its *source*: the put that created it, or else the first watch with it. */
export class Revisions {
  readonly index: ValueIndex;
  /** The number of keys that were written. */
  readonly keys: number;
  /** The successful watches, divided by whether their results are well formed. */
  readonly watches: Call[] = [];
  readonly unreadable: Unreadable[] = [];
  /** Whether every known revision is an integer. */
  areIntegers = true;
  readonly #calls: readonly Call[];
  readonly #keys = new ValueIndex();
  /** The values, in the scope of their key. The IDs below `#written` are those that a put may have written. */
  readonly #writes: ValueIndex;
  readonly #written: number;
  /** By revision ID: the position of the source, the number of its changes, and the write ID of the first. */
  readonly #source: IntList;
  readonly #changes: IntList;
  readonly #firstWrite: IntList;
  /** The write IDs of the other changes, in the scope of their revision ID. */
  readonly #otherWrites = new ValueIndex();
  #sorted: Float64Array | undefined;

  constructor(calls: readonly Call[]) {
    this.#calls = calls;
    this.index = new ValueIndex(calls.length);
    this.#writes = new ValueIndex(calls.length);
    this.#source = new IntList(calls.length);
    this.#changes = new IntList(calls.length);
    this.#firstWrite = new IntList(calls.length);
    const watches = new IntList(calls.length);
    calls.forEach((call, position) => {
      if (isSuccessfulWatch(call)) watches.push(position);
      if (!isPut(call)) return;
      const revision = revisionOf(call);
      for (const pair of writesOf(call)) {
        const write = this.#addWrite(pair[0], pair[1]);
        if (revision !== undefined) this.#addChange(position, revision, write);
      }
    });
    [this.keys, this.#written] = [this.#keys.size, this.#writes.size];
    for (let i = 0; i < watches.n; i++) this.#addWatch(watches.a[i] as number);
  }

  sourceOf(id: number): Call {
    return this.#calls[this.#source.a[id] as number] as Call;
  }

  countChanges(id: number): number {
    return this.#changes.a[id] as number;
  }

  /** Returns the ID of the key and value of a change, or `NONE` if neither a put nor a source has them. */
  findWrite(change: Change): number {
    const key = this.#keys.find(change[1]);
    return key === NONE ? NONE : this.#writes.find(change[2], key);
  }

  wasWritten(write: number): boolean {
    return write !== NONE && write < this.#written;
  }

  /** Returns whether the source of a revision reports the write. */
  includes(id: number, write: number): boolean {
    return this.#firstWrite.a[id] === write || this.#otherWrites.find(write, id) !== NONE;
  }

  /** Returns the known revisions from `first` to `last`, inclusive, in ascending order. */
  between(first: number, last: number): Float64Array {
    const sorted = (this.#sorted ??= new Float64Array(this.index.values() as number[]).sort());
    return sorted.subarray(
      firstWhere(sorted.length, (i) => (sorted[i] as number) >= first),
      firstWhere(sorted.length, (i) => (sorted[i] as number) > last),
    );
  }

  #addWatch(position: number): void {
    const call = this.#calls[position] as Call;
    if (!isEventList(call.end?.result)) {
      this.unreadable.push(unreadableResult(call, 'did not return a list of changes'));
      return;
    }
    this.watches.push(call);
    for (const event of eventsOf(call))
      if (isChange(event) && !this.#hasOtherSource(event[0], position))
        this.#addChange(position, event[0], this.#addWrite(event[1], event[2]));
  }

  #hasOtherSource(revision: number, position: number): boolean {
    const id = this.index.find(revision);
    return id !== NONE && this.#source.a[id] !== position;
  }

  #addWrite(key: Value, value: Value): number {
    return this.#writes.add(value, this.#keys.add(key));
  }

  #addChange(position: number, revision: number, write: number): void {
    const id = this.index.add(revision);
    if (id === this.#source.n) {
      this.areIntegers &&= Number.isInteger(revision);
      this.#source.push(position);
      this.#changes.push(1);
      this.#firstWrite.push(write);
    } else if (this.#source.a[id] === position && !this.includes(id, write)) {
      // A change that the source repeats counts once, because a watch must receive it only once.
      (this.#changes.a[id] as number)++;
      this.#otherWrites.add(write, id);
    }
  }
}
