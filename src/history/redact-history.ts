/** Masks the secrets in the data that a history's clients and observers saw. Names, keys and times stay as they are. */
import { hasSecret, redactValue } from '../base/secrets.ts';
import type { History } from './event.ts';

const CLIENT_FIELDS = ['value', 'result', 'observed', 'error'];
const CALL_FIELDS = ['input', 'error', 'form'];
const OBSERVER_FIELDS = [
  'state',
  'errors',
  'message',
  'lines',
  'schedule',
  'prepared',
  'statement',
];

/** Returns the event itself if it has no secret. */
export function redactEvent<Event extends object>(event: Event): Event {
  const { process, value } = event as { readonly process?: unknown; readonly value: object };
  if (process === 'nemesis') return event;
  if (process !== 'observer') return redactFields(event, CLIENT_FIELDS);
  const redacted = redactObservation(value);
  return redacted === value ? event : { ...event, value: redacted };
}

export function redactObservation<Value extends object>(value: Value): Value {
  const { calls } = value as { readonly calls?: unknown };
  const redacted = redactFields(value, OBSERVER_FIELDS);
  if (!Array.isArray(calls) || !hasSecret(calls)) return redacted;
  return { ...redacted, calls: calls.map((call: object) => redactFields(call, CALL_FIELDS)) };
}

/** Returns the history itself if it has no secret. */
export function redactHistory(history: History): History {
  const { events, final, observer } = history;
  const isClean = (event: object): boolean => redactEvent(event) === event;
  if ([events, final ?? [], observer ?? []].every((list) => list.every(isClean))) return history;
  return {
    ...history,
    events: events.map(redactEvent),
    ...(final && { final: final.map(redactEvent) }),
    ...(observer && { observer: observer.map(redactEvent) }),
  };
}

function redactFields<T extends object>(object: T, names: readonly string[]): T {
  if (!names.some((name) => hasSecret(Reflect.get(object, name)))) return object;
  const fields = Object.entries(object).map(([name, value]) => [
    name,
    names.includes(name) ? redactValue(value) : value,
  ]);
  return Object.fromEntries(fields) as T;
}
