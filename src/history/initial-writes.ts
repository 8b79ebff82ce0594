/**
 * Represents per-key initial values as writes that complete before any other operation is invoked. Histories of
 * rw-register transactions get no such writes, because their checker must know that no version precedes the initial
 * one.
 */
import type { Value } from '../base/operation.ts';
import { UserError } from '../base/user-error.ts';
import type { History, HistoryEvent } from './event.ts';

/** The initial value of each key. */
export type Initials = Readonly<Record<string, Value>>;

/** The process of the writes that stand for initial values. */
export const INITIAL_PROCESS = 'init';

/**
 * Prepends a write of each key's initial value to the history. `model` is the model that the user specified. Throws a
 * `UserError` for a key that does not occur in the history.
 */
export function withInitialWrites(
  history: History,
  initialValues: Initials,
  model?: string,
): History {
  const { events } = history;
  const isTransactional = events.some(({ f }) => f === 'txn');
  // The model of appended strings has no operation named `write`.
  const appendsText = events.some(({ f }) => f === 'append');
  const keysByName = keysOf(history);
  const writes = Object.entries(initialValues).map(([name, value]): Partial<HistoryEvent>[] => {
    const key = keysByName.get(name);
    if (key === undefined)
      throw new UserError(
        `--init: the history has no key ${JSON.stringify(name)}.`,
        `The history's keys are ${[...keysByName.keys()].slice(0, 10).join(', ')}${keysByName.size > 10 ? ', …' : ''}.`,
      );
    const op = isTransactional
      ? { f: 'txn', value: microsOf(key, value) }
      : { f: appendsText && typeof value === 'string' ? 'append' : 'write', key, value };
    return [
      { ...op, type: 'invoke' },
      { ...op, type: 'ok' },
    ];
  });
  if (isTransactional && model !== 'multi-register' && !events.some(hasAppend)) return history;
  const initialEvents = writes
    .flat()
    .map(
      (event, index) => ({ ...event, process: INITIAL_PROCESS, index, time: 0 }) as HistoryEvent,
    );
  const shiftedEvents = events.map((event) => ({
    ...event,
    index: event.index + initialEvents.length,
  }));
  return { ...history, events: [...initialEvents, ...shiftedEvents] };
}

/** Returns the keys that occur in a history, indexed by their string form. */
export function keysOf({ events }: History): ReadonlyMap<string, number | string> {
  const keys = keysOfTxns(events).filter((key) => key !== undefined);
  return new Map(keys.map((key) => [String(key), key]));
}

function hasAppend({ value }: HistoryEvent): boolean {
  return (
    Array.isArray(value) && (value as readonly (readonly Value[])[]).some(([f]) => f === 'append')
  );
}

/** Returns the micro-operations that write a value. A list is appended one element at a time. */
function microsOf(key: number | string, value: Value): Value {
  return Array.isArray(value)
    ? (value as readonly Value[]).map((element) => ['append', key, element])
    : [['w', key, value]];
}

function keysOfTxns(events: readonly HistoryEvent[]): (number | string | undefined)[] {
  return events.flatMap(({ f, key, value }) =>
    f === 'txn' && Array.isArray(value)
      ? (value as readonly (readonly Value[])[]).map((micro) => micro[1] as number | string)
      : [key],
  );
}
