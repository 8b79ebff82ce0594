/**
 * Checks grow-only sets in time linear in the total size of the reads.
 *
 * When the reads are sorted by size, each must contain the previous one. An add is linearized just before the first
 * read that contains its element, or after all reads if it completed and was never observed. It then only remains to
 * check real-time order: no operation may return before a preceding one is invoked.
 *
 * A `contains` only narrows the interval in which its element was added. The add takes effect after every negative
 * query is invoked, and before every positive one returns.
 */
import { indicesWhere, sortByKey } from '../../base/sort-indices.ts';
import { IntList, minusOnes } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isDefinite, isFailed, isOk } from '../calls.ts';
import { asList, isEmptyList } from '../models/append-list.ts';
import { isTrue } from '../models/set.ts';
import { type SearchResult, type Conflict, notApplicable } from './conflict.ts';
import { ValueIndex } from '../value-index.ts';
import { LinearizationPoints, type Ranks, collectRanks } from './ranks.ts';

const PROBED_OPERATIONS = 1000;
const OTHER_OPERATIONS = 'the set has operations other than add, contains and read';

/** Checks an initially empty set and builds a linearization. */
export function checkWholeSet(calls: readonly Call[], initial: Value): SearchResult {
  if (!isEmptyList(initial)) return notApplicable('the set is not initially empty');
  // A set with removals usually has one among its first operations, which saves building the tables.
  if (calls.slice(0, PROBED_OPERATIONS).some(({ invoke }) => invoke.f === 'remove'))
    return notApplicable(OTHER_OPERATIONS);
  return new WholeSet(calls).check();
}

interface Read {
  readonly row: number;
  /** The IDs of the distinct elements that the read returned. */
  readonly saw: Int32Array;
}

class WholeSet {
  readonly #calls: readonly Call[];
  readonly #ids: ValueIndex;
  /** The row of the add of each element ID. */
  readonly #adds: IntList;
  readonly #queries: number[] = [];
  /** The reads, sorted by the number of elements. */
  readonly #reads: Read[] = [];
  /** The interval in which each operation takes effect. The queries narrow the intervals of the adds. */
  readonly #ranks: Ranks;
  /** The position of each operation in the order, or -1 if it has none. Reads of equal size share a position. */
  readonly #position: Int32Array;

  constructor(calls: readonly Call[]) {
    this.#calls = calls;
    this.#ids = new ValueIndex(calls.length);
    this.#adds = new IntList(calls.length);
    this.#ranks = collectRanks(calls);
    this.#position = minusOnes(calls.length);
  }

