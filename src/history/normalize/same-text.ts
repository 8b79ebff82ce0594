/**
 * Values that come back in another form: a client in another language, or a store that knows only strings, reads "624"
 * where 624 was written; databases and file systems return é as two characters where it was one (Unicode's NFD and
 * NFC). Both are one value, and one key.
 */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { contradicts } from '../written.ts';

/** Text that is a number as it would be printed. */
export function numberIn(text: string): number | undefined {
  const number = Number(text);
  return text !== '' && String(number) === text && Number.isFinite(number) ? number : undefined;
}

/** What the text is in its composed form (NFC); undefined: it is in that form. */
function composedOf(text: string): string | undefined {
  const composed = /[\u0080-\uffff]/.test(text) ? text.normalize() : text;
  return composed === text ? undefined : composed;
}

/** What a text may stand for; undefined: for itself alone. */
export function usualForm(text: string): Value | undefined {
  return numberIn(text) ?? composedOf(text);
}

/** May texts in the value have been written in another Unicode form than in the rest of the history? */
export function hasOtherForm(value: Value): boolean {
  const text = JSON.stringify(value);
  return text.normalize('NFD') !== text.normalize('NFC');
}

/** What a success says where it told values in another form, with what was asked for; undefined: it says another thing. */
export function asAsked(f: string, asked: Value, said: Value): Value | undefined {
  if (contradicts(f, inUsualForm(asked), inUsualForm(said))) return undefined;
  if (f !== 'txn') return asked;
  const micros = asked as readonly (readonly Value[])[];
  return (said as readonly (readonly Value[])[]).map((micro, i) => {
    const own = micros[i] as readonly Value[];
    return own[0] === 'r' ? [own[0], own[1] as Value, micro[2] ?? null] : own;
  });
}

/** The value with numbers in the place of texts that are some, and with letters composed. */
export function inUsualForm(value: Value): Value {
  if (typeof value === 'string') return usualForm(value) ?? value;
  return Array.isArray(value) ? (value as readonly Value[]).map(inUsualForm) : value;
}

/** Does a value stand there in two forms? */
export function mixesText(values: readonly Value[]): boolean {
  return values.some((value) => typeof value !== 'number') && twinsIn(values, usualForm).size > 0;
}

/** Texts with another form that stands there too. */
function twinsIn(values: readonly Value[], formOf: typeof usualForm): ReadonlyMap<string, Value> {
  const forms = new Map<string, Value>();
  eachPlain(values, (value) => {
    const form = typeof value === 'string' ? formOf(value) : undefined;
    if (form !== undefined) forms.set(value as string, form);
  });
  if (forms.size === 0) return forms;
  const wanted = new Set(forms.values());
  const present = new Set<Value>();
  eachPlain(values, (value) => wanted.has(value) && present.add(value));
  for (const [text, form] of forms) if (!present.has(form)) forms.delete(text);
  return forms;
}

function eachPlain(values: readonly Value[], see: (value: Value) => void): void {
  for (const value of values)
    if (Array.isArray(value)) eachPlain(value as readonly Value[], see);
    else see(value);
}

/**
 * The history with one form for each value and key, and notes on what changed. `headed`: it is one of ours, which tell
 * numbers from text.
 */
export function inOneForm(
  given: History,
  headed: boolean,
): { readonly history: History; readonly notes: readonly string[] } {
  const numbers = headed ? { history: given, changed: 0 } : replaced(given, numberIn);
  const { history, changed } = replaced(numbers.history, composedOf);
  const notes = [
    numbers.changed > 0 && numbersNote(numbers.changed),
    changed > 0 &&
      `in ${eventsText(changed)} a text stands in another Unicode form (é as e and an accent): both are taken as one value, though the store may have changed it`,
  ];
  return { history, notes: notes.filter((note) => note !== false) };
}

/** Of so many events. */
export function numbersNote(events: number): string {
  return `numbers stand as text in ${eventsText(events)}: "1" and 1 are taken as one value`;
}

/** Answers with a function that gives a value of a flag the form that it has in the history: `--init 0` where "0" is read. */
export function asIn({ events }: History): (value: Value) => Value {
  const forms = new Map<Value, Value>();
  eachPlain(valuesOf(events), (value) => forms.set(inUsualForm(value), value));
  const formed = (value: Value): Value =>
    Array.isArray(value)
      ? (value as readonly Value[]).map(formed)
      : (forms.get(inUsualForm(value)) ?? value);
  return formed;
}

/** Does the text stand in any value of the history? */
export function holds({ events }: History, text: string): boolean {
  let found = false;
  eachPlain(
    valuesOf(events),
    (value) => (found ||= typeof value === 'string' && value.includes(text)),
  );
  return found;
}

function eventsText(n: number): string {
  return `${n} ${n === 1 ? 'event' : 'events'}`;
}

/** Texts that stand there in their other form too are replaced by it; `changed`: in how many events. */
function replaced(
  history: History,
  formOf: typeof usualForm,
): { readonly history: History; readonly changed: number } {
  const values = twinsIn(valuesOf(history.events), formOf);
  const keys = twinsIn(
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
