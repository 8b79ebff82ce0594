/**
 * Pairs each invocation with its completion, and groups the operations by key. Linearizability is local (Herlihy and
 * Wing 1990), so a history is linearizable if and only if the history of each key is.
 */
import { IntList } from '../base/int-list.ts';
import type { HistoryEvent } from '../history/event.ts';
import { NameSet } from '../history/name-set.ts';
import { ProcessMap } from '../history/process-map.ts';
import { contradicts } from '../history/written.ts';
import { CallCopies } from './call-copies.ts';
import { type Call, type KeyName, NEVER, malformed } from './calls.ts';
import { withoutMalformedCompletions } from './malformed-completions.ts';
import { registerSource } from './prefetch.ts';
import { NONE } from './value-index.ts';

/** The operations on one key. */
export interface KeyCalls {
  readonly key: KeyName;
  /**
   * The operations in invocation order. Each access creates them anew, so that those of a short key can be collected as
   * soon as it has been checked.
   */
  readonly calls: readonly Call[];
  /**
   * The same operations, for a search that reads only what a model receives. They may be partial copies
   * (`call-copies.ts`), which must not become evidence.
   */
  readonly searchCalls: readonly Call[];
  /** The names of the operations on all keys, which rule out most special cases without a pass over the calls. */
  readonly names: ReadonlySet<string>;
  /** Whether a successful read of this key returned nil. */
  readonly hasNilRead: boolean;
  /** Whether an operation on this key has a `tiedClient`. */
  readonly hasTies: boolean;
}

/** Pairs invocations with completions and groups them by key. Throws `MalformedHistory` if they do not match. */
export function callsByKey(events: readonly HistoryEvent[]): KeyCalls[] {
  return pairCalls(events, (event) => event.key);
}

/** Like `callsByKey`, but for any partition of the history into independent parts. */
export function pairCalls(
  events: readonly HistoryEvent[],
  partitionOf: (invoke: HistoryEvent) => KeyName,
): KeyCalls[] {
  const pairing = new Pairing(events, partitionOf);
  try {
    for (let position = 0; position < events.length; position++) pairing.add(position);
  } catch (error) {
    // An anomaly is explained with the same operations that `checkHistory` has checked.
    const readable = withoutMalformedCompletions(events);
    if (readable === undefined) throw error;
    return pairCalls(readable.events, partitionOf);
  }
  pairing.groupRows();
  return [...pairing.keys.values()];
}

/** The fields of a row: the positions and the ranks of both events, and the number of the key. */
const INVOKE = 0;
const END = 1;
const CALL = 2;
const RET = 3;
const KEY = 4;
const FIELDS = 5;

/** An operation is copied if more events than this separate it from the previous one on its key. */
const NEARBY_EVENTS_MAX = 256;

const RECENT_KEYS = 1 << 14;

/** The open operation of a process, or `NONE` between operations. */
interface Client {
  key: PairedKey;
  row: number;
}

class Pairing {
  readonly events: readonly HistoryEvent[];
  readonly rows: IntList;
  readonly names = new NameSet();
  readonly keys = new Map<KeyName, PairedKey>();
  /** The rows of each key in turn. Unlike a linked list, it lets the processor load many rows at once. */
  grouped = new Int32Array(0);
  readonly #partitionOf: (invoke: HistoryEvent) => KeyName;
  readonly #clients = new ProcessMap<Client>();
  /** The part in which each numeric key was last seen, by the key's low bits. A hit saves a lookup by name. */
  readonly #recentKeys: (PairedKey | undefined)[] = [];
  #copies: CallCopies | undefined;

  constructor(events: readonly HistoryEvent[], partitionOf: (invoke: HistoryEvent) => KeyName) {
    this.events = events;
    this.#partitionOf = partitionOf;
    this.#recentKeys.length = events.length > RECENT_KEYS ? RECENT_KEYS : 1;
    this.rows = new IntList(FIELDS * Math.ceil(0.51 * events.length));
  }

  add(position: number): void {
    const event = this.events[position] as HistoryEvent;
    const client = this.#clients.get(event.process);
    if (event.type === 'invoke') this.#invoke(event, position, client);
    else this.#complete(event, position, client);
  }

  groupRows(): void {
    const next = new Int32Array(this.keys.size);
    let total = 0;
    for (const key of this.keys.values()) {
      next[key.number] = key.first = total;
      total += key.size;
    }
    const grouped = new Int32Array(total);
    const { items: rows } = this.rows;
    for (let row = 0; row < FIELDS * total; row += FIELDS)
      grouped[(next[rows[row + KEY] as number] as number)++] = row;
    this.grouped = grouped;
  }

