/** Maps the operation names that database clients use to the names that the models use. */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { RESULT_NAMES } from '../formats/fields.ts';
import { isOutcome } from '../formats/row-record.ts';
import { isOperation, typeOf } from '../formats/words.ts';
import { isValue } from '../history-parser.ts';

/** The keys are in lowercase and have no word separators. */
const MEANT: Readonly<Record<string, string>> = {
  ...{ r: 'read', get: 'read', load: 'read', fetch: 'read', select: 'read' },
  ...{ w: 'write', set: 'write', put: 'write', post: 'write', update: 'write', store: 'write' },
  ...{ del: 'delete', lock: 'acquire', trylock: 'acquire', unlock: 'release' },
  ...{ compareandset: 'cas', compareandswap: 'cas', compareexchange: 'cas' },
  ...{ getandset: 'getset', swap: 'getset', exchange: 'getset' },
  ...{ offer: 'enqueue', enq: 'enqueue', poll: 'dequeue', deq: 'dequeue' },
};
/** Matches the prefix of an enum member, such as Python's `Op.WRITE`. */
const KIND = /^\w*(?:op|type|kind|action|command|method)(?:\.|::)/;
/** Operations that take no argument, whatever a program logs with the invocation. */
const ASKING = new Set(['read', 'dequeue']);

/** The default increment of each counter operation. */
const STEPS: Readonly<Record<string, number>> = {
  ...{ inc: 1, incr: 1, incrby: 1, increment: 1, incrementandget: 1, addandget: 1 },
  ...{ dec: -1, decr: -1, decrby: -1, decrement: -1, decrementandget: -1 },
  ...{ getandincrement: 1, getandadd: 1, fetchadd: 1, getanddecrement: -1, fetchsub: -1 },
};
/** Matches the operations that return the previous value. */
const BEFORE = /^(?:getand|fetch)/;

function bareName(f: string): string {
  return f
    .toLowerCase()
    .replace(KIND, '')
    .replaceAll(/[^a-z]/g, '');
}

/** Returns the canonical name of an operation, which may still be unknown to the models. */
export function meaningOf(f: string): string {
  const bare = bareName(f);
  if (Object.hasOwn(STEPS, bare)) return 'add';
  return Object.hasOwn(MEANT, bare) ? (MEANT[bare] as string) : bare;
}

/** Returns a note that lists the renamed operations. */
export function namesNote(names: readonly string[]): string {
  const told = names.filter((f) => meaningOf(f) !== f).map((f) => `${f} as ${meaningOf(f)}`);
  return `operations: ${told.toSorted().join(', ')} (inferred from their names)`;
}

/**
 * Renames the operations to their canonical names and returns a note about it. Returns `undefined` if a name is
 * unknown.
 */
export function withKnownNames(
  history: History,
  isKnown: (f: string) => boolean,
): { readonly history: History; readonly note: string } | undefined {
  const names = [...new Set(history.events.map(({ f }) => f))];
  const meant = new Map(names.map((f) => [f, meaningOf(f)]));
  if (![...meant.values()].every(isKnown)) return undefined;
  const counted = counting();
  const events = history.events.map((event) => {
    const f = meant.get(event.f) as string;
    if (f === event.f) return event;
    return ASKING.has(f) ? { ...asked(event), f } : { ...event, ...counted(event), f };
  });
  return { history: { ...history, events }, note: namesNote(names) };
}

/**
 * Shortens `db/write` to `write` and `final-read` to `read`. This is separate from `canonicalName`, because a custom
 * checker may depend on the original names. Returns `undefined` if there are no such names.
 */
export function withShortNames(
  history: History,
): { readonly history: History; readonly note: string } | undefined {
  const short = new Map<string, string>();
  for (const f of new Set(history.events.map((event) => event.f))) {
    const name = f.replace(/^[\w.-]+\//, '').replace(/^(?:final.?read|read.?all)$/i, 'read');
    if (name !== f && isOperation(meaningOf(name))) short.set(f, name);
  }
  if (short.size === 0) return undefined;
  const events = history.events.map((event) => ({ ...event, f: short.get(event.f) ?? event.f }));
  const told = [...short].map(([f, name]) => `${f} as ${name}`).toSorted();
  return {
    history: { ...history, events },
    note: `operations: ${told.join(', ')} (inferred from their names)`,
  };
}

/** Moves the result of a read-like operation to `value`, from whichever field holds it. */
function asked({ result = null, ...event }: HistoryEvent): HistoryEvent {
  const found = event.value ?? (isOutcome(result, null) ? null : result);
  return { ...event, value: event.type === 'invoke' ? null : found };
}

/**
 * Takes the results of reads from a field such as `result` if no read has a value. Returns `undefined` if that does not
 * apply.
 */
export function withAnswers(
  history: History,
): { readonly history: History; readonly note: string } | undefined {
  const isRead = ({ type, f }: HistoryEvent): boolean =>
    type === 'ok' && (f === 'read' || f === 'get');
  const reads = history.events.filter(isRead);
  if (reads.some(({ value }) => value !== null)) return undefined;
  const answer = (event: HistoryEvent, name: string): Value => {
    const found: unknown = Reflect.get(event, name);
    return isValue(found) && typeOf(found) === undefined ? found : null;
  };
  const name = RESULT_NAMES.find((each) => reads.some((event) => answer(event, each) !== null));
  if (name === undefined) return undefined;
  const events = history.events.map((event) =>
    isRead(event) ? { ...event, value: answer(event, name) } : event,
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
function counting(): (event: HistoryEvent) => Partial<HistoryEvent> {
  const silent = new Set<number | string>();
  return ({ f, type, process, value, result }) => {
    const name = bareName(f);
    const step = STEPS[name];
    if (step === undefined) return {};
    if (type === 'invoke' && value === null) silent.add(process);
    const toldNothing = type === 'invoke' ? value === null : silent.delete(process);
    const by = toldNothing ? step : typeof value === 'number' ? value * step : undefined;
    if (by === undefined) return {};
    const found = result ?? (toldNothing ? value : null);
    if (found === null) return { value: by };
    const before = BEFORE.test(name) && typeof found === 'number';
    return { value: by, result: before ? found + by : found };
  };
}

/**
 * Treats writes as additions to a set if reads return all written values, as in Jepsen's comments test. Single-element
 * lists are ambiguous, because a client may wrap a scalar in a list. Returns `undefined` if the object is not a set or
 * already uses `add`.
 */
export function withAdditions(
  history: History,
  model?: string,
): { readonly history: History; readonly note: string } | undefined {
  if (model !== undefined && model !== 'set') return undefined;
  if (!showsLists(history.events) || !history.events.some(({ f }) => f === 'write'))
    return undefined;
  const isShort = answers(history.events).every((value) => (value as unknown[]).length === 1);
  if (model === undefined && isShort)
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

/** Returns whether all writes have scalar values and all reads return lists. */
export function showsLists(events: readonly HistoryEvent[]): boolean {
  const shown = answers(events);
  return (
    shown.length > 0 &&
    shown.every((value) => Array.isArray(value)) &&
    events.every(({ f, value }) => f === 'read' || (f === 'write' && !Array.isArray(value)))
  );
}

/** Returns the results of the reads. */
function answers(events: readonly HistoryEvent[]): Value[] {
  return events
    .filter(({ f, type, value }) => f === 'read' && type === 'ok' && value !== null)
    .map(({ value }) => value);
}
