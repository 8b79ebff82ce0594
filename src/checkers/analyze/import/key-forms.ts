/**
 * Recognizes keys that are embedded in values in a form other than Jepsen's `[key value]`. The form can be determined
 * only from all invocations together.
 */
import type { Value } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import { casPair } from '../../../history/conventions/value-forms.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import { asPair, everyInvocation } from '../../../history/independent.ts';
import { canonicalName } from '../../../history/conventions/vocabulary.ts';
import { itemsOf } from '../../../history/written.ts';
import { surveyEvents } from '../../../history/survey.ts';
import type { Step } from './recorded-operations.ts';

export type Pair = readonly [Value, Value];

/**
 * Converts values to `[key value]` if operations use named fields (`{:key "a" :value 1}`), or if writes have a key and
 * a value while reads have only a key. Returns `undefined` if neither applies.
 */
export function withKeyPairs(history: History): Step | undefined {
  const { events } = history;
  if (events.length === 0) return undefined;
  if (everyInvocation(events, (event) => event.key === undefined && namedPair(event) !== undefined))
    return withValues(history, (event) => namedPair(event) ?? event.value);
  if (!readsHaveKeys(events)) return undefined;
  const keys = new Map<HistoryEvent['process'], Value>();
  return withValues(history, ({ type, process, f, value }) => {
    if (!takesOnlyKey(f)) return value;
    if (type === 'invoke') keys.set(process, soleKey(value) ?? null);
    const key = keys.get(process) ?? null;
    if (type !== 'ok' || canonicalName(f) !== 'read') return [key, null];
    return asPair(value)?.[0] === key ? value : [key, value];
  });
}

/** Returns whether the operation is a read or a delete, whose only argument is a key. */
function takesOnlyKey(f: string): boolean {
  return ['read', 'delete'].includes(canonicalName(f));
}

/**
 * Returns whether all writes have a key and further arguments, all reads have one argument, and some read names a key
 * that is written.
 */
function readsHaveKeys(events: readonly HistoryEvent[]): boolean {
  const writtenKeys = new Set<Value | undefined>();
  const readKeys = new Set<Value | undefined>();
  for (const { type, f, key: keyField, value } of events) {
    if (type !== 'invoke') continue;
    if (keyField !== undefined) return false;
    const [key, ...remaining] = itemsOf(value);
    if (takesOnlyKey(f)) readKeys.add(soleKey(value));
    else writtenKeys.add(remaining.length > 0 ? soleKey(key ?? null) : undefined);
    if (readKeys.has(undefined) || writtenKeys.has(undefined)) return false;
  }
  const hasWrites = [...surveyEvents(events).names].some(
    (f) => canonicalName(f) !== 'cas' && !takesOnlyKey(f),
  );
  return hasWrites && [...readKeys].some((key) => writtenKeys.has(key));
}

/** Returns the key in an argument such as `"a"` or `["a"]`, or `undefined` if the argument is not a single key. */
function soleKey(value: Value): number | string | undefined {
  const [key, ...remaining] = Array.isArray(value) ? (value as readonly Value[]) : [value];
  return remaining.length === 0 && (typeof key === 'string' || typeof key === 'number')
    ? key
    : undefined;
}

const KEY_FIELD = /^(?:k|key)$/i;
const VALUE_FIELD = /^(?:v|val|value)$/i;

/**
 * Returns the key and the value of an event whose value is a map such as `{:key "a" :value 1}`, or `undefined` if the
 * map has other fields. For a cas, the value may be given as two fields, such as `:old` and `:new`.
 */
function namedPair({ value }: HistoryEvent): Pair | undefined {
  const fields = fieldsOf(value) ?? [];
  const key = fields.find(([name]) => typeof name === 'string' && KEY_FIELD.test(name));
  if (key === undefined) return undefined;
  const [other, ...remaining] = fields.filter((field) => field !== key);
  if (other === undefined) return [key[1], null];
  if (remaining.length === 0)
    return typeof other[0] === 'string' && VALUE_FIELD.test(other[0])
      ? [key[1], other[1]]
      : undefined;
  const casValues = casPair([other, ...remaining]);
  return casValues && [key[1], casValues as Pair];
}

/** Throws a `UserError` if single elements are added but a read returns a map of sets, such as one set per node. */
export function rejectMapsOfSets({ events }: History): void {
  const isMapOfSets = ({ f, type, value }: HistoryEvent): boolean =>
    f === 'read' &&
    type === 'ok' &&
    fieldsOf(value)?.every(([, set]) => Array.isArray(set)) === true;
  const isSetOperation = ({ f, value }: HistoryEvent): boolean =>
    f === 'read' || (f === 'add' && !Array.isArray(value));
  const { names, hasNestedValue } = surveyEvents(events);
  const mapOfSetsRead = names.has('add') && hasNestedValue ? events.find(isMapOfSets) : undefined;
  if (mapOfSetsRead === undefined || !events.every(isSetOperation)) return;
  throw new UserError(
    `the read at event ${mapOfSetsRead.index} returned a map of sets, but the history adds single elements.`,
    'If each set belongs to one node, record one read per node. Otherwise, specify a custom model: --model ./mine.ts.',
  );
}

/**
 * Returns the fields of a map, which is represented as a list of pairs, or `undefined` if the value is not a nonempty
 * map.
 */
export function fieldsOf(value: Value): readonly Pair[] | undefined {
  const list = itemsOf(value);
  return list.length > 0 && list.every(isNamed) ? (list as readonly Pair[]) : undefined;
}

/** Returns whether the value could be a map entry, which is a pair whose first element is not a list. */
export function isNamed(value: Value): value is Pair {
  const pair = asPair(value);
  return pair !== undefined && !Array.isArray(pair[0]);
}

function withValues(history: History, valueOf: (event: HistoryEvent) => Value): Step {
  const events = history.events.map((event) => ({ ...event, value: valueOf(event) }));
  return { history: { ...history, events } };
}