  /** The copies of the scattered operations, at the positions that their rows have in `grouped`. */
  get copies(): CallCopies {
    return (this.#copies ??= this.#copyScattered());
  }

  #copyScattered(): CallCopies {
    const { events, grouped } = this;
    const { items: rows } = this.rows;
    const copies = new CallCopies(grouped.length);
    const next = Int32Array.from(this.keys.values(), ({ first }) => first);
    const lastPositions = new Int32Array(next.length);
    for (let row = 0; row < FIELDS * grouped.length; row += FIELDS) {
      const key = rows[row + KEY] as number;
      const position = rows[row + INVOKE] as number;
      const end = rows[row + END] as number;
      const slot = (next[key] as number)++;
      if (end !== NONE && position - (lastPositions[key] as number) > NEARBY_EVENTS_MAX)
        copies.set(
          slot,
          events[position] as HistoryEvent,
          events[end] as HistoryEvent,
          rows[row + CALL] as number,
          rows[row + RET] as number,
        );
      lastPositions[key] = position;
    }
    return copies;
  }

  #invoke(event: HistoryEvent, position: number, client: Client | undefined): void {
    if (client !== undefined && client.row !== NONE)
      throw malformed(event, 'already has an open operation');
    const key = this.#findKey(this.#partitionOf(event), event.key);
    this.names.add(event.f);
    const row = this.rows.grow(FIELDS);
    const { items: rows } = this.rows;
    rows[row + INVOKE] = position;
    rows[row + END] = NONE;
    rows[row + CALL] = key.ranks++;
    rows[row + RET] = NEVER;
    rows[row + KEY] = key.number;
    key.size++;
    key.hasTies ||= event.tiedClient !== undefined;
    if (client === undefined) this.#clients.set(event.process, { key, row });
    else {
      client.key = key;
      client.row = row;
    }
  }

  #complete(event: HistoryEvent, position: number, client: Client | undefined): void {
    if (client === undefined || client.row === NONE)
      throw malformed(event, 'has no open operation');
    const { key, row } = client;
    const { items: rows } = this.rows;
    client.row = NONE;
    const { f, value } = this.events[rows[row + INVOKE] as number] as HistoryEvent;
    if (event.type === 'ok' && contradicts(f, value, event.value))
      throw malformed(
        event,
        `invoked ${JSON.stringify(value)} but completed with a different value`,
      );
    if (event.value === null && event.type === 'ok' && f === 'read') key.hasNilRead = true;
    rows[row + END] = position;
    if (event.type !== 'info') rows[row + RET] = key.ranks++;
  }

  #findKey(name: KeyName, recordedKey: KeyName): PairedKey {
    const recentKeys = this.#recentKeys;
    const slot = typeof recordedKey === 'number' ? recordedKey & (recentKeys.length - 1) : 0;
    const recent = recentKeys[slot];
    if (recent !== undefined && recent.key === name) return recent;
    let key = this.keys.get(name);
    if (key === undefined) this.keys.set(name, (key = new PairedKey(this, name)));
    return (recentKeys[slot] = key);
  }
}

class PairedKey implements KeyCalls {
  readonly key: KeyName;
  hasNilRead = false;
  hasTies = false;
  readonly number: number;
  /** The numbers of operations and of ranked events, and the position of its rows among the grouped ones. */
  size = 0;
  ranks = 0;
  first = 0;
  readonly #pairing: Pairing;

  constructor(pairing: Pairing, key: KeyName) {
    this.#pairing = pairing;
    this.key = key;
    this.number = pairing.keys.size;
  }

  get names(): ReadonlySet<string> {
    return this.#pairing.names;
  }

  get calls(): readonly Call[] {
    return this.#createCalls(undefined);
  }

  get searchCalls(): readonly Call[] {
    return this.#createCalls(this.hasTies ? undefined : this.#pairing.copies);
  }

  #createCalls(copies: CallCopies | undefined): readonly Call[] {
    const { events, grouped } = this.#pairing;
    const rows = this.#pairing.rows.items;
    // Growing a long list would allocate three times its final size.
    const calls: Call[] = [];
    calls.length = this.size;
    registerSource(calls, events);
    // While a field has held objects of only one shape, V8 checks the shape on every store, which is a cache miss here.
    calls[0] = createCall({} as HistoryEvent, undefined, 0, 0);
    for (let i = 0; i < calls.length; i++) {
      const copy = copies?.get(this.first + i);
      if (copy !== undefined) {
        calls[i] = copy;
        continue;
      }
      const row = grouped[this.first + i] as number;
      const end = rows[row + END] as number;
      calls[i] = createCall(
        events[rows[row + INVOKE] as number] as HistoryEvent,
        end === NONE ? undefined : events[end],
        rows[row + CALL] as number,
        rows[row + RET] as number,
      );
    }
    return calls;
  }
}

function createCall(invoke: HistoryEvent, end: Call['end'], call: number, ret: number): Call {
  return { invoke, end, call, ret };
}
