/** Maps the operation names that database clients use to the names that the models use. */
import type { Value } from '../../../base/operation.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import { RESULT_NAMES } from '../../../history/import/rows/fields.ts';
import { isOutcome } from '../../../history/conventions/field-roles.ts';
import { readResults, readsReturnLists } from '../../../history/conventions/value-forms.ts';
import {
  bareName,
  canonicalName,
  INCREMENTS,
  isOperation,
  namesNote,
  parseEventType,
} from '../../../history/conventions/vocabulary.ts';
import { isValue } from '../../../history/event-values.ts';
import { surveyEvents } from '../../../history/survey.ts';
import type { Step } from './recorded-operations.ts';

/** The operations that take no argument. Any value that a client logged with their invocation is discarded. */
const WITHOUT_ARGUMENT = new Set(['read', 'dequeue']);

/** Matches the prefix of a name such as `db/write`. */
export const NAME_PREFIX = /^[\w.-]+\//;

const FINAL_READ = /^final.?read$/i;

/** Matches the counter operations, such as `getAndAdd`, that return the value from before the increment. */
export const RETURNS_PREVIOUS = /^(?:getand|fetch)/;

/**
 * Renames the operations to their canonical names and returns a note about it. Returns `undefined` if a name is
 * unknown.
 */
export function withKnownNames(
  history: History,
  isKnown: (f: string) => boolean,
): Step | undefined {
  const names = [...surveyEvents(history.events).names];
  const canonical = new Map(names.map((f) => [f, canonicalName(f)]));
  if (![...canonical.values()].every(isKnown)) return undefined;
  const convertCounter = counterConverter();
  const events = history.events.map((event) => {
    const f = canonical.get(event.f) as string;
    if (f === event.f) return event;
    return WITHOUT_ARGUMENT.has(f)
      ? { ...withResultAsValue(event), f }
      : { ...event, ...convertCounter(event), f };
  });
  return { history: { ...history, events }, note: namesNote(names) };
}

/**
 * Shortens `db/write` to `write` and `final-read` to a `read` that is marked as final. This is separate from `canonicalName`, because a custom
 * checker may depend on the original names. Returns `undefined` if there are no such names.
 */
export function withShortNames(history: History): Step | undefined {
  const shortNames = new Map<string, string>();
  for (const f of surveyEvents(history.events).names) {
    const name = f
      .replace(NAME_PREFIX, '')
      .replace(FINAL_READ, 'read')
      .replace(/^read.?all$/i, 'read');
    if (name !== f && isOperation(canonicalName(name))) shortNames.set(f, name);
  }
  if (shortNames.size === 0) return undefined;
  const events = history.events.map((event) => ({
    ...event,
    f: shortNames.get(event.f) ?? event.f,
    ...(FINAL_READ.test(event.f) && { final: true as const }),
  }));
  const renamings = [...shortNames].map(([f, name]) => `${f} as ${name}`).toSorted();
  return {
    history: { ...history, events },
    note: `operations: ${renamings.join(', ')} (inferred from their names)`,
  };
}

/** Moves the result of a read-like operation to `value`, from whichever field holds it. */
function withResultAsValue({ result = null, ...event }: HistoryEvent): HistoryEvent {
  const returnedValue = event.value ?? (isOutcome(result, null) ? null : result);
  return { ...event, value: event.type === 'invoke' ? null : returnedValue };
}

/**
 * If no read has a `value`, takes the results of the reads from another field, such as `result`. Returns `undefined` if
 * some read has a value or no such field exists.
 */
export function withReadResults(history: History): Step | undefined {
  const isRead = ({ type, f }: HistoryEvent): boolean =>
    type === 'ok' && (f === 'read' || f === 'get');
  const { names } = surveyEvents(history.events);
  if (!names.has('read') && !names.has('get')) return undefined;
  // The search starts at the end, because some workloads have only final reads.
  if (history.events.findLastIndex((event) => isRead(event) && event.value !== null) !== -1)
    return undefined;
  const reads = history.events.filter(isRead);
  const resultOf = (event: HistoryEvent, name: string): Value => {
    const returnedValue: unknown = Reflect.get(event, name);
    return isValue(returnedValue) && parseEventType(returnedValue) === undefined
      ? returnedValue
      : null;
  };
  const name = RESULT_NAMES.find((each) => reads.some((event) => resultOf(event, each) !== null));
  if (name === undefined) return undefined;
  const events = history.events.map((event) =>
    isRead(event) ? { ...event, value: resultOf(event, name) } : event,
  );
  return {
    history: { ...history, events },
    note: `no read has a value, so the field "${name}" is used as the result of each read`,
  };
}

/**
 * Returns a function that converts each counter event to an `add`. If the invocation has no argument, the value of the
 * completion is the result.
 */
function counterConverter(): (event: HistoryEvent) => Partial<HistoryEvent> {
  const withoutArgument = new Set<number | string>();
  return ({ f, type, process, value, result }) => {
    const name = bareName(f);
    const step = INCREMENTS[name];
    if (step === undefined) return {};
    if (type === 'invoke' && value === null) withoutArgument.add(process);
    const hasNoArgument = type === 'invoke' ? value === null : withoutArgument.delete(process);
    const delta = hasNoArgument ? step : typeof value === 'number' ? value * step : undefined;
    if (delta === undefined) return {};
    const returnedValue = result ?? (hasNoArgument ? value : null);
    if (returnedValue === null) return { value: delta };
    const returnsPrevious = RETURNS_PREVIOUS.test(name) && typeof returnedValue === 'number';
    return { value: delta, result: returnsPrevious ? returnedValue + delta : returnedValue };
  };
}

/**
 * Treats writes as additions to a set if reads return all written values, as in Jepsen's comments test. Single-element
 * lists are ambiguous, because a client may wrap a scalar in a list. Returns `undefined` if the object is not a set or
 * already uses `add`.
 */
export function withAdditions(history: History, model?: string): Step | undefined {
  if (model !== undefined && model !== 'set') return undefined;
  if (!readsReturnLists(history.events) || !history.events.some(({ f }) => f === 'write'))
    return undefined;
  const areSingletons = readResults(history.events).every(
    (value) => (value as unknown[]).length === 1,
  );
  if (model === undefined && areSingletons)
    return {
      history,
      note: 'reads return single-element lists; use --model set if each list contains all written values',
    };
  const events = history.events.map((event) => ({
    ...event,
    f: event.f === 'write' ? 'add' : event.f,
  }));
  const note =
    'operations: write as add (reads return all written values; override with --model register)';
  return { history: { ...history, events }, note };
}
