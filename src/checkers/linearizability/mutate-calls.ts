/**
 * Injects one definite violation into a copy of a key's calls, for objects that have no columnar form:
 *
 * - *phantom*: a result contains a value that was never written;
 * - *lost update*: two clients hold the same lock, an element is dequeued twice, or all later reads miss an added
 *   element;
 * - *stale read*: one read misses an element that was added before it was invoked;
 * - *reordered pair*: the results of two consecutive reads or dequeues are swapped.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import {
  type Call,
  type Id,
  valueId,
  isFailed,
  isOk,
  isPut,
  isTake,
  isIndeterminate,
} from '../calls.ts';
import type { ObjectKind } from '../models/models.ts';
import { sampleFromMiddle, middle, type Mutation } from './mutation.ts';

/** Returns a copy of the operations with the violation injected, or undefined if no operation is suitable for it. */
export function mutateCalls(
  calls: readonly Call[],
  kind: ObjectKind,
  mutation: Mutation,
): Call[] | undefined {
  if (mutation === 'phantom') return injectPhantom(calls);
  switch (kind) {
    case 'mutex':
      return mutation === 'lost update' ? injectTwoLockHolders(calls) : undefined;
    case 'queue':
    case 'bag':
    case 'stack':
      if (mutation === 'lost update') return injectDuplicateDequeue(calls);
      return mutation === 'reordered pair' && kind === 'queue'
        ? injectFifoViolation(calls)
        : undefined;
    case 'set':
      if (mutation === 'stale read') return omitElement(calls, mutation) ?? denyMembership(calls);
      return mutation === 'reordered pair' ? swapReads(calls) : omitElement(calls, mutation);
    case 'list':
      return mutation === 'reordered pair' ? swapReads(calls) : omitElement(calls, mutation);
    default:
      return undefined;
  }
}

const UNWRITTEN_VALUE: Value = [['never written']];

function injectPhantom(calls: readonly Call[]): Call[] | undefined {
  const observations = calls.filter((call) => isOk(call) && phantomResult(call) !== undefined);
  const call = middle(observations);
  return call && withResults(calls, new Map([[call, { value: phantomResult(call) as Value }]]));
}

/**
 * Returns a result for the operation that contains a value that was never written, or undefined if the operation reads
 * no value.
 */
function phantomResult({ invoke: { f }, end }: Call): Value | undefined {
  if (['read', 'get', 'dequeue', 'pop'].includes(f)) return UNWRITTEN_VALUE;
  const microOps = end?.value;
  if (f !== 'txn' || !Array.isArray(microOps)) return undefined;
  const isNonNilRead = (micro: Value): boolean =>
    Array.isArray(micro) && (micro[0] === 'r' || micro[0] === 'read') && micro[2] !== null;
  const at = (microOps as readonly Value[]).findIndex(isNonNilRead);
  if (at === -1) return undefined;
  return microOps.map((micro, i) =>
    i === at ? [micro[0], micro[1], UNWRITTEN_VALUE] : micro,
  ) as Value;
}

/** Turns enough releases into acquires that one of the acquires must find the lock held. */
function injectTwoLockHolders(calls: readonly Call[]): Call[] | undefined {
  const acquireCount = calls.filter((call) => call.invoke.f === 'acquire' && isOk(call)).length;
  const releases = calls.filter((call) => call.invoke.f === 'release' && !isFailed(call));
  const needed = Math.floor((releases.length - acquireCount + 1) / 2) + 1;
  const okReleases = releases.filter(isOk);
  if (needed < 1 || needed > Math.min(MAX_CHANGED_RELEASES, okReleases.length)) return undefined;
  const changedReleases = new Set(okReleases.slice(-needed));
  return calls.map((call) =>
    changedReleases.has(call) ? { ...call, invoke: { ...call.invoke, f: 'acquire' } } : call,
  );
}

const MAX_CHANGED_RELEASES = 3;

/** Makes a dequeue or pop return an element that was inserted once and that another operation already removed. */
function injectDuplicateDequeue(calls: readonly Call[]): Call[] | undefined {
  const dequeues = [...matchUniqueTakes(calls).keys()];
  const first = middle(dequeues);
  const second = dequeues.at(-1);
  if (first === undefined || second === undefined || first === second) return undefined;
  return withResults(calls, new Map([[second, { value: first.end?.value as Value }]]));
}

/** Swaps the results of two dequeues of unique elements so that they violate FIFO order. */
function injectFifoViolation(calls: readonly Call[]): Call[] | undefined {
  const dequeues = [...matchUniqueTakes(calls)];
  for (const [x, put] of sampleFromMiddle(dequeues, calls.length)) {
    const found = dequeues.find(
      ([later, laterPut]) => later.call > x.ret && laterPut.call > put.ret,
    );
    if (found !== undefined) return swapResults(calls, x, found[0]);
  }
  return undefined;
}

function swapResults(calls: readonly Call[], x: Call, y: Call): Call[] {
  return withResults(
    calls,
    new Map([
      [x, { value: y.end?.value as Value }],
      [y, { value: x.end?.value as Value }],
    ]),
  );
}

