/**
 * Interprets dequeues that found the queue empty. Jepsen's queue clients record them as `:fail` with `:empty` or
 * `:exhausted`, although they are observations.
 *
 * A broker withholds a delivered element until the consumer acknowledges it, and redelivers it otherwise. After a
 * dequeue that ended in an error, the queue may therefore appear empty although it is not.
 */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { surveyEvents } from '../survey.ts';

/** Matches a whole reason without its punctuation, because errors such as "pool exhausted" say nothing about the queue. */
const EMPTY = /^(?:the)?(?:queue(?:is|was)?)?(?:empty|exhausted)(?:queue)?(?:error|exception)?$/i;

/** Returns whether an error or a result says that the queue is empty, as `:empty`, `[:empty "q"]` and `QueueEmpty` do. */
export function meansEmpty(reason: Value | undefined): boolean {
  const text = typeof reason === 'string' ? reason : JSON.stringify(reason ?? null);
  // A structured error reaches this point as JSON text. Its type is the first element of a list, or the `type` field
  // of a map, which is a list of pairs if it came from EDN.
  const type = /(?:^\[|\["type",|"type":)"([^"]*)"/.exec(text)?.[1] ?? text;
  return EMPTY.test(type.replaceAll(/[^a-z]/gi, ''));
}

/** Returns whether the event completes a dequeue that found no element. */
export function isEmptyDequeue({ f, type, value, error }: HistoryEvent): boolean {
  if (f !== 'dequeue') return false;
  if (type === 'ok') return value === null;
  return type === 'fail' && meansEmpty(error ?? value);
}

/** Returns whether the event completes a dequeue that may have left a delivery unacknowledged. */
export function mayBeUnacknowledged(event: HistoryEvent): boolean {
  const { f, type, value, error } = event;
  if (f !== 'dequeue') return false;
  // Older clients put the reason for a failure in the value.
  const hasReason = error !== undefined || typeof value === 'string';
  return type === 'info' || (type === 'fail' && hasReason && !isEmptyDequeue(event));
}

/** Returns, for each key, the index of the first invocation that may have left a delivery unacknowledged. */
export function firstUnacknowledged(
  events: readonly HistoryEvent[],
): Map<HistoryEvent['key'], number> {
  const first = new Map<HistoryEvent['key'], number>();
  const open = new Map<HistoryEvent['process'], HistoryEvent | undefined>();
  const record = ({ key, index }: HistoryEvent): void => {
    first.set(key, Math.min(first.get(key) ?? Infinity, index));
  };
  for (const event of events) {
    if (event.f !== 'dequeue') continue;
    if (mayBeUnacknowledged(event)) record(open.get(event.process) ?? event);
    open.set(event.process, event.type === 'invoke' ? event : undefined);
  }
  for (const invoke of open.values()) if (invoke !== undefined) record(invoke);
  return first;
}

/**
 * Converts the dequeues that failed as empty to successful dequeues of nil, which is how the queue models represent
 * them, unless a delivery may be unacknowledged. Returns `undefined` if there are none to convert.
 */
export function withEmptyDequeues(
  history: History,
): { readonly history: History; readonly note: string } | undefined {
  const isFailure = (event: HistoryEvent): boolean =>
    event.type === 'fail' && isEmptyDequeue(event);
  const { names, hasOnlySuccesses } = surveyEvents(history.events);
  if (!names.has('dequeue') || hasOnlySuccesses || !history.events.some(isFailure))
    return undefined;
  const unacknowledged = firstUnacknowledged(history.events);
  const isObservation = (event: HistoryEvent): boolean =>
    isFailure(event) && event.index < (unacknowledged.get(event.key) ?? Infinity);
  if (!history.events.some(isObservation)) return undefined;
  const events = history.events.map((event): HistoryEvent =>
    isObservation(event) ? { ...event, type: 'ok', value: null } : event,
  );
  const note = 'a dequeue that failed as empty is checked as an observation of an empty queue';
  return { history: { ...history, events }, note };
}
