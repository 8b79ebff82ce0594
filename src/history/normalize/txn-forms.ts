/** Transactions as others tell them: with other names for micro-operations, behind a key, or as maps of keys. */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { asKey } from '../independent.ts';
import { type Pair, fieldsOf, isNamed } from './key-forms.ts';
import { meaningOf } from './known-names.ts';
import { itemsOf } from '../written.ts';

type Micros = readonly (readonly [name: string, key: Value, value: Value])[];

const NAMES: Readonly<Record<string, string>> = { read: 'r', write: 'w', append: 'append' };
const OURS = new Set(Object.values(NAMES));

/** With our names; undefined: it is no list of micro-operations. */
function microsOf(value: Value | undefined): Micros | undefined {
  const micros = itemsOf(value).map((micro) => {
    const [f, key = null, held] = itemsOf(micro);
    const name = typeof f !== 'string' ? undefined : f === 'a' ? 'append' : NAMES[meaningOf(f)];
    return typeof name !== 'string' || held === undefined
      ? undefined
      : ([name, key, held] as const);
  });
  return micros.length > 0 && micros.every((micro) => micro !== undefined) ? micros : undefined;
}

/** The history with our names in place of `W`, `put`, `get` and the like. Undefined: it has them already. */
export function withMicroNames(history: History): { readonly history: History } | undefined {
  const isOther = (micro: Value): boolean => Array.isArray(micro) && !OURS.has(micro[0] as string);
  const hasOthers = ({ f, value }: HistoryEvent): boolean =>
    f === 'txn' && itemsOf(value).some(isOther);
  if (!history.events.some(hasOthers)) return undefined;
  const events = history.events.map((event) =>
    hasOthers(event) ? { ...event, value: microsOf(event.value) ?? event.value } : event,
  );
  return { history: { ...history, events } };
}

/**
 * Each operation is a key with a transaction, `[7 [[:r :x nil]]]`, and those behind different keys share nothing.
 * `apart`: the key gets its field; else `x` behind 7 becomes `7/x`. Undefined: operations are of another form.
 */
export function withoutOuterKeys(
  history: History,
  apart: boolean,
): { readonly history: History; readonly note: string } | undefined {
  const behindKey = ({ value }: HistoryEvent): Micros | undefined =>
    isNamed(value) ? microsOf(value[1]) : undefined;
  const fits = (event: HistoryEvent): boolean =>
    event.type !== 'invoke' || (event.key === undefined && behindKey(event) !== undefined);
  if (history.events.length === 0 || !history.events.every(fits)) return undefined;
  const keys = new Map<HistoryEvent['process'], number | string>();
  const events = history.events.map((event): HistoryEvent => {
    if (event.type === 'invoke') keys.set(event.process, asKey((event.value as Pair)[0]));
    const key = keys.get(event.process) as number | string;
    const micros = behindKey(event) ?? microsOf(event.value);
    if (apart) return { ...event, f: 'txn', key, value: micros ?? null };
    const value = micros?.map(([f, own, held]) => [f, `${key}/${asKey(own)}`, held]) ?? null;
    return { ...event, f: 'txn', value };
  });
  return {
    history: { ...history, events },
    note: 'independent: yes (the values are [key transaction])',
  };
}

function isMap(value: Value): boolean {
  return Array.isArray(value) && itemsOf(value).every(isNamed);
}

/**
 * Maps of keys, as transactions: writes hold `{:x 1 :y 2}`, and reads ask with `{:x nil}`. Undefined: reads ask with
 * nothing, and the map is the value of one register; or one is answered with what is no map.
 */
export function withMapsAsTransactions(
  history: History,
): { readonly history: History; readonly note: string } | undefined {
  const fits = ({ type, f, key, value }: HistoryEvent): boolean =>
    type === 'invoke'
      ? key === undefined &&
        (f === 'write' || f === 'read') &&
        fieldsOf(value)?.every(([, held]) => f === 'write' || held === null) === true
      : type !== 'ok' || f !== 'read' || value === null || isMap(value);
  const { events } = history;
  if (!events.every(fits) || !events.some(({ f }) => f === 'read')) return undefined;
  const asked = new Map<HistoryEvent['process'], readonly Pair[]>();
  const txns = events.map((event): HistoryEvent => {
    const { type, f, process, value } = event;
    const own = fieldsOf(value) ?? [];
    if (type === 'invoke') asked.set(process, own);
    const found = new Map(own);
    const micros = (asked.get(process) ?? []).map(([key, given]) =>
      f === 'read' ? ['r', key, found.get(key) ?? null] : ['w', key, given],
    );
    return { ...event, f: 'txn', value: micros };
  });
  const note = 'reads ask for several keys at once: each read and write is taken as a transaction';
  return { history: { ...history, events: txns }, note };
}
