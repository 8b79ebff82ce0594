/** Explains a conflict in prose, saying why no order of the operations is consistent with what the clients observed. */
import { truncate } from '../../base/truncate.ts';
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { quoteUnlessInteger } from '../../history/exact-numbers.ts';
import { type Call, isPut, isIndeterminate, valueId } from '../calls.ts';
import { type Conflict, type Interleaved, actsAsRead, isObservation } from './conflict.ts';
import { ValueIndex } from '../value-index.ts';
import { changesNothing, replacedValues } from './weaken.ts';
import { joinList, plural } from '../../base/format.ts';

/**
 * Explains a conflict in one paragraph. The conflict refers to indices in `calls`. If `calls` is a subset of the key's
 * operations, `recorded` holds all of them.
 */
export function explainConflict(
  calls: readonly Call[],
  conflict: Conflict,
  recorded: readonly Call[] = calls,
): string {
  const op = (row: number): Call => calls[row] as Call;
  switch (conflict.kind) {
    case 'phantom':
      return explainPhantom(recorded, op(conflict.op));
    case 'consumed-twice': {
      const x = op(conflict.first);
      const y = op(conflict.second);
      const value = formatValue(replacedValues(x)?.[0] ?? replacedValues(y)?.[0] ?? null);
      return `${describeCall(x)} and ${describeCall(y)} both replaced the value ${value}, which the key held only once: one of the two updates was lost.`;
    }
    case 'cycle':
      return `${joinList(conflict.ops.map((row) => describeCall(op(row))))} form a cycle: each replaced the value written by the previous one, so none of them can be first.`;
    case 'inverted':
      return (
        explainInverted(op(conflict.before), op(conflict.after), conflict.links.map(op)) +
        explainRepeatedSum(calls, conflict)
      );
    case 'interleaved':
      return explainInterleaved(conflict, op, recorded);
    case 'no-place': {
      const call = op(conflict.op);
      return `${describeCall(call)} ${describeOutcome(call)}, which no combination of the operations on this key can produce.`;
    }
    case 'same-answer': {
      const x = op(conflict.first);
      const y = op(conflict.second);
      return `${describeCall(x)} and ${describeCall(y)} both returned ${formatValue(x.end?.result ?? null)}: one of the two updates was lost.`;
    }
    case 'wrong-answer': {
      const x = op(conflict.op);
      const read = op(conflict.read);
      return `${describeCall(x)} returned position ${formatValue(x.end?.result ?? null)} for its element, but ${describeCall(read)} observed ${describePosition(x, read)}.`;
    }
    case 'no-room': {
      const read = op(conflict.op);
      const add = op(conflict.add);
      return `${describeCall(read)} ${describeOutcome(read)}, which cannot include all the updates that completed before it began, such as ${describeCall(add)}.`;
    }
    case 'out-of-bounds':
      return explainOutOfBounds(op(conflict.op), calls[conflict.since], conflict);
    case 'taken-twice': {
      const x = op(conflict.first);
      const y = op(conflict.second);
      return `${describeCall(x)} and ${describeCall(y)} both removed ${formatValue(x.end?.value ?? null)}, which was inserted only once.`;
    }
    case 'overtaken': {
      const x = op(conflict.first);
      const y = op(conflict.second);
      const earlierElementClause =
        conflict.left === -1
          ? `while ${formatValue(x.invoke.value)} was never dequeued`
          : `and completed before ${describeCall(op(conflict.left))}, which ${describeOutcome(op(conflict.left))}, began`;
      return `${describeCall(x)} completed before ${describeCall(y)} began. However, ${describeCall(op(conflict.take))} ${describeOutcome(op(conflict.take))} ${earlierElementClause}: the later element overtook the earlier one.`;
    }
    case 'not-empty':
      return explainNotEmpty(op(conflict.op), conflict.held.map(op));
    case 'buried':
      return explainBuried(op(conflict.op), conflict.held.map(op));
    case 'left-behind': {
      const x = op(conflict.first);
      const y = op(conflict.op);
      return `${describeCall(y)} ${describeOutcome(y)}. Elements enqueued earlier, such as ${formatValue(x.invoke.value)}, must have been dequeued first, but no dequeue returned them, and too few indeterminate dequeues had begun to account for them.`;
    }
    case 'forked':
      return explainForked(op(conflict.first), op(conflict.second));
    case 'too-few':
      return explainTooFew(op(conflict.op), conflict.needed, conflict.called);
    case 'exhausted':
      return `${describeCall(op(conflict.op))} ${describeOutcome(op(conflict.op))}, ${NO_ORDER}`;
  }
}

