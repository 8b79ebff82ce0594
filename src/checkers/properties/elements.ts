/** Extracts the added elements and the reads of each set, for the `set` and `set-full` checkers. */
import { allocate } from '../../base/array-pool.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, NEVER, groupByKey, isFailed, isOk, describeInvocation } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import {
  type Unreadable,
  listUnreadable,
  unreadableResult,
  unreadableWrite,
} from '../unreadable.ts';
import { findFinalReads } from './final-reads.ts';
import type { Findings } from './findings.ts';
import { type Calls, type Evidence, withResult, keyAnomaly } from './property.ts';
import { NONE, ValueIndex, isSameValue } from '../value-index.ts';

export function isAdd({ invoke: { f } }: Call): boolean {
  return f === 'add' || f === 'append';
}

function isSuccessfulRead(call: Call): boolean {
  return call.invoke.f === 'read' && isOk(call);
}

/** Lists the operations that are neither adds nor reads of a whole set. */
export function findNonSetOperations({ all }: Calls): Unreadable[] {
  return listUnreadable(all, (call) => {
    if (isAdd(call)) return undefined;
    if (call.invoke.f !== 'read')
      return unreadableWrite(
        call,
        'is neither a read nor an add, so elements may have been removed',
      );
    return isOk(call) && asList(call.end?.value) === undefined
      ? unreadableResult(call, 'did not return a list of elements')
      : undefined;
  });
}

/** The adds and reads of one set. An *element* is the ID of a value whose add succeeded or is indeterminate. */
export class SetHistory {
  readonly elements: ValueIndex;
  /** The successful reads of the set, in invocation order. */
  readonly reads: Call[] = [];
  /** For each element, the rank at which it was first acknowledged, or `NEVER`. */
  readonly acknowledgedAt: Int32Array;
  readonly calls: readonly Call[];
  /** The adds of an element form a linked list of positions in `calls`, in invocation order. */
  readonly #firstAdd: Int32Array;
  readonly #nextAdd: Int32Array;
  /** For each element, the add that its next occurrence in a read must match. It is `#firstAdd` between reads. */
  readonly #unmatched: Int32Array;

  constructor(calls: readonly Call[]) {
    this.calls = calls;
    this.elements = new ValueIndex(calls.length);
    this.acknowledgedAt = allocate(Int32Array, calls.length).fill(NEVER);
    this.#nextAdd = allocate(Int32Array, calls.length).fill(NONE);
    const firstAdd = allocate(Int32Array, calls.length).fill(NONE);
    const lastAdd = allocate(Int32Array, calls.length);
    calls.forEach((call, position) => {
      if (isSuccessfulRead(call)) this.reads.push(call);
      if (!isAdd(call) || isFailed(call)) return;
      const element = this.elements.add(call.invoke.value);
      if (firstAdd[element] === NONE) firstAdd[element] = position;
      else this.#nextAdd[lastAdd[element] as number] = position;
      lastAdd[element] = position;
      this.acknowledgedAt[element] = Math.min(this.acknowledgedAt[element] as number, call.ret);
    });
    this.#firstAdd = firstAdd;
    this.#unmatched = allocate(Int32Array, calls.length);
    this.#unmatched.set(firstAdd);
  }

  /** Explains why the set cannot pass if it has an acknowledged element but was never read. */
  explainUnread(): string | undefined {
    const add =
      this.reads.length > 0 ? undefined : this.calls.find((call) => isAdd(call) && isOk(call));
    const key = add?.invoke.key;
    return key === undefined
      ? undefined
      : `no read of key ${key} succeeded, so a loss cannot be ruled out.`;
  }

  /** Returns the first add of an element to be acknowledged, if any was. */
  acknowledgment(element: number): Call | undefined {
    const rank = this.acknowledgedAt[element];
    if (rank === undefined || rank === NEVER) return undefined;
    let at = this.#firstAdd[element] as number;
    while (this.calls[at]?.ret !== rank) at = this.#nextAdd[at] as number;
    return this.calls[at];
  }

  /**
   * Calls `visit` for each occurrence of an element in a read. Returns the distinct values that occur more often than
   * they had been added, for `reportSurplus`.
   */
  scan(read: Call, visit: (element: number) => void): Value[] {
    const values = itemsOf(read.end?.value);
    const visited = allocate(Int32Array, values.length);
    const surplus: Value[] = [];
    values.forEach((value, i) => {
      const element = (visited[i] = this.elements.find(value));
      const at = element === NONE ? NONE : (this.#unmatched[element] as number);
      if (at === NONE || (this.calls[at] as Call).call > read.ret) surplus.push(value);
      else this.#unmatched[element] = this.#nextAdd[at] as number;
      if (element !== NONE) visit(element);
    });
    visited.forEach((element) => {
      if (element !== NONE) this.#unmatched[element] = this.#firstAdd[element] as number;
    });
    if (surplus.length < 2) return surplus;
    const distinct = new ValueIndex(surplus.length);
    return surplus.filter((value) => distinct.size === distinct.add(value));
  }

  /** Reports values of a read that had not been added yet, or that occur more often than they were added. */
  reportSurplus(read: Call, surplus: readonly Value[], findings: Findings): void {
    for (const element of surplus) {
      const added = this.#addsBefore(read.ret, element);
      const type = added.length === 0 ? 'unexpected' : 'duplicate';
      findings.add(type, read, () => {
        const seen = `${describeInvocation(read)} contains ${JSON.stringify(element)}`;
        const add = added[0] ?? this.#findIneffectiveAdd(element);
        const why =
          added.length === 0
            ? `${seen}, ${explainUnexpected(add)}.`
            : `${seen} ${countOccurrences(read, element)} times, but it was added ${added.length === 1 ? 'once' : `${added.length} times`}.`;
        return keyAnomaly(type, why, add === undefined ? [read] : [add, read], { element });
      });
    }
  }

  /** Returns the first add of a value that a read returned too early, or although that add failed. */
  #findIneffectiveAdd(value: Value): Call | undefined {
    return this.calls.find((call) => isAdd(call) && isSameValue(call.invoke.value, value));
  }

