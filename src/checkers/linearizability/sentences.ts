/** Explains a conflict in prose, saying why no order of the operations is consistent with what the clients observed. */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { quoted } from '../../history/exact-numbers.ts';
import { type Call, isPut, isUnknown } from '../calls.ts';
import { type Conflict, type Interleaved, isObservation } from './conflict.ts';
import { replaced } from './weaken.ts';

/**
 * Returns one paragraph. The conflict refers to rows of `calls`. If those are a subset, `recorded` holds all operations
 * on the key.
 */
export function sentence(
  calls: readonly Call[],
  conflict: Conflict,
  recorded: readonly Call[] = calls,
): string {
  const op = (row: number): Call => calls[row] as Call;
  switch (conflict.kind) {
    case 'phantom':
      return phantom(recorded, op(conflict.op));
    case 'consumed-twice': {
      const [x, y] = [op(conflict.first), op(conflict.second)];
      const value = show(replaced(x)?.[0] ?? replaced(y)?.[0] ?? null);
      return `${subject(x)} and ${subject(y)} both replaced the value ${value}, which the key held only once: one of the two updates was lost.`;
    }
    case 'cycle':
      return `${list(conflict.ops.map((row) => subject(op(row))))} form a cycle: each replaced the value written by the previous one, so none of them can be first.`;
    case 'inverted':
      return inverted(op(conflict.before), op(conflict.after), conflict.links.map(op));
    case 'interleaved':
      return interleaved(conflict, op);
    case 'no-place': {
      const call = op(conflict.op);
      return `${subject(call)} ${told(call)}, which no combination of the operations on this key can produce.`;
    }
    case 'same-answer': {
      const [x, y] = [op(conflict.first), op(conflict.second)];
      return `${subject(x)} and ${subject(y)} both returned ${show(x.end?.result ?? null)}: one of the two updates was lost.`;
    }
    case 'wrong-answer': {
      const [x, read] = [op(conflict.op), op(conflict.read)];
      return `${subject(x)} returned position ${show(x.end?.result ?? null)} for its element, but ${subject(read)} observed ${shownAt(x, read)}.`;
    }
    case 'no-room': {
      const [read, add] = [op(conflict.op), op(conflict.add)];
      return `${subject(read)} ${told(read)}, which cannot include all the updates that completed before it began, such as ${subject(add)}.`;
    }
    case 'taken-twice': {
      const [x, y] = [op(conflict.first), op(conflict.second)];
      return `${subject(x)} and ${subject(y)} both removed ${show(x.end?.value ?? null)}, which was inserted only once.`;
    }
    case 'overtaken': {
      const [x, y] = [op(conflict.first), op(conflict.second)];
      const left =
        conflict.left === -1
          ? `while ${show(x.invoke.value)} was never dequeued`
          : `and completed before ${subject(op(conflict.left))}, which ${told(op(conflict.left))}, began`;
      return `${subject(x)} completed before ${subject(y)} began. However, ${subject(op(conflict.take))} ${told(op(conflict.take))} ${left}: the later element overtook the earlier one.`;
    }
    case 'not-empty':
      return notEmpty(op(conflict.op), conflict.held.map(op));
    case 'left-behind': {
      const [x, y] = [op(conflict.first), op(conflict.op)];
      return `${subject(y)} ${told(y)}. Elements enqueued earlier, such as ${show(x.invoke.value)}, must have been dequeued first, but no dequeue returned them, and too few indeterminate dequeues had begun to account for them.`;
    }
    case 'forked':
      return forked(op(conflict.first), op(conflict.second));
    case 'too-few': {
      const call = op(conflict.op);
      return `${subject(call)} ${told(call)}, which requires ${conflict.needed} updates, but only ${conflict.called} that could precede it had been invoked when it completed.`;
    }
    case 'exhausted':
      return `The history is linearizable until ${subject(op(conflict.op))} completes, but there is no order in which it ${told(op(conflict.op))}.`;
  }
}

/** Explains a window that is not linearizable from any initial state. `last` is the culprit. */
export function stretchSentence(calls: readonly Call[], last: Call): string {
  const seen = calls.filter((call) => call !== last && isObservation(call));
  const first = calls.reduce((a, b) => (b.call < a.call ? b : a));
  const beside =
    seen.length === 0
      ? ''
      : ` while also explaining ${list(seen.map((call) => `that ${subject(call)} ${told(call)}`))}`;
  return `${subject(last)} ${told(last)}. Whatever the key held at ${moment(first.invoke)}, no order of the subsequent operations produces that result${beside}.`;
}