/**
 * The end of the explanation that fits every violation. It does not say that the history was linearizable before,
 * because a search may look ahead, and reduced evidence may lack an earlier violation.
 */
export const NO_ORDER = 'but there is no order in which this and all other responses are correct.';

/**
 * Explains why a window of the history is not linearizable from any initial state. `last` is the operation that cannot
 * be linearized.
 */
export function explainWindow(calls: readonly Call[], last: Call): string {
  const observations = calls.filter((call) => call !== last && isObservation(call));
  const first = calls.reduce((a, b) => (b.call < a.call ? b : a));
  const observationsClause =
    observations.length === 0
      ? ''
      : ` while also explaining ${joinList(observations.map((call) => `that ${describeCall(call)} ${describeOutcome(call)}`))}`;
  return `${describeCall(last)} ${describeOutcome(last)}. Whatever the key held at ${formatMoment(first.invoke)}, no order of the subsequent operations produces that result${observationsClause}.`;
}

function explainOutOfBounds(
  call: Call,
  since: Call | undefined,
  { bound, sign }: { readonly bound: number; readonly sign: number },
): string {
  const premise =
    since === undefined
      ? 'the initial value and the adds'
      : `${describeCall(since)} ${describeOutcome(since)} before it began. That value and the adds since then`;
  return `${describeCall(call)} ${describeOutcome(call)}. However, ${premise} make the counter at ${sign > 0 ? 'least' : 'most'} ${bound}, whichever concurrent or indeterminate adds took effect.`;
}

/** Both counts include the operation itself if it is an update. */
function explainTooFew(call: Call, needed: number, called: number): string {
  const own = ['add', 'append'].includes(call.invoke.f) ? 1 : 0;
  const invoked = called === own ? 'none' : `only ${called - own}`;
  return `${describeCall(call)} ${describeOutcome(call)}. That result requires ${plural(needed - own, 'earlier update')}, but ${invoked} had been invoked early enough to precede the operation.`;
}

function explainPhantom(calls: readonly Call[], call: Call): string {
  const value = observedValue(call);
  const outcomeText =
    isObservation(call) || replacedValues(call) === undefined
      ? describeOutcome(call)
      : `replaced the value ${formatValue(value)}`;
  const failedWrite = calls.find((each) => each.end?.type === 'fail' && writes(each, value));
  if (failedWrite !== undefined)
    return `${describeCall(call)} ${outcomeText}, but ${describeCall(failedWrite)} failed, so it must not have taken effect.`;
  if (!isObservation(call) && writes(call, value))
    return `${describeCall(call)} ${outcomeText}, but no other operation wrote that value to this key, so this one may have taken effect twice.`;
  const repeated = calls.find(
    (each) => each.invoke.f === 'getset' && writes(each, value) && changesNothing(each),
  );
  if (repeated !== undefined)
    return `${describeCall(call)} ${outcomeText}, but only ${describeCall(repeated)} wrote that value, and it found the value already there, so it may have taken effect twice.`;
  return `${describeCall(call)} ${outcomeText}, but that value was never written to this key.`;
}

/** Returns whether the operation stores the value if it takes effect. */
function writes(call: Call, value: Value): boolean {
  const isBlind = isPut(call) || ['write', 'getset', 'delete'].includes(call.invoke.f);
  return valueId(isBlind ? call.invoke.value : replacedValues(call)?.[1]) === valueId(value);
}

/** Returns the value that a read, a failed cas, a read-modify-write or a dequeue observed. */
export function observedValue(call: Call): Value {
  const { end } = call;
  if (end?.type === 'fail') return end.observed ?? null;
  const values = replacedValues(call);
  return (values === undefined ? end?.value : values[0]) ?? null;
}

/** Returns the value that the key held right after the operation. */
function valueAfter(call: Call): Value {
  if (isObservation(call)) return observedValue(call);
  const [, stored = call.invoke.value] = replacedValues(call) ?? [];
  return stored;
}

