/**
 * Parses the operations of Jepsen's Kafka workload. A `send`, `poll` or `txn` is a list of micro-operations:
 *
 * - `[send key message]` completes as `[send key [offset message]]`, where the offset may be nil.
 * - `[poll]` completes as `[poll {key [[offset message] …]}]`.
 *
 * `assign` and `subscribe` take a list of keys. Other operations, such as `crash`, neither send nor poll.
 */
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, type Id, type KeyName, isOk, valueId } from '../calls.ts';
import { type Unreadable, unreadableWrite } from '../unreadable.ts';
import { LogRecords } from './kafka-records.ts';
import { type Calls, oncePerHistory } from './property.ts';
import { isSameValue } from '../value-index.ts';
import { forEachCall } from '../prefetch.ts';

export interface ParsedRecords {
  readonly records: LogRecords;
  readonly unreadable: readonly Unreadable[];
}

/** Parses a history once for `findUnreadable`, the checker and the verifier. */
export const parseRecords: (calls: Calls) => ParsedRecords = oncePerHistory(({ all }) => {
  const parser = new RecordParser(all);
  forEachCall(all, (call, operation) => {
    const { f } = call.invoke;
    parser.records.addOperation(operation, call);
    if (isUnrecordedPoll(call)) parser.records.assignments.push(operation);
    if (f === 'send' || f === 'poll' || f === 'txn') parser.parse(call, operation);
  });
  return parser;
});

/**
 * Returns the ID of a log's key. JSON turns the integer keys of a poll result into strings, so both forms are equal.
 */
export function logKey(key: Value | undefined): Id {
  if (typeof key !== 'string') return valueId(key);
  return String(Number(key)) === key && key !== 'NaN' ? Number(key) : key;
}

export function hasPoll({ invoke: { f, value } }: Call): boolean {
  return (
    f === 'poll' || (f === 'txn' && itemsOf(value).some((micro) => itemsOf(micro)[0] === 'poll'))
  );
}

/** Returns whether an operation may have polled messages that the history does not list. */
export function isUnrecordedPoll(call: Call): boolean {
  if (call.end?.type !== 'info') return lacksPollResult(call.end);
  return hasPoll(call) && polledLogs(call).length === 0;
}

/** Returns whether a poll succeeded, but completed as `[:poll]`, which is not the same as an empty result. */
export function lacksPollResult(end: Call['end']): boolean {
  const isBare = (micro: Value): boolean =>
    Array.isArray(micro) && micro.length === 1 && micro[0] === 'poll';
  return end?.type === 'ok' && itemsOf(end.value).some(isBare);
}

/** Returns the `[key entries]` pairs that an operation polled. */
export function polledLogs({ end }: Call): (readonly Value[])[] {
  const polls = itemsOf(end?.value).filter((micro) => itemsOf(micro)[0] === 'poll');
  return polls.flatMap((micro) => itemsOf(itemsOf(micro)[1]).map(itemsOf));
}

export function seeksToBeginning({ invoke }: Call): boolean {
  return String(Reflect.get(invoke, 'seek-to-beginning?')) === 'true';
}

class RecordParser implements ParsedRecords {
  readonly records: LogRecords;
  readonly unreadable: Unreadable[] = [];

  constructor(calls: readonly Call[]) {
    this.records = new LogRecords(calls);
  }

  parse(call: Call, operation: number): void {
    const invoked = itemsOf(call.invoke.value);
    const completed = itemsOf(call.end?.value);
    if (!Array.isArray(call.invoke.value) || !invoked.every(isMicroOperation)) {
      this.unreadable.push(unreadableWrite(call, 'is not a list of sends and polls'));
      return;
    }
    for (let i = 0; i < invoked.length; i++) {
      const micro = invoked[i] as readonly Value[];
      const result = itemsOf(completed[i]);
      if (micro[0] === 'send') this.#parseSend(call, operation, micro, itemsOf(result[2]));
      else if (!this.#parsePoll(operation, result) && isOk(call))
        this.unreadable.push(unreadableWrite(call, MALFORMED_POLL, sentLogs(call)));
    }
  }

  #parseSend(
    call: Call,
    operation: number,
    micro: readonly Value[],
    result: readonly Value[],
  ): void {
    const key = logKey(micro[1]);
    const message = micro[2] as Value;
    const offset =
      typeof result[0] === 'number' && isSameValue(result[1], message) ? result[0] : null;
    if (this.records.addSend(operation, this.records.keys.add(key), message, offset)) return;
    const problem = `sends ${valueId(message)} to log ${key} again: messages must be unique`;
    this.unreadable.push(unreadableWrite(call, problem, sentLogs(call)));
  }

  /** Records the messages that a poll returned. Returns false if its result is malformed. */
  #parsePoll(operation: number, [f, byKey = null]: readonly Value[]): boolean {
    if (f !== 'poll' || !isListOrNil(byKey)) return false;
    for (const pair of itemsOf(byKey)) {
      const entries = itemsOf(pair)[1];
      if (!isListOrNil(entries)) return false;
      const key = this.records.keys.add(logKey(itemsOf(pair)[0]));
      for (const entry of itemsOf(entries)) {
        const offset = itemsOf(entry)[0];
        const message = itemsOf(entry)[1];
        if (message === undefined || (offset !== null && typeof offset !== 'number')) return false;
        this.records.addPoll(operation, key, message, offset);
      }
    }
    return true;
  }
}

const MALFORMED_POLL = 'did not return a map of keys to [offset message] pairs';

/** Returns the logs that an operation sends to. An unreadable one is dropped, so all its sends become unknown writes. */
function sentLogs({ invoke }: Call): Id[] {
  const micros = itemsOf(invoke.value).map(itemsOf);
  return micros.filter(([f]) => f === 'send').map(([, key]) => logKey(key));
}

/** Returns whether an unreadable operation may have polled from a log, or causes later polls of it to be disregarded. */
export function mayAffectDelivery({ call, written }: Unreadable, key: KeyName): boolean {
  const { value } = call.invoke;
  const isSend = (micro: Value): boolean => isMicroOperation(micro) && itemsOf(micro)[0] === 'send';
  return !Array.isArray(value) || !value.every(isSend) || written.includes(logKey(key));
}

/** Removes the polled messages and the offsets of the affected logs from the completion of an operation. */
export function withoutResults(call: Call, isAffected: (key: KeyName) => boolean): Call {
  const { invoke, end } = call;
  if (end === undefined) return call;
  const isKept = (key: Value | undefined): boolean =>
    !isAffected(invoke.key) && !isAffected(logKey(key));
  const value = itemsOf(end.value).map((micro): Value => {
    const [f, argument = null] = itemsOf(micro);
    if (f === 'poll') return [f, itemsOf(argument).filter((pair) => isKept(itemsOf(pair)[0]))];
    return f === 'send' && !isKept(argument) ? [f, argument, null] : micro;
  });
  return { ...call, end: { ...end, value } };
}

function isMicroOperation(micro: Value): boolean {
  const parts = itemsOf(micro);
  return parts[0] === 'poll' || (parts[0] === 'send' && parts.length === 3);
}

function isListOrNil(value: Value | undefined): boolean {
  return value === null || Array.isArray(value);
}
