/**
 * Normalizes the transaction formats of other tools: synonyms for the names of micro-operations, transactions wrapped
 * in a `[key transaction]` tuple, and reads and writes of a map of keys.
 */
import type { Value } from '../../../base/operation.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import { asKey } from '../../../history/independent.ts';
import { type Pair, fieldsOf, isNamed } from './key-forms.ts';
import { MICRO_OPERATION_NAMES } from '../../../history/conventions/value-forms.ts';
import { canonicalName } from '../../../history/conventions/vocabulary.ts';
import { itemsOf } from '../../../history/written.ts';
import { surveyEvents } from '../../../history/survey.ts';
import type { Step } from './recorded-operations.ts';

type Micros = readonly (readonly [name: string, key: Value, value: Value])[];

const CANONICAL_NAMES = new Set(MICRO_OPERATION_NAMES.values());

/** Returns the micro-operations with canonical names, or `undefined` if the value is not a list of micro-operations. */
function microsOf(value: Value | undefined): Micros | undefined {
  const micros = itemsOf(value).map((micro) => {
    const [f, key = null, argument] = itemsOf(micro);
    const name =
      f === 'a' ? 'append' : MICRO_OPERATION_NAMES.get(typeof f === 'string' && canonicalName(f));
    return name === undefined || argument === undefined
      ? undefined
      : ([name, key, argument] as const);
  });
  return micros.length > 0 && micros.every((micro) => micro !== undefined) ? micros : undefined;
}

/**
 * Replaces micro-operation names such as `W`, `put` and `get` with `w`, `r` and `append`. Returns `undefined` if no
 * name needs replacing.
 */
export function withMicroNames(history: History): Step | undefined {
  const hasNonstandardName = (micro: Value): boolean =>
    Array.isArray(micro) && !CANONICAL_NAMES.has(micro[0] as string);
  const hasNonstandardMicro = ({ f, value }: HistoryEvent): boolean =>
    f === 'txn' && itemsOf(value).some(hasNonstandardName);
  if ([...surveyEvents(history.events).microNames].every((name) => CANONICAL_NAMES.has(name)))
    return undefined;
  const events = history.events.map((event) =>
    hasNonstandardMicro(event) ? { ...event, value: microsOf(event.value) ?? event.value } : event,
  );
  return { history: { ...history, events } };
}

/**
 * Removes the outer key from operations of the form `[7 [[:r :x nil]]]`, in which transactions under different keys are
 * independent. If `useKeyField` is true, the outer key moves to the `key` field. Otherwise, `x` under 7 becomes `7/x`.
 * Returns `undefined` if the operations have another form.
 */
export function withoutOuterKeys(history: History, useKeyField: boolean): Step | undefined {
  const innerMicros = ({ value }: HistoryEvent): Micros | undefined =>
    isNamed(value) ? microsOf(value[1]) : undefined;
  const hasExpectedForm = (event: HistoryEvent): boolean =>
    event.type !== 'invoke' || (event.key === undefined && innerMicros(event) !== undefined);
  if (history.events.length === 0 || !history.events.every(hasExpectedForm)) return undefined;
  const keys = new Map<HistoryEvent['process'], number | string>();
  const events = history.events.map((event): HistoryEvent => {
    if (event.type === 'invoke') keys.set(event.process, asKey((event.value as Pair)[0]));
    const key = keys.get(event.process) as number | string;
    const micros = innerMicros(event) ?? microsOf(event.value);
    if (useKeyField) return { ...event, f: 'txn', key, value: micros ?? null };
    const value =
      micros?.map(([f, microKey, argument]) => [f, `${key}/${asKey(microKey)}`, argument]) ?? null;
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
 * Converts multi-key reads and writes to transactions. In such a history, a write has a value like `{:x 1 :y 2}` and a
 * read is invoked with `{:x nil}`. Returns `undefined` if a read does not return a map, or if reads are invoked with
 * nil, in which case the map is the value of a single register.
 */
export function withMapsAsTransactions(history: History): Step | undefined {
  const hasExpectedForm = ({ type, f, key, value }: HistoryEvent): boolean =>
    type === 'invoke'
      ? key === undefined &&
        (f === 'write' || f === 'read') &&
        fieldsOf(value)?.every(([, argument]) => f === 'write' || argument === null) === true
      : type !== 'ok' || f !== 'read' || value === null || isMap(value);
  const { events } = history;
  if (!events.every(hasExpectedForm) || !events.some(({ f }) => f === 'read')) return undefined;
  const invokedEntries = new Map<HistoryEvent['process'], readonly Pair[]>();
  const txns = events.map((event): HistoryEvent => {
    const { type, f, process, value } = event;
    const entries = fieldsOf(value) ?? [];
    if (type === 'invoke') invokedEntries.set(process, entries);
    const valuesByKey = new Map(entries);
    const micros = (invokedEntries.get(process) ?? []).map(([key, written]) =>
      f === 'read' ? ['r', key, valuesByKey.get(key) ?? null] : ['w', key, written],
    );
    return { ...event, f: 'txn', value: micros };
  });
  const note = 'reads access several keys at once: each read and write is treated as a transaction';
  return { history: { ...history, events: txns }, note };
}
