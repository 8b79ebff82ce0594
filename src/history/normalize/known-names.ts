/** Operations of a register by the names that clients of stores have for them. */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { RESULT_NAMES } from '../formats/fields.ts';
import { isOutcome } from '../formats/row-record.ts';
import { isOperation, typeOf } from '../formats/words.ts';
import { isValue } from '../history-parser.ts';

/** Without capitals and marks between words. */
const MEANT: Readonly<Record<string, string>> = {
  ...{ r: 'read', get: 'read', load: 'read', fetch: 'read', select: 'read' },
  ...{ w: 'write', set: 'write', put: 'write', post: 'write', update: 'write', store: 'write' },
  ...{ del: 'delete', lock: 'acquire', trylock: 'acquire', unlock: 'release' },
  ...{ compareandset: 'cas', compareandswap: 'cas', compareexchange: 'cas' },
  ...{ getandset: 'getset', swap: 'getset', exchange: 'getset' },
  ...{ offer: 'enqueue', enq: 'enqueue', poll: 'dequeue', deq: 'dequeue' },
};
/** `Op.WRITE`, as Python prints what it enumerates. */
const KIND = /^\w*(?:op|type|kind|action|command|method)(?:\.|::)/;
/** Asked with nothing, whatever a program prints beside the question. */
const ASKING = new Set(['read', 'dequeue']);

/** Counters go up or down by one, if nothing else is said. */
const STEPS: Readonly<Record<string, number>> = {
  ...{ inc: 1, incr: 1, incrby: 1, increment: 1, incrementandget: 1, addandget: 1 },
  ...{ dec: -1, decr: -1, decrby: -1, decrement: -1, decrementandget: -1 },
  ...{ getandincrement: 1, getandadd: 1, fetchadd: 1, getanddecrement: -1, fetchsub: -1 },
};
/** These answer with what was there before. */
const BEFORE = /^(?:getand|fetch)/;

function bareName(f: string): string {
  return f
    .toLowerCase()
    .replace(KIND, '')
    .replaceAll(/[^a-z]/g, '');
}

/** What models call an operation of that name; it may be none that they know. */
export function meaningOf(f: string): string {
  const bare = bareName(f);
  if (Object.hasOwn(STEPS, bare)) return 'add';
  return Object.hasOwn(MEANT, bare) ? (MEANT[bare] as string) : bare;
}

/** Says which of these names stand for others. */
export function namesNote(names: readonly string[]): string {
  const told = names.filter((f) => meaningOf(f) !== f).map((f) => `${f} as ${meaningOf(f)}`);
  return `operations: ${told.toSorted().join(', ')} (by their names)`;
}

/** The history with the names that models know, and a sentence on them; undefined: one is none of these. */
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
 * The history with `write` for `db/write`, and `read` for `final-read`. Not part of `meaningOf`, since a user's checker
 * may ask for these names. Undefined: there are none.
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
    note: `operations: ${told.join(', ')} (by their names)`,
  };
}

/** What was found is the value of a question, wherever it stood. */
function asked({ result = null, ...event }: HistoryEvent): HistoryEvent {
  const found = event.value ?? (isOutcome(result, null) ? null : result);
  return { ...event, value: event.type === 'invoke' ? null : found };
}

/** Where no read has a value, what they found may stand in a field as `result`. Undefined: it does not. */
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
    note: `no read has a value: their field "${name}" is taken as what they found`,
  };
}

/** What a counter was told, event by event, as what is added; of one that was told nothing a value is the answer. */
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
 * Where reads show all that was written, as in Jepsen's test of comments, writes are additions to a set. Lists with one
 * value each may be that, or how a client tells a single value. Undefined: it is no set, or has its names already.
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
      note: 'reads show lists of one value; --model set if that is all that was written',
    };
  const events = history.events.map((event) => ({
    ...event,
    f: event.f === 'write' ? 'add' : event.f,
  }));
  const note = 'operations: write as add (reads show all that was written; else --model register)';
  return { history: { ...history, events }, note };
}

/** Are these writes of single values, and reads that show lists? */
export function showsLists(events: readonly HistoryEvent[]): boolean {
  const shown = answers(events);
  return (
    shown.length > 0 &&
    shown.every((value) => Array.isArray(value)) &&
    events.every(({ f, value }) => f === 'read' || (f === 'write' && !Array.isArray(value)))
  );
}

/** What reads found. */
function answers(events: readonly HistoryEvent[]): Value[] {
  return events
    .filter(({ f, type, value }) => f === 'read' && type === 'ok' && value !== null)
    .map(({ value }) => value);
}