function explainInverted(before: Call, after: Call, links: readonly Call[]): string {
  if (actsAsRead(before))
    return `${describeCall(before)} ${describeOutcome(before)}. However, ${describeCall(after)}, ${explainLater(before, after, links)}, completed ${formatGap(after, before)}before it began.`;
  const timingClause = `did not begin until ${formatMoment(before.invoke)}, after the ${after.invoke.f} had completed at ${formatMoment(after.end as HistoryEvent)}`;
  const chain =
    links.length === 0
      ? ''
      : ` (via ${joinList(links.slice(0, 3).map((link) => describeOperation(link)))})`;
  // On a counter, nil is equivalent to 0, so an update from one to the other produces no value.
  const [from, to] = replacedValues(before) ?? [];
  const isZeroKept = [from, to].every((value) => value === null || value === 0);
  // An add returns its sum rather than the value that it found.
  const value =
    after.invoke.f === 'add' ? `the value ${formatValue(observedValue(after))}` : 'that value';
  // Any add without a result may have produced the same sum.
  const role = before.invoke.f === 'add' ? 'which produced' : 'the only operation that produces';
  if (!isZeroKept && writes(before, observedValue(after)))
    return `${describeCall(after)} ${describeOutcome(after)}. However, ${describeCall(before)}, ${role} ${value}, ${timingClause}.`;
  return `${describeCall(after)} ${describeOutcome(after)}. The values imply that ${describeCall(before)}${chain} came first, but that operation ${timingClause}.`;
}

/** Returns the last indeterminate add that may have produced a sum before the add that returned it, or -1. */
export function findEarlierAdd(calls: readonly Call[], conflict: Conflict): number {
  if (conflict.kind !== 'inverted') return -1;
  const before = calls[conflict.before] as Call;
  const after = calls[conflict.after] as Call;
  if (before.invoke.f !== 'add' || !writes(before, observedValue(after))) return -1;
  return calls.findLastIndex(
    (call) => call.invoke.f === 'add' && isIndeterminate(call) && call.call < after.ret,
  );
}

function explainRepeatedSum(calls: readonly Call[], conflict: Conflict): string {
  const add = calls[findEarlierAdd(calls, conflict)];
  return add === undefined
    ? ''
    : ` If the indeterminate ${describeCall(add)} produced it earlier, the counter reached that value twice, so an update was lost.`;
}

/** Returns a relative clause that says why the values place `later` after `read`. */
function explainLater(read: Call, later: Call, links: readonly Call[]): string {
  const seen = observedValue(read);
  if (!actsAsRead(later) && valueId(replacedValues(later)?.[0]) === valueId(seen))
    return 'which replaced that value';
  const isInsertion = ['add', 'append'].includes(later.invoke.f);
  if (Array.isArray(seen) && (isInsertion || later.invoke.f === 'read')) {
    const present = ValueIndex.of(seen);
    const elements = isInsertion ? [later.invoke.value] : returnedList(later);
    const missing = elements.find((element) => !present.has(element));
    if (missing !== undefined)
      return `which ${isInsertion ? 'inserted' : 'observed'} the missing element ${formatValue(missing)}`;
  }
  const chain = findChain(seen, observedValue(later), links);
  if (chain.length > 0)
    return `which found the newer value ${formatValue(observedValue(later))} (via ${listUpdates(chain)})`;
  return describeOutcome(later) === ACKNOWLEDGED
    ? 'whose effect that result lacks'
    : `which ${describeOutcome(later)} and must therefore come later`;
}

/**
 * Returns the read-modify-writes among `updates` that lead from one value to the other, or none if they do not. Without
 * `from`, the chain is as long as possible.
 */
function findChain(from: Value | undefined, to: Value, updates: readonly Call[]): Call[] {
  const writers = new Map(
    updates
      .filter((call) => !actsAsRead(call))
      .map((call) => [valueId(replacedValues(call)?.[1]), call]),
  );
  const chain: Call[] = [];
  for (let value = to; valueId(value) !== valueId(from);) {
    const writer = writers.get(valueId(value));
    if (writer === undefined) return from === undefined ? chain.toReversed() : [];
    writers.delete(valueId(value));
    chain.push(writer);
    value = observedValue(writer);
  }
  return chain.toReversed();
}

const MAX_LISTED_UPDATES = 3;

function listUpdates(updates: readonly Call[]): string {
  const names = updates.slice(0, MAX_LISTED_UPDATES).map(describeCall);
  const omitted = updates.length - names.length;
  return joinList(omitted > 0 ? [...names, `${omitted} more`] : names);
}

/**
 * Explains why `intervening` has no place in a chain of updates that `early` precedes and `late` follows. The error is
 * already in these updates, although `late` may reveal it much later.
 */