/** Removes a definitely added element from one later read, or from all later reads. */
function omitElement(calls: readonly Call[], mutation: Mutation): Call[] | undefined {
  const adds = uniqueAdds(calls);
  const reads = calls.filter(isListRead);
  for (const read of sampleFromMiddle(reads, calls.length)) {
    const element = elementsOf(read).find((e) => (adds.get(e)?.ret ?? Infinity) < read.call);
    if (element === undefined) continue;
    const addReturn = (adds.get(element) as Call).ret;
    const affectedReads =
      mutation === 'stale read' ? [read] : reads.filter(({ call }) => call > addReturn);
    return withResults(
      calls,
      new Map(affectedReads.map((each) => [each, { value: withoutElement(each, element) }])),
    );
  }
  return undefined;
}

/** Makes a `contains` return false for an element that was definitely added and not removed. */
function denyMembership(calls: readonly Call[]): Call[] | undefined {
  const adds = uniqueAdds(calls);
  const query = calls.filter((call) => call.invoke.f === 'contains' && isOk(call));
  // If elements can be removed, look for one whose last update is an add that overlaps no other update.
  const queryAfterAdd = query.find(
    (call) => (adds.get(elementOf(call))?.ret ?? Infinity) < call.call && returnedPresent(call),
  );
  const call =
    queryAfterAdd ??
    sampleFromMiddle(query.filter(returnedPresent), calls.length).find((each) =>
      isStablyPresent(calls, each),
    );
  return call && withResults(calls, new Map([[call, { result: 0 }]]));
}

/** Returns whether the element's last update is an add that overlaps no other update of it. */
function isStablyPresent(calls: readonly Call[], query: Call): boolean {
  const element = elementOf(query);
  const writes = calls.filter(
    (call) =>
      ['add', 'remove'].includes(call.invoke.f) &&
      !isFailed(call) &&
      call.call < query.ret &&
      elementOf(call) === element,
  );
  const last = writes.at(-1);
  return (
    last !== undefined &&
    last.invoke.f === 'add' &&
    last.ret < query.call &&
    writes.every((call) => call === last || call.ret < last.call)
  );
}

function returnedPresent({ end }: Call): boolean {
  return end?.result === 1 || end?.result === 'true';
}

/** Swaps two reads, where the later one contains an element whose add was invoked after the earlier one returned. */
function swapReads(calls: readonly Call[]): Call[] | undefined {
  const adds = uniqueAdds(calls);
  const reads = calls.filter(isListRead);
  for (const x of sampleFromMiddle(reads, calls.length)) {
    const y = reads.find(
      (later) =>
        later.call > x.ret && elementsOf(later).some((e) => (adds.get(e)?.call ?? -1) > x.ret),
    );
    if (y !== undefined) return swapResults(calls, x, y);
  }
  return undefined;
}

/** Maps each element that was definitely added exactly once and never removed to its add. */
function uniqueAdds(calls: readonly Call[]): ReadonlyMap<Id, Call> {
  const adds = new Map<Id, Call>();
  const uncertain = new Set<Id>();
  for (const call of calls) {
    const { f } = call.invoke;
    if (isFailed(call) || !['add', 'append', 'remove'].includes(f)) continue;
    const element = elementOf(call);
    if (f === 'remove' || isIndeterminate(call) || adds.has(element)) uncertain.add(element);
    else adds.set(element, call);
  }
  for (const element of uncertain) adds.delete(element);
  return adds;
}

/** Maps each dequeue of a uniquely enqueued element to the corresponding enqueue. */
function matchUniqueTakes(calls: readonly Call[]): ReadonlyMap<Call, Call> {
  const enqueues = Map.groupBy(
    calls.filter((call) => isPut(call) && !isFailed(call)),
    elementOf,
  );
  const dequeues = calls.filter((call) => isTake(call) && isOk(call) && call.end?.value !== null);
  return new Map(
    dequeues.flatMap((take): [Call, Call][] => {
      const [put, ...more] = enqueues.get(elementOf(take)) ?? [];
      return put !== undefined && more.length === 0 ? [[take, put]] : [];
    }),
  );
}

function isListRead(call: Call): boolean {
  return call.invoke.f === 'read' && isOk(call) && Array.isArray(call.end?.value);
}

/** Returns the element that an operation inserts or removes. */
function elementOf(call: Call): Id {
  return valueId(isTake(call) ? call.end?.value : call.invoke.value);
}

function elementsOf(read: Call): Id[] {
  return returnedList(read).map(valueId);
}

function withoutElement(read: Call, element: Id): Value {
  return returnedList(read).filter((e) => valueId(e) !== element) as Value;
}

function returnedList({ end }: Call): readonly Value[] {
  return end?.value as readonly Value[];
}

/** Returns a copy of the calls with the given completions overridden. */
function withResults(
  calls: readonly Call[],
  results: ReadonlyMap<Call, Partial<HistoryEvent>>,
): Call[] {
  return calls.map((call) => {
    const result = results.get(call);
    return result ? { ...call, end: { ...(call.end as HistoryEvent), ...result } } : call;
  });
}
