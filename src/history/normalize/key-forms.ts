/** Keys that stand in the values in another way than Jepsen's `[key value]`. Only all invocations together tell. */
import type { Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { casPair } from './customs.ts';
import type { History, HistoryEvent } from '../event.ts';
import { asPair } from '../independent.ts';
import { meaningOf } from './known-names.ts';
import { itemsOf } from '../written.ts';

export type Pair = readonly [Value, Value];

/**
 * The history with `[key value]` where operations name them (`{:key "a" :value 1}`), or where writes hold both and reads
 * ask with the key alone. Undefined: neither is so.
 */
export function withKeyPairs(history: History): { readonly history: History } | undefined {
  const asked = history.events.filter(({ type }) => type === 'invoke');
  if (asked.length === 0 || asked.some(({ key }) => key !== undefined)) return undefined;
  if (asked.every((event) => namedPair(event) !== undefined))
    return withValues(history, (event) => namedPair(event) ?? event.value);
  if (!asksWithKeys(asked)) return undefined;
  const keys = new Map<HistoryEvent['process'], Value>();
  return withValues(history, ({ type, process, f, value }) => {
    if (!isBare(f)) return value;
    if (type === 'invoke') keys.set(process, keyAlone(value) ?? null);
    const key = keys.get(process) ?? null;
    if (type !== 'ok' || meaningOf(f) !== 'read') return [key, null];
    return asPair(value)?.[0] === key ? value : [key, value];
  });
}

/** Operations that need nothing but a key. */
function isBare(f: string): boolean {
  return ['read', 'delete'].includes(meaningOf(f));
}

/** Do writes hold a key and more, and does each read ask with one value, some with a key that is written? */
function asksWithKeys(asked: readonly HistoryEvent[]): boolean {
  const [written, wanted] = [new Set<Value | undefined>(), new Set<Value | undefined>()];
  for (const { f, value } of asked) {
    const [key, ...more] = itemsOf(value);
    if (isBare(f)) wanted.add(keyAlone(value));
    else written.add(more.length > 0 ? keyAlone(key ?? null) : undefined);
    if (wanted.has(undefined) || written.has(undefined)) return false;
  }
  const writes = asked.some(({ f }) => meaningOf(f) !== 'cas' && !isBare(f));
  return writes && [...wanted].some((key) => written.has(key));
}

/** Of `"a"` and `["a"]`. */
function keyAlone(value: Value): number | string | undefined {
  const [key, ...more] = Array.isArray(value) ? (value as readonly Value[]) : [value];
  return more.length === 0 && (typeof key === 'string' || typeof key === 'number')
    ? key
    : undefined;
}

const KEY = /^(?:k|key)$/i;
const VALUE = /^(?:v|val|value)$/i;

/** Key and value of a map that has nothing else; the value of a cas may be two fields. */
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

/** Throws a `UserError` where single elements are added and a read shows a map of sets, as one for each node. */
export function refuseSetsByName({ events }: History): void {
  const isByName = ({ f, type, value }: HistoryEvent): boolean =>
    f === 'read' &&
    type === 'ok' &&
    fieldsOf(value)?.every(([, set]) => Array.isArray(set)) === true;
  const isOfSet = ({ f, value }: HistoryEvent): boolean =>
    f === 'read' || (f === 'add' && !Array.isArray(value));
  const read = events.every(isOfSet) ? events.find(isByName) : undefined;
  if (read === undefined || events.every(({ f }) => f === 'read')) return;
  throw new UserError(
    `the read of event ${read.index} shows a map of sets, but single elements are added.`,
    'If each is the set of a node, record a read for each; else give a model of yours: --model ./mine.ts.',
  );
}

/** The fields of a map, which is a list of pairs here; undefined: it is none, or empty. */
export function fieldsOf(value: Value): readonly Pair[] | undefined {
  const list = itemsOf(value);
  return list.length > 0 && list.every(isNamed) ? (list as readonly Pair[]) : undefined;
}

/** Is it a name or key with one value? */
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
