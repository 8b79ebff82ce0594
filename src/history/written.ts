/**
 * Compares the written values in an `ok` completion with those in its invocation. A completion may add the results of
 * reads. If it reports a different written value, the recorder or the client is faulty, and a verdict on the history
 * would be meaningless.
 */
import { plural } from '../base/format.ts';
import type { Value } from '../base/operation.ts';

/** The operations whose `value` field holds the value that they write. */
const WRITING_OPERATIONS: ReadonlySet<string> = new Set([
  'write',
  'cas',
  'getset',
  'add',
  'remove',
  'append',
  'put',
  'enqueue',
  'push',
]);

/** Returns whether an operation's `value` field holds the value that it writes, regardless of the outcome. */
export function isWriting(f: string): boolean {
  return WRITING_OPERATIONS.has(f);
}

/**
 * Returns whether a completion reports a different written value than its invocation. A completion whose value is nil
 * never does.
 */
export function contradicts(f: string, invoked: Value, completed: Value): boolean {
  if (completed === null || completed === invoked || f === 'read') return false;
  if (f === 'txn')
    return invoked !== null && !sameMicros(microOperations(invoked), microOperations(completed));
  return isWriting(f) && !agrees(invoked, completed);
}

/** Returns whether a transaction completed with a value such as `:timeout` instead of its micro-operations. */
export function lacksResults(f: string, completed: Value): boolean {
  return f === 'txn' && completed !== null && !Array.isArray(completed);
}

/**
 * Describes a transaction's completion that does not list the micro-operations of its invocation, as a phrase that
 * follows "completed". Such a response is a fault of the system under test, so it does not invalidate the file.
 */
export function describeMalformedResults(
  f: string,
  invoked: Value,
  completed: Value,
): string | undefined {
  if (f !== 'txn' || !contradicts(f, invoked, completed)) return undefined;
  if (lacksResults(f, completed))
    return `with ${JSON.stringify(completed ?? null).slice(0, 60)} instead of its micro-operations`;
  const expected = microOperations(invoked).map(itemsOf);
  const found = microOperations(completed).map(itemsOf);
  if (found.length < expected.length)
    return `with only ${found.length} of its ${plural(expected.length, 'micro-operation')}`;
  if (found.length > expected.length)
    return `with ${plural(found.length, 'micro-operation')}, although it invoked ${expected.length}`;
  const at = expected.findIndex(
    (micro, i) => !sameMicro(micro.slice(0, 2), (found[i] ?? []).slice(0, 2)),
  );
  return at === -1
    ? undefined
    : `with ${JSON.stringify(found[at])} in place of ${JSON.stringify(expected[at])}`;
}

/**
 * Returns the outcome if a completion has a status instead of the written value: `:ok`, `true`, or `false` for a cas.
 * Returns `undefined` if the value is not a status, or if such a string was the written value.
 */
export function outcomeIn(f: string, invoked: Value, completed: Value): 'ok' | 'fail' | undefined {
  const isStatus = (value: Value): value is string =>
    typeof value === 'string' && /^(?:ok|true|false)$/i.test(value);
  if (f === 'txn' || !isStatus(completed) || isStatus(invoked)) return undefined;
  if (completed.toLowerCase() !== 'false') return 'ok';
  return f === 'cas' ? 'fail' : undefined;
}

/**
 * Returns the value that a cas reports in place of its new one, either alone or after the expected one. Returns undefined
 * if the completion has no such value.
 */
export function valueReturnedByCas(invoked: Value, completed: Value): Value | undefined {
  const [expected = null, next = null] = itemsOf(invoked);
  if (itemsOf(invoked).length !== 2 || Array.isArray(next)) return undefined;
  const [repeated = null, returned = null] = Array.isArray(completed)
    ? itemsOf(completed)
    : [null, completed];
  return returned !== null && (repeated === null || repeated === expected) ? returned : undefined;
}

/**
 * Returns whether a completion differs from its invocation only by filling in a version, as when `[nil 3]` becomes
 * `[1 3]` in Jepsen's etcd tests. For a cas, `[nil 3]` is not a version but the expected and the new value.
 */
export function addsVersion(f: string, invoked: Value, completed: Value): boolean {
  const before = itemsOf(invoked);
  const after = itemsOf(completed);
  const [version = null, value = null] = before;
  const [found = null, completedValue = null] = after;
  if (before.length !== 2 || after.length !== 2) return false;
  // If the invocation's first element is not nil, it is a key rather than a version, and the versioned pair follows it.
  if (version !== null) return agrees(version, found) && addsVersion(f, value, completedValue);
  return (f === 'write' || (f === 'cas' && Array.isArray(value))) && agrees(value, completedValue);
}

function agrees(invoked: Value, completed: Value): boolean {
  if (!Array.isArray(invoked) || !Array.isArray(completed))
    return invoked === completed || JSON.stringify(invoked) === JSON.stringify(completed);
  const completedItems = completed as readonly Value[];
  return (
    invoked.length === completedItems.length &&
    (invoked as readonly Value[]).every(
      (each, i) => completedItems[i] === null || agrees(each, completedItems[i] as Value),
    )
  );
}

/** Returns whether both lists have the same micro-operations, keys and written values. */
function sameMicros(invoked: readonly Value[], completed: readonly Value[]): boolean {
  if (invoked.length !== completed.length) return false;
  for (let i = 0; i < invoked.length; i++)
    if (!sameMicro(itemsOf(invoked[i]), itemsOf(completed[i]))) return false;
  return true;
}

function sameMicro(invoked: readonly Value[], completed: readonly Value[]): boolean {
  const f = invoked[0] ?? null;
  if (f !== (completed[0] ?? null)) return false;
  // A Kafka poll completes with its messages in place of a key, and a send with `[offset message]`.
  if (f === 'poll') return true;
  if (!agrees(invoked[1] ?? null, completed[1] ?? null)) return false;
  const value = invoked[2] ?? null;
  const other = completed[2] ?? null;
  // A micro-operation that is invoked without a value only reads, as a predicate read does.
  if (value === other || isRead(f) || (value === null && f !== 'w' && f !== 'append')) return true;
  return (f === 'send' && agrees(value, itemsOf(other)[1] ?? null)) || agrees(value, other);
}

function isRead(f: Value): boolean {
  return f === 'r' || (typeof f === 'string' && /^(?:r|read|get)$/i.test(f));
}

/** Returns the micro-operations of a transaction, which may be wrapped in a `[key transaction]` tuple. */
function microOperations(value: Value): readonly Value[] {
  const list = itemsOf(value);
  const hasOuterKey = list.length === 2 && !Array.isArray(list[0]) && Array.isArray(list[1]);
  return hasOuterKey ? itemsOf(list[1] as Value) : list;
}

/** Returns the elements of a list, or an empty array for any other value. */
export function itemsOf(value: Value | undefined): readonly Value[] {
  return Array.isArray(value) ? (value as readonly Value[]) : [];
}
