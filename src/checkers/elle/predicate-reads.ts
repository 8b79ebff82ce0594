/**
 * Rewrites predicate reads, `[rp predicate {key value, …}]`, as reads of single keys. In Adya's model, such a read
 * selects a version of every key. It returns the versions that match, so for any other key it saw one that does not.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, isFailed, isOk, MalformedHistory } from '../calls.ts';
import { pairCalls } from '../pair-calls.ts';

type Micro = readonly Value[];

/** A key that a read did not return, although some version of it would have been returned. */
export interface Omission {
  readonly call: Call;
  readonly key: Value;
  /** The versions that the read may have seen. If there are none, the read was wrong. */
  readonly candidates: readonly Value[];
  /** It is undefined for a read of one key that found nothing, and may thus have seen a deletion. */
  readonly predicate: Value | undefined;
}

export interface PredicateHistory {
  readonly events: readonly HistoryEvent[];
  /** The reads and writes of each transaction, with the omissions in their places. */
  readonly steps: ReadonlyMap<Call, readonly (Micro | Omission)[]>;
  readonly omissions: readonly Omission[];
  /** The rows that a read returned although they do not match its predicate. */
  readonly mismatches: readonly {
    readonly call: Call;
    readonly key: Value;
    readonly value: Value;
  }[];
  readonly initials: Readonly<Record<string, Value>>;
}

const DELETED = 'a deletion (event ';

/** Returns undefined unless the predicate is one of Elle's: `true`, `[= value]` or `[mod divisor remainder]`. */
export function compilePredicate(
  predicate: Value | undefined,
): ((value: Value) => boolean) | undefined {
  const [name, a, b] = itemsOf(predicate);
  if (predicate === 'true') return exists;
  if (name === '=') return (value) => exists(value) && JSON.stringify(value) === JSON.stringify(a);
  if (name !== 'mod' || typeof a !== 'number' || a === 0) return undefined;
  return (value) => typeof value === 'number' && ((value % a) + a) % a === b;
}

function exists(value: Value): boolean {
  return value !== null && !(typeof value === 'string' && value.startsWith(DELETED));
}

export function hasPredicateReads(events: readonly HistoryEvent[]): boolean {
  return events.some(
    ({ f, value }) => f === 'txn' && itemsOf(value).some((micro) => itemsOf(micro)[0] === 'rp'),
  );
}

/** Throws `MalformedHistory` for an unknown predicate. Elle's `init` operation gives the initial values. */
export function expandPredicates(
  all: readonly HistoryEvent[],
  given: Readonly<Record<string, Value>>,
  common: Value,
): PredicateHistory {
  if (common !== null)
    throw new MalformedHistory(
      'predicate reads need the initial value of each key, as in --init x=1,y=2.',
    );
  const init = all.find(({ f, type }) => f === 'init' && type === 'ok');
  const initials = { ...Object.fromEntries(itemsOf(init?.value).map(itemsOf)), ...given } as Record<
    string,
    Value
  >;
  const events = all.filter(({ f }) => f !== 'init');
  const micros = new Map(
    (pairCalls(events, () => undefined)[0]?.calls ?? []).map((call) => [call, listMicros(call)]),
  );
  const versions = new Versions(micros, initials, [
    ...itemsOf(init?.value).map((entry) => itemsOf(entry)[0] ?? null),
    ...Object.keys(given).map((key) => (/^-?\d+$/.test(key) ? Number(key) : key)),
  ]);
  const mismatches: PredicateHistory['mismatches'][number][] = [];
  const steps = new Map<Call, (Micro | Omission)[]>();
  for (const [call, list] of micros) {
    const own = new Map<Value, Value>();
    const omit = (key: Value, predicate: Value | undefined): Omission[] => {
      const matches = compilePredicate(predicate) ?? exists;
      const seen = own.has(key) ? [own.get(key) ?? null] : versions.visibleTo(call, key);
      return [{ call, key, predicate, candidates: seen.filter((value) => !matches(value)) }];
    };
    const expand = (micro: Micro): (Micro | Omission)[] => {
      const [f, key = null, value = null] = micro;
      if (f === 'w') own.set(key, value);
      if (f === 'r' && value === null && versions.deletedKeys.has(key)) return omit(key, undefined);
      if (f !== 'rp') return [micro];
      const matches = compilePredicate(key);
      if (matches === undefined || !itemsOf(value).every((row) => itemsOf(row).length === 2))
        throw new MalformedHistory(
          `event ${call.invoke.index} has a predicate read other than [rp true|[= x]|[mod n r] {key value}].`,
        );
      // A read without a result observed nothing.
      if (value === null) return [];
      const rows = new Map(itemsOf(value).map((row) => itemsOf(row) as [Value, Value]));
      for (const [row, its] of rows)
        if (!matches(its)) mismatches.push({ call, key: row, value: its });
      const omitted = versions.keysMatching(key, matches).filter((each) => !rows.has(each));
      return [
        ...Array.from(rows, (row) => ['r', ...row]),
        ...omitted.flatMap((each) => omit(each, key)),
      ];
    };
    steps.set(call, list.flatMap(expand));
  }
  return {
    events,
    steps,
    omissions: [...steps.values()].flat().filter(isOmission),
    mismatches,
    initials,
  };
}