function explainChain(
  intervening: Call,
  chain: readonly Call[],
  early: Call | undefined,
  late: Call,
): string {
  const from = formatValue(observedValue(chain[0] as Call));
  const to = formatValue(observedValue(late));
  const subject = isObservation(intervening)
    ? `${describeCall(intervening)}, which ${describeOutcome(intervening)},`
    : describeCall(intervening);
  const reason =
    early === undefined
      ? 'which it had held from the start'
      : `because ${describeCall(early)} completed before it began`;
  return `${subject} cannot be ordered relative to ${listUpdates(chain)}, which changed the value from ${from} to ${to}. If it came first, the key no longer held ${from}, ${reason}. If it came last, the key no longer held ${to}, but ${describeCall(late)} found that value, and began ${formatGap(intervening, late)}after it had completed.`;
}

function explainInterleaved(
  conflict: Interleaved,
  op: (row: number) => Call,
  recorded: readonly Call[],
): string {
  for (const [stale, fresh] of [
    [conflict.first, conflict.second],
    [conflict.second, conflict.first],
  ] as const) {
    if (fresh.early === undefined || fresh.early !== fresh.late) continue;
    const staleRead = op(stale.late);
    const interveningCall = op(fresh.late);
    const early = stale.early === undefined ? undefined : op(stale.early);
    const from = early && valueAfter(early);
    const chain = findChain(from, observedValue(staleRead), conflict.links.map(op));
    if (chain.length > 0) return explainChain(interveningCall, chain, early, staleRead);
    const isRead = interveningCall.invoke.f === 'read';
    const interveningText = isRead
      ? `${describeCall(interveningCall)}, which ${describeOutcome(interveningCall)},`
      : describeCall(interveningCall);
    const opening = `${describeCall(staleRead)} ${describeOutcome(staleRead)}. However, ${interveningText} completed ${formatGap(interveningCall, staleRead)}before it began`;
    if (
      stale.early === undefined &&
      (staleRead.end?.value ?? null) === null &&
      staleRead.invoke.f === 'read'
    )
      return `${opening}, so the key could no longer be absent.`;
    const isDerived = recorded.some(
      (call) => !actsAsRead(call) && writes(call, observedValue(staleRead)),
    );
    const orderClause =
      stale.early === undefined
        ? `and the value read ${isDerived ? 'derives from' : 'was'} the initial one`
        : `and ${describeCall(op(stale.early))} completed before ${isRead ? 'that read' : describeOperation(interveningCall)} began`;
    return `${opening}, ${orderClause}, so the older value should no longer have been visible.`;
  }
  const { first, second } = conflict;
  const describeWriter = (row: number | undefined): string =>
    row === undefined ? 'the initial write' : describeCall(op(row));
  const links = conflict.links.map(op).filter((call) => replacedValues(call) !== undefined);
  const linksSentence =
    links.length === 0 ? '' : ` These values are linked by ${listUpdates(links)}.`;
  return `${describeWriter(second.early)} completed before ${describeCall(op(first.late))} began, and ${describeWriter(first.early)} completed before ${describeCall(op(second.late))} began: each of the two values would have to be overwritten before the other was written.${linksSentence}`;
}

function explainForked(x: Call, y: Call): string {
  const a = returnedList(x);
  const b = returnedList(y);
  const inA = ValueIndex.of(a);
  const inB = ValueIndex.of(b);
  const missing = a.find((x) => !inB.has(x));
  const extra = b.find((x) => !inA.has(x));
  if (missing !== undefined && extra !== undefined)
    return `${describeCall(x)} observed ${formatValue(missing)} but not ${formatValue(extra)}, and ${describeCall(y)} observed ${formatValue(extra)} but not ${formatValue(missing)}: elements are never removed, so neither read can precede the other.`;
  const at = b.findIndex((element, i) => formatValue(element) !== formatValue(a[i] ?? null));
  return `${describeCall(x)} ${describeOutcome(x)}, and ${describeCall(y)} ${describeOutcome(y)}: at position ${at + 1} the first has ${formatValue(a[at] ?? null)} and the second has ${formatValue(b[at] ?? null)}. The list is append-only, so one read must be a prefix of the other.`;
}

function explainNotEmpty(dequeue: Call, held: readonly Call[]): string {
  const insertions = held.filter(isPut);
  const objectName = dequeue.invoke.f === 'pop' ? 'stack' : 'queue';
  return insertions.length === 1
    ? `${describeCall(dequeue)} found the ${objectName} empty, but ${listElements(insertions)} was inserted before it began, and no operation that could remove it began before it completed.`
    : `${describeCall(dequeue)} found the ${objectName} empty, but at least one of the elements ${listElements(insertions)} was present throughout that operation.`;
}

