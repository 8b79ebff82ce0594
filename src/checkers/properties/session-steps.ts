/** Splits a history into the steps of sessions, and finds the writes that each read observed. */
import { minusOnes } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { ProcessMap } from '../../history/process-map.ts';
import { type Call, isIndeterminate, isOk } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import type { Calls } from './property.ts';
import {
  type SessionKeys,
  type SessionObject,
  type SessionStep,
  type SessionTotals,
  type Write,
  seenBy,
  writtenBy,
} from './session-history.ts';
import type { Guarantee } from './session-violation.ts';
import { sweep } from '../sweep.ts';
import { NONE, isSameValue } from '../value-index.ts';

export interface SessionVisitor {
  /** Whether the values that updates find, such as the expected value of a compare-and-set, do not count as reads. */
  readonly onlyReads: boolean;
  step(step: SessionStep): void;
  /** Receives a read of a value that had not been written yet or whose write failed. */
  unexpectedRead?(call: Call, value: Value): void;
}

/**
 * Returns the `onlyReads` of a check. A system that orders its updates on a primary but serves reads from replicas
 * keeps its reads monotonic only among themselves: what an update found there, a replica may not have yet.
 */
export function countsOnlyReads({ header }: Calls, included: readonly Guarantee[]): boolean {
  return header['linearizableUpdates'] === true && !included.includes('read-your-writes');
}

/** Visits the steps of all sessions in an order in which every read follows the write that it observed. */
export function visitSessions(
  calls: Calls,
  keys: SessionKeys,
  visitor: SessionVisitor,
): SessionTotals {
  return new SessionBuilder(calls, keys, visitor).run();
}

interface Session {
  readonly id: number;
  seq: number;
  last: Call;
}

class SessionBuilder {
  readonly #calls: Calls;
  readonly #keys: SessionKeys;
  readonly #visitor: SessionVisitor;
  readonly #sessions = new ProcessMap<Session>();
  #count = 0;
  readonly #writes: Write[] = [];
  /** The ID of the write of each value, or `NONE` until that write is invoked. */
  readonly #writeOf: Int32Array;

  constructor(calls: Calls, keys: SessionKeys, visitor: SessionVisitor) {
    this.#calls = calls;
    this.#keys = keys;
    this.#visitor = visitor;
    this.#writeOf = minusOnes(keys.values.size);
  }

  run(): SessionTotals {
    // Placing each write at its invocation and each read at its return puts every read after the write that it
    // observed.
    sweep(
      this.#calls.all,
      (call) => this.#write(call),
      (call) => this.#read(call),
    );
    return { count: this.#count, writes: this.#writes.length };
  }

  /** Advances the session of an operation by one step, and returns that session. */
  #advance(call: Call): Session {
    const { process } = call.invoke;
    let session = this.#sessions.get(process);
    // A process starts a new session after an indeterminate operation, because that operation may take effect after the
    // later ones.
    if (session === undefined || (session.last !== call && isIndeterminate(session.last)))
      this.#sessions.set(process, (session = { id: this.#count++, seq: 0, last: call }));
    session.seq++;
    session.last = call;
    return session;
  }

  #write(call: Call): void {
    const { key } = call.invoke;
    const value = writtenBy(call);
    const object = value === undefined ? undefined : this.#keys.objects.get(key);
    if (value === undefined || object === undefined) return;
    const { id: session, seq } = this.#advance(call);
    const write: Write = {
      id: this.#writes.length,
      call,
      key,
      value,
      session,
      seq,
      isAcknowledged: isOk(call),
    };
    this.#writeOf[this.#keys.values.find(value, object.scope)] = write.id;
    this.#writes.push(write);
    this.#visitor.step(write);
  }

  #read(call: Call): void {
    const { key } = call.invoke;
    if (this.#visitor.onlyReads && call.invoke.f !== 'read') return;
    const value = seenBy(call);
    const object = value === undefined ? undefined : this.#keys.objects.get(key);
    if (value === undefined || object === undefined) return;
    const list = object.kind === 'list';
    const saw = list
      ? this.#readList(call, object, value)
      : this.#readRegister(call, object, value);
    if (saw === undefined) return;
    const { id: session, seq } = this.#advance(call);
    this.#visitor.step({ call, key, list, saw, session, seq });
  }

  /** Returns the writes that a read observed, or undefined if its result is unexpected. */
  #readRegister(call: Call, object: SessionObject, value: Value): Write[] | undefined {
    const write = this.#findWrite(call, object, value);
    if (write !== undefined) return [write];
    if (isSameValue(value, this.#calls.header.initial ?? null)) return [];
    return this.#reportUnexpected(call, value);
  }

  #readList(call: Call, object: SessionObject, value: Value): Write[] | undefined {
    const elements = asList(value);
    if (elements === undefined) return this.#reportUnexpected(call, value);
    const saw = elements.map((element) => this.#findWrite(call, object, element));
    const at = saw.indexOf(undefined);
    return at === -1 ? (saw as Write[]) : this.#reportUnexpected(call, elements[at] as Value);
  }

  #findWrite(read: Call, { scope }: SessionObject, value: Value): Write | undefined {
    const id = this.#keys.values.find(value, scope);
    if (id === NONE || this.#writeOf[id] === NONE) return undefined;
    const write = this.#writes[this.#writeOf[id] as number] as Write;
    return write.call === read ? undefined : write;
  }

  #reportUnexpected(call: Call, value: Value): undefined {
    this.#visitor.unexpectedRead?.(call, value);
    return undefined;
  }
}
