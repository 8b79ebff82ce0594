/**
 * Keys that begin with values of their own: as writes that had ended before anything else began. Registers of
 * transactions stay as they are: who judges those has to know that no version is older.
 */
import type { Value } from '../base/operation.ts';
import { UserError } from '../base/user-error.ts';
import type { History, HistoryEvent } from './event.ts';

/** Value by key. */
export type Initials = Readonly<Record<string, Value>>;

/** Throws a `UserError` for a key that the history does not have. `model`: the one that was named. */
export function withInitials(history: History, initials: Initials, model?: string): History {
  const { events } = history;
  const txns = events.some(({ f }) => f === 'txn');
  const byName = keysOf(history);
  const writes = Object.entries(initials).map(([name, value]): Partial<HistoryEvent>[] => {
    const key = byName.get(name);
    if (key === undefined)
      throw new UserError(
        `--init: the history has no key ${JSON.stringify(name)}.`,
        `It has ${[...byName.keys()].slice(0, 10).join(', ')}${byName.size > 10 ? ', …' : ''}.`,
      );
    const op = txns ? { f: 'txn', value: microsOf(key, value) } : { f: 'write', key, value };
    return [
      { ...op, type: 'invoke' },
      { ...op, type: 'ok' },
    ];
  });
  if (txns && model !== 'multi-register' && !events.some(appends)) return history;
  const first = writes
    .flat()
    .map((event, index) => ({ ...event, process: 'init', index, time: 0 }) as HistoryEvent);
  const others = events.map((event) => ({ ...event, index: event.index + first.length }));
  return { ...history, events: [...first, ...others] };
}

/** All keys, by their names as text. */
export function keysOf({ events }: History): ReadonlyMap<string, number | string> {
  const keys = keysOfTxns(events).filter((key) => key !== undefined);
  return new Map(keys.map((key) => [String(key), key]));
}

function appends({ value }: HistoryEvent): boolean {
  return (
    Array.isArray(value) && (value as readonly (readonly Value[])[]).some(([f]) => f === 'append')
  );
}

/** A list is appended element by element. */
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
