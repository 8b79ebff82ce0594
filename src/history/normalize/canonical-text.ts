/**
 * Canonicalizes values that are read back in a different representation. A client in another language, or a store that
 * has only strings, returns "624" for 624. Databases and file systems may return é as two code points instead of one
 * (Unicode NFD and NFC). Both representations count as the same value or key.
 */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { contradicts } from '../written.ts';

/** Parses a string that is the canonical representation of a number. */
export function numberIn(text: string): number | undefined {
  const number = Number(text);
  return text !== '' && String(number) === text && Number.isFinite(number) ? number : undefined;
}

/** Returns the composed form (NFC) of a string, or `undefined` if it is already in that form. */
function composedOf(text: string): string | undefined {
  const composed = /[\u0080-\uffff]/.test(text) ? text.normalize() : text;
  return composed === text ? undefined : composed;
}

/** Returns the canonical form of a string, or `undefined` if it is already canonical. */
export function canonicalForm(text: string): Value | undefined {
  return numberIn(text) ?? composedOf(text);
}

/** Returns whether the strings in the value have more than one Unicode normalization form. */
export function hasOtherForm(value: Value): boolean {
  const text = JSON.stringify(value);
  return text.normalize('NFD') !== text.normalize('NFC');
}

/**
 * Returns the value of an `ok` completion in the representation of its invocation, or `undefined` if the two contradict
 * each other.
 */
export function matchInvocation(f: string, invoked: Value, completed: Value): Value | undefined {
  if (contradicts(f, canonicalize(invoked), canonicalize(completed))) return undefined;
  if (f !== 'txn') return invoked;
  const micros = invoked as readonly (readonly Value[])[];
  return (completed as readonly (readonly Value[])[]).map((micro, i) => {
    const current = micros[i] as readonly Value[];
    return current[0] === 'r' ? [current[0], current[1] as Value, micro[2] ?? null] : current;
  });
}

/** Converts the numeric strings in a value to numbers, and all other strings to NFC. */
export function canonicalize(value: Value): Value {
  if (typeof value === 'string') return canonicalForm(value) ?? value;
  return Array.isArray(value) ? (value as readonly Value[]).map(canonicalize) : value;
}

/** Returns whether some value occurs in two representations. */
export function hasMixedForms(values: readonly Value[]): boolean {
  return (
    values.some((value) => typeof value !== 'number') &&
    findVariants(values, canonicalForm).size > 0
  );
}

/** Finds the strings whose canonical form also occurs among the values. */
function findVariants(
  values: readonly Value[],
  formOf: typeof canonicalForm,
): ReadonlyMap<string, Value> {
  const forms = new Map<string, Value>();
  forEachScalar(values, (value) => {
    const form = typeof value === 'string' ? formOf(value) : undefined;
    if (form !== undefined) forms.set(value as string, form);
  });
  if (forms.size === 0) return forms;
  const wanted = new Set(forms.values());
  const present = new Set<Value>();
  forEachScalar(values, (value) => wanted.has(value) && present.add(value));
  for (const [text, form] of forms) if (!present.has(form)) forms.delete(text);
  return forms;
}

function forEachScalar(values: readonly Value[], visit: (value: Value) => void): void {
  for (const value of values)
    if (Array.isArray(value)) forEachScalar(value as readonly Value[], visit);
    else visit(value);
}

/**
 * Gives each value and key a single representation, and returns notes about the changes. `hasHeader` is true for hermes
 * histories, which distinguish numbers from strings.
 */
export function unifyForms(
  given: History,
  hasHeader: boolean,
): { readonly history: History; readonly notes: readonly string[] } {
  const numbers = hasHeader ? { history: given, changed: 0 } : replaceVariants(given, numberIn);
  const { history, changed } = replaceVariants(numbers.history, composedOf);
  const notes = [
    numbers.changed > 0 && numbersNote(numbers.changed),
    changed > 0 &&
      `in ${eventsText(changed)}, a string has a different Unicode normalization form (é as e and an accent): both forms are treated as one value, although the store may have changed it`,
  ];
  return { history, notes: notes.filter((note) => note !== false) };
}

/** Returns the note about numeric strings in the given number of events. */
export function numbersNote(events: number): string {
  return `numbers appear as strings in ${eventsText(events)}: "1" and 1 are treated as one value`;
}

/**
 * Returns a function that converts the value of a flag to the representation that the history uses, for example `--init
 * 0` to "0".
 */
export function converterFor({ events }: History): (value: Value) => Value {
  const forms = new Map<Value, Value>();
  forEachScalar(valuesOf(events), (value) => forms.set(canonicalize(value), value));
  const convert = (value: Value): Value =>
    Array.isArray(value)
      ? (value as readonly Value[]).map(convert)
      : (forms.get(canonicalize(value)) ?? value);
  return convert;
}

/** Returns whether any value in the history contains the text. */
export function containsText({ events }: History, text: string): boolean {
  let found = false;
  forEachScalar(
    valuesOf(events),
    (value) => (found ||= typeof value === 'string' && value.includes(text)),
  );
  return found;
}

function eventsText(n: number): string {
  return `${n} ${n === 1 ? 'event' : 'events'}`;
}

/**
 * Replaces each string with its canonical form if that form also occurs. `changed` is the number of affected events.
 */
function replaceVariants(
  history: History,
  formOf: typeof canonicalForm,
): { readonly history: History; readonly changed: number } {
  const values = findVariants(valuesOf(history.events), formOf);
  const keys = findVariants(
    history.events.map(({ key }) => key ?? null),
    formOf,
  );
  if (values.size === 0 && keys.size === 0) return { history, changed: 0 };
  const plain = (value: Value): Value => {
    if (typeof value === 'string') return values.get(value) ?? value;
    return Array.isArray(value) ? (value as readonly Value[]).map(plain) : value;
  };
  const plainKey = (key: string | number): string | number =>
    (keys.get(key as string) as string | number | undefined) ?? key;
  let changed = 0;
  const events = history.events.map((event): HistoryEvent => {
    const { key, value, result, observed } = event;
    const now: HistoryEvent = {
      ...event,
      value: plain(value),
      ...(key !== undefined && { key: plainKey(key) }),
      ...(result !== undefined && { result: plain(result) }),
      ...(observed !== undefined && { observed: plain(observed) }),
    };
    if (now.key !== key || JSON.stringify(now.value) !== JSON.stringify(value)) changed++;
    return now;
  });
  return { history: { ...history, events }, changed };
}

function valuesOf(events: readonly HistoryEvent[]): Value[] {
  const values = events.map(({ value }) => value);
  for (const { result, observed } of events) {
    if (result !== undefined) values.push(result);
    if (observed !== undefined) values.push(observed);
  }
  return values;
}