export function isOmission(step: Micro | Omission): step is Omission {
  return !Array.isArray(step);
}

/** An insertion or a deletion becomes a write. Only a committed transaction has reads. */
function listMicros(call: Call): Micro[] {
  const { index, value } = call.invoke;
  return itemsOf((isOk(call) && call.end?.value) || value)
    .map(itemsOf)
    .map(([f = null, key = null, its = null], i): Micro =>
      f === 'delete'
        ? ['w', key, `${DELETED}${index}, step ${i + 1})`]
        : [f === 'insert' ? 'w' : f, key, its],
    )
    .filter(([f]) => isOk(call) || (f !== 'r' && f !== 'rp'));
}

/** Returns the history in which each omission is a read of the version that `seen` gives it, or else is left out. */
export function toItemReads(
  { events, steps }: PredicateHistory,
  seen: ReadonlyMap<Omission, Value>,
): HistoryEvent[] {
  const values = new Map<HistoryEvent | undefined, Value>();
  for (const [{ invoke, end }, list] of steps) {
    const micros = list.flatMap((step) =>
      isOmission(step) ? (seen.has(step) ? [['r', step.key, seen.get(step) ?? null]] : []) : [step],
    );
    const invoked = micros.map((micro) => (micro[0] === 'r' ? micro.with(2, null) : micro));
    if (invoke.f === 'txn' && (end?.value ?? invoke.value) !== null)
      values.set(invoke, invoked).set(end, micros);
  }
  return events.map((event) => ({ ...event, value: values.get(event) ?? event.value }));
}

/** The versions of each key that may have been committed. */
class Versions {
  readonly deletedKeys = new Set<Value>();
  readonly #byKey = new Map<Value, Map<Call, Value>>();
  readonly #initials: Readonly<Record<string, Value>>;
  /** The keys that ever had each value, even within a transaction. */
  readonly #keysByValue = new Map<Value, Set<Value>>();
  readonly #keysByPredicate = new Map<string, Value[]>();

  constructor(
    micros: ReadonlyMap<Call, readonly Micro[]>,
    initials: Readonly<Record<string, Value>>,
    initialKeys: readonly Value[],
  ) {
    this.#initials = initials;
    const add = (key: Value, value: Value): void =>
      void this.#keysByValue.getOrInsertComputed(value, () => new Set()).add(key);
    for (const [call, list] of micros)
      for (const [f, key = null, value = null] of isFailed(call) ? [] : list) {
        if (f !== 'w') continue;
        this.#byKey.getOrInsertComputed(key, () => new Map()).set(call, value);
        add(key, value);
        if (!exists(value)) this.deletedKeys.add(key);
      }
    for (const key of new Set([...initialKeys, ...this.#byKey.keys()]))
      add(key, this.#initial(key));
  }

  visibleTo(reader: Call, key: Value): Value[] {
    const written = [...(this.#byKey.get(key) ?? [])].filter(([writer]) => writer !== reader);
    return [this.#initial(key), ...written.map(([, value]) => value)];
  }

  keysMatching(predicate: Value, matches: (value: Value) => boolean): Value[] {
    const [name, operand = null] = itemsOf(predicate);
    if (name === '=' && typeof operand !== 'object')
      return [...(this.#keysByValue.get(operand) ?? [])];
    return this.#keysByPredicate.getOrInsertComputed(JSON.stringify(predicate), () => [
      ...new Set(
        [...this.#keysByValue].flatMap(([value, keys]) => (matches(value) ? [...keys] : [])),
      ),
    ]);
  }

  #initial(key: Value): Value {
    const name = typeof key === 'string' ? key : JSON.stringify(key);
    return Object.hasOwn(this.#initials, name) ? (this.#initials[name] ?? null) : null;
  }
}
