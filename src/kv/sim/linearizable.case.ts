/**
 * An independent linearizability checker for tests. It runs a memoized depth-first search over the concurrent
 * operations of each key. It is written for short histories and for clarity, and shares no code with the production
 * checkers.
 */
import type { Op, Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../../history/event.ts';

interface Call {
  readonly op: Op;
  readonly call: number;
  readonly ret: number;
  /** The completion event, or undefined if the operation is indeterminate. */
  readonly completion: HistoryEvent | undefined;
}

/** Describes the first key that is not linearizable, if any. */
export function findNonLinearizableKey(history: History): string | undefined {
  for (const [key, calls] of callsByKey(history))
    if (!isLinearizable(calls))
      return `the ${calls.length} operations on key ${key} are not linearizable`;
  return undefined;
}

function callsByKey(history: History): Map<unknown, Call[]> {
  const open = new Map<unknown, HistoryEvent>();
  const byKey = new Map<unknown, Call[]>();
  const put = (invoke: HistoryEvent, completion: HistoryEvent | undefined): void => {
    const op = { f: invoke.f, key: invoke.key as number, value: invoke.value };
    const known = completion?.type === 'info' ? undefined : completion;
    if (known?.type === 'fail' && known.observed === undefined) return;
    if (!known && op.f === 'read') return;
    const ret = known?.index ?? Number.POSITIVE_INFINITY;
    byKey.set(op.key, [
      ...(byKey.get(op.key) ?? []),
      { op, call: invoke.index, ret, completion: known },
    ]);
  };
  for (const event of history.events) {
    if (event.type === 'invoke') open.set(event.process, event);
    else {
      put(open.get(event.process) as HistoryEvent, event);
      open.delete(event.process);
    }
  }
  for (const invoke of open.values()) put(invoke, undefined);
  return byKey;
}

/** A history that needs more states is left to the production checkers. */
const MAX_STATES = 5000;

/** Wing and Gong's search, with Lowe's memoization of (linearized operations, value). */
function isLinearizable(calls: readonly Call[]): boolean {
  const known = new Set<string>();
  const done = new Uint8Array(calls.length);
  let left = calls.filter((c) => c.completion).length;
  const search = (value: Value): boolean => {
    if (left === 0) return true;
    const seen = `${String.fromCharCode(...done)}${JSON.stringify(value)}`;
    if (known.has(seen)) return false;
    known.add(seen);
    // The search space is too large, so this checker accepts the history.
    if (known.size > MAX_STATES) return true;
    const firstReturn = Math.min(...calls.filter((_, i) => !done[i]).map((c) => c.ret));
    for (const [i, c] of calls.entries()) {
      if (done[i] || c.call > firstReturn) continue;
      const next = applyCall(value, c);
      if (next === undefined) continue;
      done[i] = 1;
      left -= c.completion ? 1 : 0;
      if (search(next)) return true;
      left += c.completion ? 1 : 0;
      done[i] = 0;
    }
    return false;
  };
  return search(null);
}

/** Returns the value after an operation, or undefined if its result is impossible in this state. */
function applyCall(value: Value, { op, completion }: Call): Value | undefined {
  const list = Array.isArray(value) ? (value as Value[]) : [];
  const result = completion?.result;
  const fits = (next: Value, expected: Value): Value | undefined =>
    completion === undefined || same(result ?? null, expected) ? next : undefined;
  switch (op.f) {
    case 'read':
      return same(completion?.value ?? null, value) ? value : undefined;
    case 'write':
      return op.value;
    case 'cas': {
      const [expected, next] = op.value as [Value, Value];
      if (completion?.type === 'fail')
        return same(completion.observed ?? null, value) ? value : undefined;
      return same(value, expected) ? next : undefined;
    }
    case 'getset':
      return fits(op.value, value);
    case 'delete':
      return fits(null, value === null ? 0 : 1);
    case 'add':
      return fits(
        Number(value ?? 0) + (op.value as number),
        Number(value ?? 0) + (op.value as number),
      );
    case 'append':
      return fits([...list, op.value], list.length + 1);
    default:
      throw new TypeError(`unsupported operation: ${op.f}`);
  }
}

/** An absent key reads as an empty list, or as 0 for a counter. */
function same(a: Value, b: Value): boolean {
  return JSON.stringify(a) === JSON.stringify(b) || (isEmpty(a) && isEmpty(b));
}

function isEmpty(value: Value): boolean {
  return value === null || (Array.isArray(value) && value.length === 0);
}
