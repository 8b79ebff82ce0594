/**
 * Recognizes keys that are embedded in values in a form other than Jepsen's `[key value]`. The form can be determined
 * only from all invocations together.
 */
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { casPair } from './event-normalizer.ts';
import type { History, HistoryEvent } from '../event.ts';
import { asPair } from '../independent.ts';
import { canonicalName } from './known-names.ts';
import { itemsOf } from '../written.ts';

export type Pair = readonly [Value, Value];

/**
 * Converts values to `[key value]` if operations use named fields (`{:key "a" :value 1}`), or if writes have a key and
 * a value while reads have only a key. Returns `undefined` if neither applies.
 */
export function withKeyPairs(history: History): { readonly history: History } | undefined {
  const invocations = history.events.filter(({ type }) => type === 'invoke');
  if (invocations.length === 0 || invocations.some(({ key }) => key !== undefined))
    return undefined;
  if (invocations.every((event) => namedPair(event) !== undefined))
    return withValues(history, (event) => namedPair(event) ?? event.value);
  if (!readsHaveKeys(invocations)) return undefined;
  const keys = new Map<HistoryEvent['process'], Value>();
  return withValues(history, ({ type, process, f, value }) => {
    if (!takesOnlyKey(f)) return value;
    if (type === 'invoke') keys.set(process, soleKey(value) ?? null);
    const key = keys.get(process) ?? null;
    if (type !== 'ok' || canonicalName(f) !== 'read') return [key, null];
    return asPair(value)?.[0] === key ? value : [key, value];
  });
}

/** Returns whether the operation takes only a key. */
function takesOnlyKey(f: string): boolean {
  return ['read', 'delete'].includes(canonicalName(f));
}

/**
 * Returns whether all writes have a key and further arguments, all reads have one argument, and some read names a key
 * that is written.
 */
function readsHaveKeys(invocations: readonly HistoryEvent[]): boolean {
  const [written, wanted] = [new Set<Value | undefined>(), new Set<Value | undefined>()];
  for (const { f, value } of invocations) {
    const [key, ...more] = itemsOf(value);
    if (takesOnlyKey(f)) wanted.add(soleKey(value));
    else written.add(more.length > 0 ? soleKey(key ?? null) : undefined);
    if (wanted.has(undefined) || written.has(undefined)) return false;
  }
  const writes = invocations.some(({ f }) => canonicalName(f) !== 'cas' && !takesOnlyKey(f));
  return writes && [...wanted].some((key) => written.has(key));
}

/** Extracts the key from `"a"` or `["a"]`. */
function soleKey(value: Value): number | string | undefined {
  const [key, ...more] = Array.isArray(value) ? (value as readonly Value[]) : [value];
  return more.length === 0 && (typeof key === 'string' || typeof key === 'number')
    ? key
    : undefined;
}

const KEY = /^(?:k|key)$/i;
const VALUE = /^(?:v|val|value)$/i;

/** Returns the key and the value of a map that has no other fields. The value of a cas may consist of two fields. */
function namedPair({ value }: HistoryEvent): Pair | undefined {
  const fields = fieldsOf(value) ?? [];
  const key = fields.find(([name]) => typeof name === 'string' && KEY.test(name));
  if (key === undefined) return undefined;
  const [other, ...more] = fields.filter((field) => field !== key);
  if (other === undefined) return [key[1], null];
  if (more.length === 0)
    return typeof other[0] === 'string' && VALUE.test(other[0]) ? [key[1], other[1]] : undefined;
  const both = casPair([other, ...more]);
  return both && [key[1], both as Pair];
}

/** Throws a `UserError` if single elements are added but a read returns a map of sets, such as one set per node. */
export function rejectMapsOfSets({ events }: History): void {
  const isMapOfSets = ({ f, type, value }: HistoryEvent): boolean =>
    f === 'read' &&
    type === 'ok' &&
    fieldsOf(value)?.every(([, set]) => Array.isArray(set)) === true;
  const isSetOperation = ({ f, value }: HistoryEvent): boolean =>
    f === 'read' || (f === 'add' && !Array.isArray(value));
  const read = events.every(isSetOperation) ? events.find(isMapOfSets) : undefined;
  if (read === undefined || events.every(({ f }) => f === 'read')) return;
  throw new UserError(
    `the read at event ${read.index} returned a map of sets, but the history adds single elements.`,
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

/** Returns whether the value is a pair of a name or key and one value. */
export function isNamed(value: Value): value is Pair {
  const pair = asPair(value);
  return pair !== undefined && !Array.isArray(pair[0]);
}

function withValues(
  history: History,
  valueOf: (event: HistoryEvent) => Value,
): { readonly history: History } {
  const events = history.events.map((event) => ({ ...event, value: valueOf(event) }));
  return { history: { ...history, events } };
}