  check(): SearchResult {
    const reads: number[] = [];
    let isAddedTwice = false;
    for (let row = 0; row < this.#calls.length; row++) {
      const call = this.#call(row);
      const { f, value } = call.invoke;
      if (f === 'add') {
        if (isFailed(call)) continue;
        if (this.#ids.add(value) === this.#adds.length) this.#adds.push(row);
        else isAddedTwice = true;
      } else if (f === 'remove' || (f === 'contains' && isDefinite(call) && !isOk(call)))
        return notApplicable(OTHER_OPERATIONS);
      else if (isDefinite(call)) (f === 'read' ? reads : this.#queries).push(row);
    }
    const readConflict = this.#readAll(reads) ?? this.#checkNesting();
    if (readConflict === undefined && isAddedTwice)
      return notApplicable('an element is added twice');
    const conflict = readConflict ?? this.#applyQueries();
    return conflict === undefined ? this.#linearize() : { type: 'invalid', conflict };
  }

  #readAll(rows: readonly number[]): Conflict | undefined {
    const lastRead = minusOnes(this.#adds.length);
    for (const row of rows) {
      const { end } = this.#call(row);
      const elements = asList((end?.type === 'fail' ? end.observed : end?.value) ?? null);
      if (elements === undefined) return { kind: 'no-place', op: row };
      const saw = new Int32Array(elements.length);
      let size = 0;
      for (let i = 0; i < elements.length; i++) {
        const element = elements[i] as Value;
        const id = this.#ids.find(element);
        if (id === -1) return { kind: 'phantom', op: row, elements: [element] };
        if (lastRead[id] === row) continue;
        lastRead[id] = row;
        saw[size++] = id;
      }
      this.#reads.push({ row, saw: saw.subarray(0, size) });
    }
    this.#reads.sort((x, y) => x.saw.length - y.saw.length);
    return undefined;
  }

  /** Checks that each read contains the previous one, and assigns positions to the reads and the observed adds. */
  #checkNesting(): Conflict | undefined {
    const isSeen = new Uint8Array(this.#adds.length);
    let previous = this.#reads[0] as Read;
    let seen = 0;
    for (const read of this.#reads) {
      const { row, saw } = read;
      for (let i = 0; i < saw.length; i++) {
        const id = saw[i] as number;
        if (isSeen[id] === 1) continue;
        isSeen[id] = 1;
        seen++;
        this.#position[this.#adds.items[id] as number] = 2 * saw.length;
      }
      if (seen !== saw.length)
        return {
          kind: 'forked',
          first: previous.row,
          second: row,
          elements: [...this.#difference(previous, read), ...this.#difference(read, previous)],
        };
      this.#position[row] = 2 * saw.length + 1;
      previous = read;
    }
    return undefined;
  }

  /** Returns a list of one element that `read` returned and `other` did not, or an empty list if there is none. */
  #difference(read: Read | undefined, other: Read | undefined): Value[] {
    if (read === undefined || other === undefined) return [];
    const isInOther = new Uint8Array(this.#adds.length);
    for (const id of other.saw) isInOther[id] = 1;
    const id = read.saw.find((each) => isInOther[each] === 0);
    return id === undefined ? [] : [this.#ids.valueAt(id)];
  }

  #applyQueries(): Conflict | undefined {
    const { call, ret } = this.#ranks;
    for (const row of this.#queries) {
      const { invoke, end } = this.#call(row);
      const add = this.#adds.items[this.#ids.find(invoke.value)];
      if (add === undefined) {
        if (isTrue(end?.result)) return { kind: 'no-place', op: row };
        continue;
      }
      if (isTrue(end?.result)) ret[add] = Math.min(ret[add] as number, ret[row] as number);
      else call[add] = Math.max(call[add] as number, call[row] as number);
      if ((ret[add] as number) < (call[add] as number)) return this.#inverted(add, add);
    }
    return undefined;
  }

  /** Sorts the reads and adds by position, with ties broken by invocation, and checks real-time order. */
  #linearize(): SearchResult {
    const { call, ret } = this.#ranks;
    const position = this.#position;
    for (const add of this.#adds.view())
      if (position[add] === -1 && ret[add] !== NEVER) position[add] = NEVER;
    const points = new LinearizationPoints(position.length);
    // A negative query may share its time with the add, which it must precede.
    for (const row of this.#queries)
      points.add(row, (isTrue(this.#call(row).end?.result) ? ret : call)[row] as number);
    const placed = sortByKey(
      sortByKey(
        indicesWhere(position.length, (row) => position[row] !== -1),
        call,
      ),
      position,
    );
    for (let i = 0, latest = placed[0] as number; i < placed.length; i++) {
      const row = placed[i] as number;
      if ((ret[row] as number) < (call[latest] as number))
        return { type: 'invalid', conflict: this.#inverted(latest, row) };
      if ((call[row] as number) > (call[latest] as number)) latest = row;
      points.add(row, call[latest] as number);
    }
    return { type: 'valid', order: points.order() };
  }

  /** Builds the conflict for two operations whose intervals contradict their positions, or for one empty interval. */
  #inverted(first: number, second: number): Conflict {
    const { call, ret } = this.#ranks;
    const before = this.#queries.find((row) => call[row] === call[first]) ?? first;
    const after = this.#queries.find((row) => ret[row] === ret[second]) ?? second;
    const [early, late] = [first, second].map((row) =>
      this.#reads.find((read) => read.row === row),
    );
    const added = [first, second]
      .map((row) => this.#call(row).invoke)
      .filter(({ f }) => f === 'add');
    const elements = [...added.map(({ value }) => value), ...this.#difference(late, early)];
    return { kind: 'inverted', before, after, links: [], elements };
  }

  #call(row: number): Call {
    return this.#calls[row] as Call;
  }
}