  #addsBefore(rank: number, value: Value): Call[] {
    const adds: Call[] = [];
    let at = this.#firstAdd[this.elements.find(value)] ?? NONE;
    for (; at !== NONE && (this.calls[at] as Call).call < rank; at = this.#nextAdd[at] as number)
      adds.push(this.calls[at] as Call);
    return adds;
  }
}

function explainUnexpected(add: Call | undefined): string {
  if (add === undefined) return 'which was never added';
  return isFailed(add)
    ? `but ${describeInvocation(add)} failed, so it must not have taken effect`
    : `but ${describeInvocation(add)} began only after the read had completed`;
}

/** Yields the set of each key, one at a time, so that the indexes of only one key are in memory. */
export function* readSets({ all }: Calls): Generator<SetHistory> {
  for (const calls of groupByKey(all).values()) yield new SetHistory(calls);
}

/** Returns whether the result of a read contains the element. */
export function containsElement(read: Call, element: Value | undefined): boolean {
  return itemsOf(read.end?.value).some((each) => isSameValue(each, element));
}

function countOccurrences(read: Call, element: Value): number {
  return itemsOf(read.end?.value).filter((each) => isSameValue(each, element)).length;
}

/**
 * Projects the set that was read last onto its first `size` adds and its last two reads. The elements of a set are
 * independent of each other, whereas a prefix of the history would lack the final reads.
 */
export function sampleSet({ header, all }: Calls, size: number): Calls {
  const key = all.findLast(isSuccessfulRead)?.invoke.key;
  const adds: Call[] = [];
  for (const call of all)
    if (call.invoke.key === key && isAdd(call) && adds.push(call) === size) break;
  const elements = ValueIndex.of(adds.map(({ invoke }) => invoke.value));
  const reads = all.filter((call) => isSuccessfulRead(call) && call.invoke.key === key).slice(-2);
  let sample: Calls = { header, all: [...adds, ...reads].toSorted((a, b) => a.call - b.call) };
  for (const read of reads) {
    const value = itemsOf(read.end?.value).filter((each) => elements.has(each));
    sample = withResult(sample, read, { value });
  }
  return sample;
}

/**
 * Returns a copy of the history in which the read omits an element that was acknowledged before it began. Returns
 * undefined if no such element satisfies `eligible`.
 */
export function withLostElement(
  calls: Calls,
  set: SetHistory,
  read: Call,
  eligible: (value: Value) => boolean = () => true,
): Calls | undefined {
  const values = itemsOf(read.end?.value);
  const lost = values.find((value) => {
    const add = set.acknowledgment(set.elements.find(value));
    return add !== undefined && add.ret < read.call && eligible(value);
  });
  if (lost === undefined) return undefined;
  return withResult(calls, read, { value: values.filter((item) => !isSameValue(item, lost)) });
}

/** Selects the reads, and the adds of the elements that the anomalies are about. */
export function selectReadsAndAdds({ all }: Calls, evidence: readonly Evidence[]): Call[] {
  const cited = ValueIndex.of(evidence.map(({ anomaly }) => anomaly.detail?.['element'] as Value));
  return all.filter(({ invoke }) => invoke.f === 'read' || cited.has(invoke.value));
}

/**
 * Verifies `unexpected` and `duplicate` anomalies, in which a read contains an element more often than it was added.
 */
export function verifyUnexpected({ calls, anomaly, last: read }: Evidence): string | undefined {
  if (!isSuccessfulRead(read)) return 'the anomaly does not refer to a read';
  const element = anomaly.detail?.['element'] as Value;
  const times = countOccurrences(read, element);
  const added = calls.all.filter(
    (call) =>
      call.invoke.key === read.invoke.key &&
      call.invoke.f !== 'read' &&
      isSameValue(call.invoke.value, element) &&
      !isFailed(call) &&
      call.call < read.ret,
  ).length;
  return times > added
    ? undefined
    : `the read contains the element ${times} times, and the element was added ${added} times`;
}

/**
 * Explains why the reads are insufficient for a pass. `unread` is the first problem of any set. It is ignored if
 * nothing was observed on any key, because such a history is reported as `nothing-to-check`.
 */
export function explainIncomplete(
  calls: Calls,
  observed: number,
  unread: string | undefined,
): string | undefined {
  return findFinalReads(calls, isOk).incomplete ?? (observed > 0 ? unread : undefined);
}
