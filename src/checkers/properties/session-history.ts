/**
 * Represents a history as sessions: the sequence of operations of each process, and the write that each read observed.
 *
 * A session ends at an indeterminate operation. Supported objects are registers with unique values (`read`, `write`,
 * `cas`, `getset`) and lists (`read`, `append`). Keys with other operations are skipped and counted.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, type KeyName, groupByKey } from '../calls.ts';
import { type Unreadable, listUnreadable, unreadableWrite } from '../unreadable.ts';
import type { Calls } from './property.ts';
import { ValueIndex } from '../value-index.ts';

export interface Write {
  /** The zero-based index of the write among all writes. */
  readonly id: number;
  readonly call: Call;
  readonly key: KeyName;
  readonly value: Value;
  readonly session: number;
  /** The 1-based position of the write among the operations of its session. */
  readonly seq: number;
  /** Whether the write was acknowledged, in which case later reads of its session must observe it. */
  readonly isAcknowledged: boolean;
}

export interface SessionRead {
  readonly call: Call;
  readonly key: KeyName;
  readonly session: number;
  readonly seq: number;
  readonly list: boolean;
  /**
   * The writes that the read observed. A register read observes one write, or none if it returns the initial value. A
   * list read observes the append of each element, in order.
   */
  readonly saw: readonly Write[];
}

/** A read or a write of a session. A compare-and-set counts as both. */
export type SessionStep = Write | SessionRead;

export function isSessionRead(step: SessionStep): step is SessionRead {
  return 'saw' in step;
}

export interface SessionObject {
  /** The scope of the object's values in `SessionKeys.values`. */
  readonly scope: number;
  readonly kind: 'register' | 'list';
  readonly calls: readonly Call[];
}

export interface SessionKeys {
  /** The registers and lists that the session guarantees can be checked on, by key. */
  readonly objects: ReadonlyMap<KeyName, SessionObject>;
  /** The number of keys that were skipped because of unsupported operations or repeated values. */
  readonly skipped: number;
  /** The operations that caused their keys to be skipped. */
  readonly unreadable: readonly Unreadable[];
  /** The values that may have been written. */
  readonly values: ValueIndex;
}

export interface SessionTotals {
  /** `count` is the number of sessions, and `writes` the number of writes. */
  readonly count: number;
  readonly writes: number;
}

export interface Sessions extends SessionTotals {
  readonly steps: readonly SessionStep[];
}

/** Decides for each key whether it is a register, a list or neither. */
export function classifyKeys({ header, all }: Calls): SessionKeys {
  const objects = new Map<KeyName, SessionObject>();
  const keys = groupByKey(all);
  const values = new ValueIndex(all.length);
  const unreadable = [...keys].flatMap(([key, calls], scope) => {
    const object: SessionObject = {
      scope,
      kind: calls.some(isListOperation) ? 'list' : 'register',
      calls,
    };
    const found = indexValues(object, header.initial ?? null, values);
    if (found.length === 0) objects.set(key, object);
    return found;
  });
  return { objects, skipped: keys.size - objects.size, unreadable, values };
}

function isListOperation({ invoke, end }: Call): boolean {
  return invoke.f === 'append' || (invoke.f === 'read' && Array.isArray(end?.value));
}

function isSupported(kind: SessionObject['kind'], f: string): boolean {
  if (f === 'read') return true;
  return kind === 'list' ? f === 'append' : f === 'write' || f === 'cas' || f === 'getset';
}

/** Adds the written values to the index. Returns the unsupported operations, and those that repeat a value. */
function indexValues(
  { scope, kind, calls }: SessionObject,
  initial: Value,
  values: ValueIndex,
): Unreadable[] {
  if (kind === 'register') values.add(initial, scope);
  return listUnreadable(calls, (call) => {
    if (!isSupported(kind, call.invoke.f))
      return unreadableWrite(call, `is not a ${kind} operation`);
    const value = writtenBy(call);
    const known = values.size;
    return value === undefined || values.add(value, scope) === known
      ? undefined
      : unreadableWrite(call, 'writes a value that was already written: values must be unique');
  });
}

/** Returns the value that a call wrote or may have written. */
export function writtenBy({ invoke: { f, value }, end }: Call): Value | undefined {
  if (end?.type === 'fail' || f === 'read') return undefined;
  if (f !== 'cas') return value;
  return Array.isArray(value) ? (value[1] as Value | undefined) : undefined;
}

/** Returns the value that a read, compare-and-set or get-and-set found in its key, if any. */
export function seenBy({ invoke: { f, value }, end }: Call): Value | undefined {
  if (end?.type === 'fail') return end.observed;
  if (end?.type !== 'ok') return undefined;
  if (f === 'read') return end.value ?? null;
  if (f === 'getset') return end.result;
  return f === 'cas' && Array.isArray(value) ? (value[0] as Value | undefined) : undefined;
}
