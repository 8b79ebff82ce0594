/**
 * What other tools leave out of their events, or say in another way, put as our own histories have it. Histories
 * with a header of ours need nothing of it.
 */
import { plural } from '../../base/figures.ts';
import type { Value } from '../../base/operation.ts';
import { nameOf, typeOf } from '../formats/words.ts';
import { numberIn } from './same-text.ts';
import { type TimedOut, saysTimedOut, timedOutNote } from '../timed-out.ts';
import { contradicts } from '../written.ts';

type Json = Record<string, unknown>;

/** An event that waits, with the place where it stands. */
export interface Held {
  readonly json: Json;
  readonly text: string;
  readonly line: number;
}

/** Takes the events one by one, before they are looked at. */
export class Customs {
  readonly #timedOutIs: TimedOut;
  #timedOut = 0;
  /** Completions, as long as there was no invocation. */
  #lone: Held[] = [];
  readonly #clients = new Clients();
  #invoked = false;

  /** `timedOut`: what a failure by time-out says. */
  constructor(timedOut: TimedOut) {
    this.#timedOutIs = timedOut;
  }

  /** Puts an event right where it stands. False: it is kept back, for `rest`. */
  takes(json: Json, text: string, line: number): boolean {
    for (const field of NUMBERS) {
      const text = json[field];
      // A process may be called 1.2.
      if (field === 'process' && typeof text === 'string' && /\D/.test(text)) continue;
      // A double does not hold longer times: they count from the first one.
      if (typeof text === 'string' && !(field === 'time' && text.length > 15))
        json[field] = numberIn(text) ?? text;
    }
    const { process, error } = json;
    if (process === 'nemesis' || process === 'final') return true;
    json['type'] = typeOf(json['type']) ?? json['type'];
    if (typeof json['f'] === 'string') json['f'] = nameOf(json['f']);
    json['value'] = withCasPair(json)['value'];
    if (isMicros(json['value'])) {
      json['value'] = json['value'].map(([f, ...rest]) => [MICROS[f as string], ...rest]);
      // Jepsen's transactions may bear any name.
      if (PLAIN.has(json['f'])) json['f'] = 'txn';
    } else if (json['f'] === undefined && json['type'] === 'invoke' && isTriples(json['value']))
      json['f'] = 'txn';
    if (json['type'] === 'fail' && saysTimedOut(error)) {
      if (this.#timedOutIs === 'unknown') json['type'] = 'info';
      if (json['f'] !== 'read') this.#timedOut++;
    }
    const { 'final?': last = json['final'], key } = json;
    if (String(last) === 'true') json['final'] = true;
    delete json['final?'];
    if (typeof key === 'object' && key !== null) json['key'] = JSON.stringify(key);
    if (json['type'] === 'invoke') this.#invoked = true;
    else if (!this.#invoked && isMicros(json['value'])) {
      this.#lone.push({ json, text, line });
      return false;
    }
    if (process === undefined || process === null) json['process'] = this.#clients.of(json);
    return true;
  }

  /** The first completion that was kept back although there are invocations. */
  get odd(): Held | undefined {
    return this.#invoked ? this.#lone[0] : undefined;
  }

  /**
   * What was kept back: transactions of which only the ends are known, all of them open at once, since nothing
   * says when they began.
   */
  *rest(): Iterable<Held> {
    for (const [process, { json, text, line }] of this.#lone.entries())
      yield {
        json: { type: 'invoke', f: 'txn', process, value: asked(json['value']) },
        text,
        line,
      };
    for (const [process, { json, text, line }] of this.#lone.entries())
      yield { json: { ...json, f: 'txn', process }, text, line };
  }

  notes(): string[] {
    const notes: string[] = [];
    if (this.#timedOut > 0) notes.push(timedOutNote(this.#timedOut, this.#timedOutIs));
    if (this.#clients.some)
      notes.push('no process is named: whose a completion is was told from its operation');
    if (this.#lone.length > 0)
      notes.push(
        `${plural(this.#lone.length, 'transaction')} without invocations: nothing is known of their order in time, nor of the order within a process`,
      );
    return notes;
  }
}

/** Whose operations are where no process is named: an end belongs to the one operation that it fits. */
class Clients {
  readonly #open: (Json | undefined)[] = [];

  get some(): boolean {
    return this.#open.length > 0;
  }

  /** Undefined: it fits several, or none. */
  of(json: Json): number | undefined {
    if (json['type'] === 'invoke') {
      const free = this.#open.findIndex((open) => open === undefined);
      const client = free === -1 ? this.#open.length : free;
      this.#open[client] = json;
      return client;
    }
    const fitting = [...this.#open.keys()].filter((client) => fits(this.#open[client], json));
    const [client] = fitting;
    if (client === undefined || fitting.length > 1) return undefined;
    this.#open[client] = undefined;
    return client;
  }
}

function fits(asked: Json | undefined, end: Json): boolean {
  if (asked === undefined || (end['f'] ?? asked['f']) !== asked['f']) return false;
  return !contradicts(
    String(asked['f']),
    (asked['value'] ?? null) as Value,
    (end['value'] ?? null) as Value,
  );
}

/** Is it a list of micro-operations: `[["append", key, element], ["r", key, null], …]`? */
export function isMicros(value: unknown): value is readonly (readonly Value[])[] {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    value.every(
      (micro) =>
        Array.isArray(micro) && Object.hasOwn(MICROS, String(micro[0])) && micro.length > 1,
    )
  );
}

/** May they be micro-operations of other names? */
function isTriples(value: unknown): boolean {
  return Array.isArray(value) && value.every((micro) => Array.isArray(micro) && micro.length === 3);
}

/** Fields that other languages may write as text, like every number. */
const NUMBERS = ['process', 'time', 'index'] as const;

/** Names that say nothing where the value is a transaction. */
const PLAIN = new Set<unknown>([undefined, null, 'read', 'write']);
/** By what others call them. */
const MICROS: Readonly<Record<string, Value>> = {
  ...{ r: 'r', w: 'w', append: 'append' },
  ...{ read: 'r', write: 'w' },
};

/** A transaction without what its reads saw. */
function asked(value: unknown): Value {
  return (value as readonly (readonly Value[])[]).map((micro) =>
    micro[0] === 'r' ? [micro[0], micro[1] ?? null, null] : micro,
  );
}

const OLD = /^(?:from|old|expect|expected|compare|previous|current)$/;
const NEW = /^(?:to|new|update|updated|desired|value|replacement)$/;

/**
 * The event with both values of a compare-and-set in a list where they have names, as in `{"from":1,"to":2}` and
 * `{:old 1 :new 2}`; others as they are.
 */
export function withCasPair(event: Record<string, unknown>): Record<string, unknown> {
  const { f, value } = event;
  if (typeof value !== 'object' || value === null || !/^(?:cas|compare)/i.test(String(f)))
    return event;
  const [key, inner] = Array.isArray(value) && value.length === 2 ? (value as unknown[]) : [];
  const [alone, behindKey] = [casPair(value), casPair(inner)];
  const pair = alone ?? (behindKey && [key, behindKey]);
  return pair === undefined ? event : { ...event, value: pair };
}

/** Old and new value by their names. Maps are lists of pairs where they come from EDN. */
export function casPair(x: unknown): readonly [unknown, unknown] | undefined {
  if (typeof x !== 'object' || x === null) return undefined;
  const entries = (Array.isArray(x) ? x : Object.entries(x)) as [unknown, unknown][];
  const of = (names: RegExp): [unknown, unknown] | undefined =>
    entries.find((entry) => Array.isArray(entry) && names.test(String(entry[0])));
  const [before, after] = [of(OLD), of(NEW)];
  return entries.length === 2 && before && after ? [before[1], after[1]] : undefined;
}