function explainBuried(pop: Call, held: readonly Call[]): string {
  const pushes = held.filter(isPut);
  const [first, second] = pushes as [Call, Call];
  return pushes.length === 2
    ? `${describeCall(pop)} ${describeOutcome(pop)}. However, ${describeCall(second)} ran after ${describeCall(first)} and before that pop, and no pop of ${formatValue(second.invoke.value)} had begun when it completed: the returned element was not on top of the stack.`
    : `${describeCall(pop)} ${describeOutcome(pop)}. The elements ${listElements(pushes)} were on the stack during overlapping intervals, so one of them must have been pushed first and popped last, but real-time order allows that for none of them.`;
}

function listElements(insertions: readonly Call[]): string {
  const names = insertions.slice(0, 5).map(({ invoke }) => formatValue(invoke.value));
  const omitted = insertions.length - names.length;
  return joinList(omitted > 0 ? [...names, `${omitted} more`] : names);
}

function returnedList({ end }: Call): readonly Value[] {
  return Array.isArray(end?.value) ? end.value : [];
}

function describePosition(append: Call, read: Call): string {
  const elements = returnedList(read);
  const elementAtPosition = elements[Number(append.end?.result) - 1];
  return elementAtPosition === undefined
    ? `a list of length ${elements.length}`
    : `${formatValue(elementAtPosition)} at that position`;
}

/** Describes an operation and its client, such as `write 9 by process 0 on n1`. */
export function describeCall(call: Call): string {
  const { process, node } = call.invoke;
  return `${describeOperation(call)} by process ${process}${node === undefined ? '' : ` on ${node}`}`;
}

/** Describes an operation, such as `write 9`, `cas 3 → 4` or `read`. */
export function describeOperation({ invoke: { f, value } }: Call): string {
  if (value === null || f === 'delete') return f;
  if (f === 'not') return `failed cas from ${formatValue(value)}`;
  if (f === 'not-version') return `failed cas from version ${formatValue(value)}`;
  if (f.startsWith('cas') && Array.isArray(value))
    return `cas ${f === 'cas' ? '' : 'v'}${formatValue(value[0] as Value)} → ${formatValue(value[1] as Value)}`;
  return `${f} ${formatValue(value)}`;
}

const ACKNOWLEDGED = 'was acknowledged';

/** Describes an operation's outcome, such as `returned 4` or `found 7 instead`. */
export function describeOutcome(call: Call): string {
  const { invoke, end } = call;
  if (isIndeterminate(call)) return 'took effect';
  if (end?.type === 'fail') return `found ${formatValue(end.observed ?? null)} instead`;
  if (invoke.f === 'not') return `showed that the value was not ${formatValue(invoke.value)}`;
  if (invoke.f === 'not-version') return 'showed that the key had another version';
  if (invoke.f === 'read' && typeof end?.result === 'number')
    return `returned ${formatValue(end.value)} with version ${end.result}`;
  if (['read', 'get', 'dequeue', 'pop', 'txn'].includes(invoke.f))
    return `returned ${formatValue(end?.value ?? null)}`;
  if (end?.result !== undefined) return `returned ${formatValue(end.result)}`;
  return ACKNOWLEDGED;
}

const MAX_OBJECT_LENGTH = 120;

/** Formats a value, abbreviating it if it is long. */
export function formatValue(value: Value): string {
  if (value === null) return 'nil';
  if (typeof value === 'number') return String(value);
  if (Array.isArray(value)) {
    const format = (items: readonly Value[]): string => items.map(formatValue).join(' ');
    if (value.length <= 12) return `[${format(value)}]`;
    return `[… ${format(value.slice(-11))}] (${value.length} elements)`;
  }
  // Two objects may differ only in their last member, so they get more space than a string.
  if (typeof value !== 'string') return truncate(JSON.stringify(value), MAX_OBJECT_LENGTH);
  const text = quoteUnlessInteger(value);
  return text.length <= 24 ? text : `${text.slice(0, 20)}…"`;
}

/** Formats the time of an event, or its index if the history has no timestamps. */
function formatMoment({ time, index }: HistoryEvent): string {
  return time === 0 && index > 0 ? `event ${index}` : formatDuration(time);
}

/**
 * Formats the time between two operations with a trailing space, or returns an empty string if the history has no
 * timestamps.
 */
function formatGap(earlier: Call, later: Call): string {
  const ns = later.invoke.time - (earlier.end?.time ?? later.invoke.time);
  return ns === 0 ? '' : `${formatDuration(ns)} `;
}

/** Formats a duration such as `812.114 ms`. Durations below a microsecond are given in nanoseconds. */
function formatDuration(ns: number): string {
  return ns !== 0 && ns < 1000 ? `${ns} ns` : `${(ns / 1e6).toFixed(3)} ms`;
}
