/**
 * Histories of many keys as Jepsen writes them: the value of every operation is `[key value]`
 * (`jepsen.independent`). Here a key has a field of its own.
 */
import type { Value } from '../base/operation.ts';
import { UserError } from '../base/user-error.ts';
import type { History, HistoryEvent } from './event.ts';

/** `auto`: split if every operation has the shape for it. */
export type Independent = 'auto' | 'yes' | 'no';

/** Reads, by whatever name. */
const READ = /^(?:r|read|get)$/i;

export interface Split {
  readonly history: History;
  /** Were there keys in the values? */
  readonly split: boolean;
  /** There may be some, and only whoever made the history knows. */
  readonly inDoubt?: boolean;
}

/** The history with keys in their field. Throws a `UserError` where `yes` cannot be. */
export function splitKeys(history: History, independent: Independent): Split {
  const found = independent === 'auto' ? keysIn(history.events) : independent;
  if (found !== 'yes') return { history, split: false, inDoubt: found === 'in doubt' };
  if (independent === 'yes') refuseUnpaired(history.events);
  const keys = new Map<number | string, HistoryEvent['key']>();
  const events = askingForKeys(history.events).map((event): HistoryEvent => {
    const pair = keyedBy(event);
    if (event.type === 'invoke') {
      if (pair === undefined) return event;
      const key = asKey(pair[0]);
      keys.set(event.process, key);
      return { ...event, key, value: pair[1] };
    }
    const key = keys.get(event.process);
    if (key === undefined) return event;
    return { ...event, key, value: pair === undefined ? event.value : pair[1] };
  });
  return { history: { ...history, events }, split: true };
}

/** Half of the operations under keys and half without would be another history than the one recorded. */
function refuseUnpaired(events: readonly HistoryEvent[]): void {
  const odd = events.find((event) => {
    const { type, f, value } = event;
    const pair = keyedBy(event);
    if (type !== 'invoke' || value === null) return false;
    return pair === undefined || (f === 'cas' && asPair(pair[1]) === undefined);
  });
  if (odd === undefined) return;
  throw new UserError(
    `--independent yes: the ${odd.f} of event ${odd.index} holds ${JSON.stringify(odd.value)}, and no [key value].`,
    'Leave the flag out: values of that form are recognised by themselves.',
  );
}

/**
 * Do the values hold keys? Invocations tell. Where reads ask with nothing, as in tables of whole operations, their
 * answers may hold keys, or a register pairs. A pair with nil that nobody wrote is a key without a value.
 */
function keysIn(events: readonly HistoryEvent[]): 'yes' | 'no' | 'in doubt' {
  if (versioned(events)) return 'no';
  if (looksIndependent(events.filter(({ type }) => type === 'invoke'))) return 'yes';
  const told = events.filter(({ type, f }) => type === (READ.test(f) ? 'ok' : 'invoke'));
  if (!looksIndependent(told) || told.some((event) => keyedBy(event)?.[0] === null)) return 'no';
  const nils = told.filter((event) => keyedBy(event)?.[1] === null);
  return nils.length > 0 && nils.every(({ f }) => READ.test(f)) ? 'yes' : 'in doubt';
}

/**
 * Each holds a pair, none has a key already, and what a single register would hold (a read that asks with nothing, a
 * cas with two plain values, a list of micro-operations) occurs nowhere.
 */
function looksIndependent(events: readonly HistoryEvent[]): boolean {
  return (
    events.length > 0 &&
    events.every((event) => {
      const pair = keyedBy(event);
      if (event.key !== undefined || pair === undefined || Array.isArray(pair[0])) return false;
      return event.f !== 'txn' && (event.f !== 'cas' || asPair(pair[1]) !== undefined);
    })
  );
}

/** Reads that ask with nothing ask for the key that their answer holds. */
function askingForKeys(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const ends = new Map<HistoryEvent['process'], HistoryEvent>();
  const backwards = events.toReversed().map((event) => {
    const { type, f, process, value } = event;
    if (type !== 'invoke') ends.set(process, event);
    if (type !== 'invoke' || !READ.test(f) || value !== null) return event;
    const end = ends.get(process);
    const pair = end?.type === 'ok' ? asPair(end.value) : undefined;
    return pair === undefined ? event : { ...event, value: [pair[0], null] };
  });
  return backwards.toReversed();
}

/** Key and value; a cas may have both of its values beside the key: `[key old new]`. */
function keyedBy({ f, value }: HistoryEvent): readonly [Value, Value] | undefined {
  if (f !== 'cas' || !Array.isArray(value) || value.length !== 3) return asPair(value);
  const [key, ...both] = value as readonly Value[];
  return [key as Value, both];
}

/** Undefined: it is no list of two. */
export function asPair(value: Value): readonly [Value, Value] | undefined {
  return Array.isArray(value) && value.length === 2
    ? (value as unknown as readonly [Value, Value])
    : undefined;
}

/**
 * The history without the versions that Jepsen's tests of etcd keep beside each value, as `[version value]`: nobody
 * knows them when he asks. Undefined: there are none.
 */
export function withoutVersions(history: History): History | undefined {
  if (!versioned(history.events)) return undefined;
  const events = history.events.map((event) => {
    const pair = asPair(event.value);
    return pair === undefined ? event : { ...event, value: pair[1] };
  });
  return { ...history, events };
}

/** Does every invocation leave the place of a version empty? A cas holds both of its values behind it. */
function versioned(events: readonly HistoryEvent[]): boolean {
  const asked = events.filter(({ type }) => type === 'invoke');
  return (
    asked.length > 0 &&
    asked.every(({ f, value }) => {
      const pair = asPair(value);
      return pair?.[0] === null && (f !== 'cas' || asPair(pair[1]) !== undefined);
    })
  );
}

/** A key as histories name it. */
export function asKey(value: Value): number | string {
  return typeof value === 'number' || typeof value === 'string' ? value : JSON.stringify(value);
}