function phantom(calls: readonly Call[], call: Call): string {
  const value = seenValue(call);
  const saw =
    call.end?.type === 'fail' || call.invoke.f === 'read'
      ? told(call)
      : `replaced the value ${show(value)}`;
  const failed = calls.find(
    ({ invoke, end }) =>
      end?.type === 'fail' && invoke.f !== 'read' && show(replacedBy(invoke.value)) === show(value),
  );
  if (failed !== undefined)
    return `${subject(call)} ${saw}, but ${subject(failed)} failed, so it must not have taken effect.`;
  return `${subject(call)} ${saw}, but that value was never written to this key.`;
}

function replacedBy(value: Value): Value {
  return Array.isArray(value) && value.length === 2 ? (value[1] as Value) : value;
}

/** Returns the value that a read, a failed cas or a read-modify-write observed. */
function seenValue(call: Call): Value {
  const { end, invoke } = call;
  if (end?.type === 'fail') return end.observed ?? null;
  if (invoke.f === 'read') return end?.value ?? null;
  return replaced(call)?.[0] ?? null;
}

function inverted(before: Call, after: Call, links: readonly Call[]): string {
  if (isObservation(before)) {
    const direct = show(replaced(after)?.[0] ?? null) === show(seenValue(before));
    const later =
      direct && replaced(after) !== undefined
        ? 'which replaced that value'
        : `which ${told(after)} and must therefore come later`;
    return `${subject(before)} ${told(before)}. However, ${subject(after)}, ${later}, completed ${gap(after, before)}before it began.`;
  }
  const late = `did not begin until ${moment(before.invoke)}, after the ${after.invoke.f} had completed at ${moment(after.end as HistoryEvent)}`;
  const chain =
    links.length === 0 ? '' : ` (via ${list(links.slice(0, 3).map((link) => naming(link)))})`;
  const made = makes(before);
  if (made !== undefined && show(made) === show(seenValue(after)))
    return `${subject(after)} ${told(after)}. However, ${subject(before)}, the only operation that produces that value, ${late}.`;
  return `${subject(after)} ${told(after)}. The values imply that ${subject(before)}${chain} came first, but that operation ${late}.`;
}

function makes(call: Call): Value | undefined {
  if (call.invoke.f === 'write') return call.invoke.value;
  return replaced(call)?.[1];
}

function interleaved(conflict: Interleaved, op: (row: number) => Call): string {
  for (const [stale, fresh] of [
    [conflict.first, conflict.second],
    [conflict.second, conflict.first],
  ] as const) {
    if (fresh.early === undefined || fresh.early !== fresh.late) continue;
    const late = op(stale.late);
    const between = op(fresh.late);
    const isRead = between.invoke.f === 'read';
    const fact = isRead ? `${subject(between)}, which ${told(between)},` : subject(between);
    const opening = `${subject(late)} ${told(late)}. However, ${fact} completed ${gap(between, late)}before it began`;
    if (stale.early === undefined && (late.end?.value ?? null) === null && late.invoke.f === 'read')
      return `${opening}, so the key could no longer be absent.`;
    const began =
      stale.early === undefined
        ? 'and the value read was the initial one'
        : `and ${subject(op(stale.early))} completed before ${isRead ? 'that read' : naming(between)} began`;
    return `${opening}, ${began}, so the older value should no longer have been visible.`;
  }
  const { first, second } = conflict;
  const was = (row: number | undefined): string =>
    row === undefined ? 'the initial write' : subject(op(row));
  return `${was(second.early)} completed before ${subject(op(first.late))} began, and ${was(first.early)} completed before ${subject(op(second.late))} began: each of the two values would have to be overwritten before the other was written.`;
}

