/**
 * Splits multi-key histories in Jepsen's format, in which the value of every operation is `[key value]`
 * (`jepsen.independent`). In hermes, the key is a separate field.
 */
import type { Value } from '../base/operation.ts';
import { UserError } from '../base/user-error.ts';
import type { History, HistoryEvent } from './event.ts';
import { ProcessMap } from './process-map.ts';
import { Survey } from './survey.ts';

/** Whether a history's values are `[key value]` tuples. With `auto`, they are if every operation has that form. */
export type Independent = 'auto' | 'yes' | 'no';

/** Matches the common names of a read. */
const READ_NAME = /^(?:r|read|get)$/i;

export interface SplitResult {
  readonly history: History;
  /** Whether the values were `[key value]` tuples and have been split. */
  readonly split: boolean;
  /** Whether the values might be `[key value]` tuples but were left unsplit, because only the user can tell. */
  readonly isAmbiguous?: boolean;
}

/**
 * Moves the keys from the values to the `key` field. The events are modified in place, because copying them would double
 * the memory of a check. Throws a `UserError` if `independent` is `yes` and the values are not pairs.
 */
export function splitKeys(history: History, independent: Independent): SplitResult {
  const detected = independent === 'auto' ? detectKeys(history.events) : independent;
  if (detected !== 'yes') return { history, split: false, isAmbiguous: detected === 'ambiguous' };
  if (independent === 'yes') rejectUnpaired(history.events);
  moveKeys(history.events);
  return { history, split: true };
}

type MutableEvent = { -readonly [K in keyof HistoryEvent]: HistoryEvent[K] };

function moveKeys(events: readonly MutableEvent[]): void {
  const survey = new Survey(events);
  const keys = new ProcessMap<number | string>();
  // A read that is invoked with nil takes its key from its response.
  const keylessReads = new ProcessMap<MutableEvent | undefined>();
  for (let i = 0; i < events.length; i++) {
    const event = events[i] as MutableEvent;
    const { type, process, f, value } = event;
    const pair = keyAndValue(event);
    if (type === 'invoke')
      keylessReads.set(process, value === null && READ_NAME.test(f) ? event : undefined);
    const read = type === 'ok' ? keylessReads.get(process) : undefined;
    if (pair !== undefined && (type === 'invoke' || read !== undefined))
      keys.set(process, ((read ?? event).key = asKey(pair[0])));
    const key = type === 'invoke' && pair === undefined ? undefined : keys.get(process);
    if (key !== undefined) {
      event.key = key;
      if (pair !== undefined) event.value = pair[1];
    }
    survey.add(event, true);
  }
}

/** Rejects a history in which only some operations have keys, because splitting it would change its meaning. */
function rejectUnpaired(events: readonly HistoryEvent[]): void {
  const unpaired = events.find((event) => {
    const { type, f, value } = event;
    const pair = keyAndValue(event);
    if (type !== 'invoke' || value === null) return false;
    return pair === undefined || (f === 'cas' && asPair(pair[1]) === undefined);
  });
  if (unpaired === undefined) return;
  throw new UserError(
    `--independent yes: the ${unpaired.f} at event ${unpaired.index} has the value ${JSON.stringify(unpaired.value)}; expected [key value].`,
    'Omit the flag: values of that form are detected automatically.',
  );
}

/**
 * Determines whether a history's values are `[key value]` tuples. If reads are invoked without a value, as in tables
 * with one row per operation, a pair in a response is ambiguous: it may be a key and a value, or the value of a single
 * register. A pair ending in nil that only reads return settles the question, because it must be an absent key.
 */
function detectKeys(events: readonly HistoryEvent[]): 'yes' | 'no' | 'ambiguous' {
  if (isVersioned(events)) return 'no';
  if (everyInvocation(events, looksIndependent)) return 'yes';
  const hasValue = ({ type, f }: HistoryEvent): boolean =>
    type === (READ_NAME.test(f) ? 'ok' : 'invoke');
  const fits = (event: HistoryEvent): boolean =>
    looksIndependent(event) && keyAndValue(event)?.[0] !== null;
  if (!events.some(hasValue) || events.some((event) => hasValue(event) && !fits(event)))
    return 'no';
  const pairsWithNil = events.filter(
    (event) => hasValue(event) && keyAndValue(event)?.[1] === null,
  );
  return pairsWithNil.length > 0 && pairsWithNil.every(({ f }) => READ_NAME.test(f))
    ? 'yes'
    : 'ambiguous';
}

/**
 * Returns whether an event looks like one of `jepsen.independent`: it has no key field, and its value is a pair that is
 * not typical of a single register or a transaction, as a cas of two scalars would be.
 */
function looksIndependent(event: HistoryEvent): boolean {
  const pair = keyAndValue(event);
  if (event.key !== undefined || pair === undefined || Array.isArray(pair[0])) return false;
  return event.f !== 'txn' && (event.f !== 'cas' || asPair(pair[1]) !== undefined);
}

/** Returns whether there is at least one invocation and all invocations pass the test. */
export function everyInvocation(
  events: readonly HistoryEvent[],
  test: (invocation: HistoryEvent) => boolean,
): boolean {
  return (
    events.some(({ type }) => type === 'invoke') &&
    events.every((event) => event.type !== 'invoke' || test(event))
  );
}

/**
 * Splits an event's `[key value]` tuple. A cas may also list both of its values after the key, as in `[key old new]`.
 */
function keyAndValue({ f, value }: HistoryEvent): readonly [Value, Value] | undefined {
  if (f !== 'cas' || !Array.isArray(value) || value.length !== 3) return asPair(value);
  const [key, ...casValues] = value as readonly Value[];
  return [key as Value, casValues];
}

/** Returns the value as a pair, or `undefined` if it is not a list of two elements. */
export function asPair(value: Value): readonly [Value, Value] | undefined {
  return Array.isArray(value) && value.length === 2
    ? (value as unknown as readonly [Value, Value])
    : undefined;
}

/**
 * Returns whether every invocation has a value of the form `[nil value]`, in which nil stands for a version that is not
 * known yet. For a cas, the form is `[nil [old new]]`.
 */
export function isVersioned(events: readonly HistoryEvent[]): boolean {
  return everyInvocation(events, ({ f, value }) => {
    const pair = asPair(value);
    return pair?.[0] === null && (f !== 'cas' || asPair(pair[1]) !== undefined);
  });
}

/** Converts a value to a key. Numbers and strings are unchanged, and any other value becomes its JSON text. */
export function asKey(value: Value): number | string {
  return typeof value === 'number' || typeof value === 'string' ? value : JSON.stringify(value);
}
