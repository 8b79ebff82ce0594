/**
 * Verifies the evidence for a session guarantee violation directly from the definitions. Each operation in the evidence
 * must either follow its predecessor in the same process or read what its predecessor wrote.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import type { Calls, Evidence } from './property.ts';
import { seenBy, writtenBy } from './session-history.ts';
import { ValueIndex } from '../value-index.ts';

/** Selects what is needed to verify the unexpected reads: the writes of their values, and one append to each key. */
export function selectWrites({ all }: Calls, evidence: readonly Evidence[]): Call[] {
  const unexpected = evidence.filter(({ anomaly }) => anomaly.type === 'unexpected');
  if (unexpected.length === 0) return [];
  const values = ValueIndex.of(
    unexpected.map(({ anomaly }) => anomaly.detail?.['element'] as Value),
  );
  const keys = new Set(unexpected.map(({ last }) => last.invoke.key));
  return all.filter(
    (call) =>
      (call.invoke.f === 'append' && keys.delete(call.invoke.key)) || values.has(writtenBy(call)),
  );
}

export function verifySession({ calls, anomaly, ops, last: read }: Evidence): string | undefined {
  const at = Number(anomaly.detail?.['at'] ?? 0);
  switch (anomaly.detail?.['rule']) {
    case 'stranger':
      return verifyUnexpected(calls, read, anomaly.detail?.['element'] as Value);
    case 'missing':
      return verifyMissing(calls, ops, at);
    case 'overwritten':
      return verifyOverwritten(calls, ops);
    case 'again': {
      const [a, b, c] = ops as [Call, Call, Call];
      const order =
        followsInProcess(a, b) && followsInProcess(b, c) && sameKey(a, b) && sameKey(b, c);
      const again = text(seenBy(a)) === text(seenBy(c)) && text(seenBy(a)) !== text(seenBy(b));
      return order && again ? undefined : 'the value did not appear, disappear and reappear';
    }
    case 'order': {
      const [first, second] = ops as [Call, Call, Call];
      if (!followsInProcess(first, second)) return 'the writes are not in this order';
      return verifyOutOfOrder(first, second, read);
    }
    case 'follow': {
      const [first, seen, second] = ops as [Call, Call, Call, Call];
      if (!observes(seen, first) || !followsInProcess(seen, second))
        return 'the session had not read the first write before making the second';
      return verifyOutOfOrder(first, second, read);
    }
    default:
      return 'the anomaly names no known rule';
  }
}

function verifyMissing(calls: Calls, ops: readonly Call[], at: number): string | undefined {
  const read = ops.at(-1) as Call;
  const write = ops[at];
  if (write === undefined || !sameKey(write, read)) return 'the missed write is on a different key';
  const unlinkedAt = ops.findIndex((op, i) => i > 0 && !areLinked(ops[i - 1] as Call, op));
  if (unlinkedAt > 0)
    return `operation ${ops[unlinkedAt]?.invoke.index} is not causally linked to the previous one`;
  if (isFailed(write)) return 'the missed write failed';
  const happened = isOk(write) || ops.slice(at + 1, -1).some((op) => observes(op, write));
  if (!happened) return 'the missed write may not have taken effect';
  const result = seenBy(read);
  if (Array.isArray(result) || write.invoke.f === 'append')
    return observes(read, write) ? 'the read observes the write' : undefined;
  if (at === 0)
    return text(result) === text(calls.header.initial ?? null)
      ? undefined
      : 'the read does not return the initial value';
  const [older] = ops as [Call];
  return observes(read, older) && sameKey(older, write) && older !== write
    ? undefined
    : 'the read does not return an older value';
}

/** Verifies that a read returned a value that linearizable updates order before a write that its session knew of. */
function verifyOverwritten({ header }: Calls, ops: readonly Call[]): string | undefined {
  const [older, newer] = ops as [Call, Call];
  const [known, read] = ops.slice(-2) as [Call, Call];
  if (header['linearizableUpdates'] !== true) return 'the updates need not be linearizable';
  if (!ops.every((op) => sameKey(op, read))) return 'the operations are on different keys';
  if (!followsInProcess(known, read) || !(known === newer ? isOk(newer) : observes(known, newer)))
    return 'the session did not know of the newer write';
  return observes(read, older) && (older.ret < newer.call || observes(newer, older))
    ? undefined
    : 'the read does not return an older value';
}

function verifyUnexpected(calls: Calls, read: Call, value: Value): string | undefined {
  const result = seenBy(read);
  const wasReturned = includesValue(result, text(value));
  const appended = calls.all.some((call) => sameKey(call, read) && call.invoke.f === 'append');
  if (appended && wasReturned && !Array.isArray(result)) return undefined;
  const known = calls.all.some(
    (call) =>
      call !== read &&
      call.call < read.ret &&
      sameKey(call, read) &&
      !isFailed(call) &&
      writtenValue(call) === text(value),
  );
  return wasReturned && !known ? undefined : 'the value was written';
}

/** Verifies that a list contains `second` without `first` before it. */
function verifyOutOfOrder(first: Call, second: Call, read: Call): string | undefined {
  const list = seenBy(read);
  if (!Array.isArray(list) || !sameKey(first, read) || !sameKey(second, read))
    return 'the read is not a list from this key';
  const position = (call: Call): number =>
    list.findIndex((e) => text(e as Value) === writtenValue(call));
  const a = position(first);
  const b = position(second);
  return b >= 0 && (a < 0 || a > b)
    ? undefined
    : 'the list has the two elements in the correct order';
}

function areLinked(a: Call, b: Call): boolean {
  return followsInProcess(a, b) || (sameKey(a, b) && observes(b, a));
}

/** Returns whether `b` follows `a` in the same process. */
function followsInProcess(a: Call, b: Call): boolean {
  return a.invoke.process === b.invoke.process && a.ret < b.call;
}

function observes(read: Call, write: Call): boolean {
  const result = seenBy(read);
  const value = writtenValue(write);
  if (result === undefined || value === undefined || isFailed(write)) return false;
  return includesValue(result, value);
}

/** Returns whether the result of a read equals a value, given as JSON text, or is a list that contains that value. */
function includesValue(result: Value | undefined, value: string | undefined): boolean {
  return (
    text(result) === value ||
    (Array.isArray(result) && result.some((e) => text(e as Value) === value))
  );
}

function sameKey(a: Call, b: Call): boolean {
  return a.invoke.key === b.invoke.key;
}

function writtenValue({ invoke: { f, value } }: Call): string | undefined {
  if (f === 'read') return undefined;
  if (f !== 'cas') return text(value);
  return Array.isArray(value) ? text(value[1] as Value | undefined) : undefined;
}

function text(value: Value | undefined): string | undefined {
  return JSON.stringify(value);
}