function forked(x: Call, y: Call): string {
  const [a, b] = [listOf(x), listOf(y)];
  const missing = a.find((element) => !b.some((other) => show(other) === show(element)));
  const fresh = b.find((element) => !a.some((other) => show(other) === show(element)));
  if (missing !== undefined && fresh !== undefined)
    return `${subject(x)} observed ${show(missing)} but not ${show(fresh)}, and ${subject(y)} observed ${show(fresh)} but not ${show(missing)}: elements are never removed, so neither read can precede the other.`;
  const at = b.findIndex((element, i) => show(element) !== show(a[i] ?? null));
  return `${subject(x)} ${told(x)}, and ${subject(y)} ${told(y)}: at position ${at + 1} the first has ${show(a[at] ?? null)} and the second has ${show(b[at] ?? null)}. The list is append-only, so one read must be a prefix of the other.`;
}

function notEmpty(look: Call, held: readonly Call[]): string {
  const puts = held.filter(isPut);
  const what = look.invoke.f === 'pop' ? 'stack' : 'queue';
  const names = puts.slice(0, 5).map(({ invoke }) => show(invoke.value));
  const more = puts.length > names.length ? [`${puts.length - names.length} more`] : [];
  return puts.length === 1
    ? `${subject(look)} found the ${what} empty, but ${names.join('')} was inserted before it began, and no operation that could remove it began before it completed.`
    : `${subject(look)} found the ${what} empty, but at least one of the elements ${list([...names, ...more])} was present throughout that operation.`;
}

function listOf({ end }: Call): readonly Value[] {
  return Array.isArray(end?.value) ? end.value : [];
}

function shownAt(append: Call, read: Call): string {
  const elements = listOf(read);
  const there = elements[Number(append.end?.result) - 1];
  return there === undefined
    ? `a list of length ${elements.length}`
    : `${show(there)} at that position`;
}

/** Describes an operation and its client, such as `write 9 by process 0 on n1`. */
export function subject(call: Call): string {
  const { process, node } = call.invoke;
  return `${naming(call)} by process ${process}${node === undefined ? '' : ` on ${node}`}`;
}

/** Describes an operation, such as `write 9`, `cas 3 → 4` or `read`. */
export function naming({ invoke: { f, value } }: Call): string {
  if (value === null || f === 'delete') return f;
  if (f === 'not') return `failed cas from ${show(value)}`;
  if (f === 'cas' && Array.isArray(value))
    return `cas ${show(value[0] as Value)} → ${show(value[1] as Value)}`;
  return `${f} ${show(value)}`;
}

/** Describes an operation's outcome, such as `returned 4` or `found 7 instead`. */
export function told(call: Call): string {
  const { invoke, end } = call;
  if (isUnknown(call)) return 'took effect';
  if (end?.type === 'fail') return `found ${show(end.observed ?? null)} instead`;
  if (invoke.f === 'not') return `showed that the value was not ${show(invoke.value)}`;
  if (['read', 'get', 'dequeue', 'pop', 'txn'].includes(invoke.f))
    return `returned ${show(end?.value ?? null)}`;
  if (end?.result !== undefined) return `returned ${show(end.result)}`;
  return 'was acknowledged';
}

/** Formats a value, abbreviating it if it is long. */
export function show(value: Value): string {
  if (value === null) return 'nil';
  if (typeof value === 'number') return String(value);
  if (Array.isArray(value)) {
    const items = value.map((item: Value) => show(item));
    if (items.length <= 12) return `[${items.join(' ')}]`;
    return `[… ${items.slice(-11).join(' ')}] (${items.length} elements)`;
  }
  const text = typeof value === 'string' ? quoted(value) : JSON.stringify(value);
  return text.length <= 24 ? text : `${text.slice(0, 20)}…"`;
}

/** Formats the time of an event, or its index if the history has no timestamps. */
function moment({ time, index }: HistoryEvent): string {
  return time === 0 && index > 0 ? `event ${index}` : milliseconds(time);
}

/**
 * Formats the time between two operations with a trailing space, or returns an empty string if the history has no
 * timestamps.
 */
function gap(earlier: Call, later: Call): string {
  const ns = later.invoke.time - (earlier.end?.time ?? later.invoke.time);
  return ns === 0 ? '' : `${milliseconds(ns)} `;
}

/** Formats a duration such as `812.114 ms`. Durations below a microsecond are given in nanoseconds. */
function milliseconds(ns: number): string {
  return ns !== 0 && ns < 1000 ? `${ns} ns` : `${(ns / 1e6).toFixed(3)} ms`;
}

function list(items: readonly string[]): string {
  return items.length < 2
    ? items.join('')
    : `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`;
}
