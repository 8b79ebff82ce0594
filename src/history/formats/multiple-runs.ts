/**
 * Detects lists of operations that are separate runs rather than one history, because a client's time goes back to the
 * start. Lists per client, key or operation type, and consecutive lists from one run, form a single history.
 */
import type { FieldColumns, Field } from './fields.ts';
import { type Timestamp, compareTimestamps, parseTimestamp } from './timestamps.ts';

/** The latest start time for each combination of client, operation and key. */
type LatestStarts = Map<string, Timestamp>;

/** Matches a wrapper field that identifies a run. */
const RUN = /^(?:run|trial|seed)(?:_?(?:id|no|number))?$/i;
/** Matches a wrapper field that identifies a node. */
const NODE = /^(?:node|server|replica|host)(?:_?(?:id|no|name|number))?$/i;

export class MultipleRunDetector {
  /** The run of the first list. */
  #run: unknown;
  readonly #before: LatestStarts = new Map();
  #now: LatestStarts = new Map();
  #isListed = false;
  #node: unknown;

  /** Starts a new list. It may belong to a node, which may number its clients independently. */
  nextList(wrapper: Readonly<Record<string, unknown>> = {}): void {
    this.#node = Object.entries(wrapper).find(([name]) => NODE.test(name))?.[1];
    for (const [what, at] of this.#now) keepLatest(this.#before, what, at);
    this.#now = new Map();
    this.#isListed = true;
  }

  /** Returns whether the wrapper object names a different run than the first one. */
  isOther(wrapper: Readonly<Record<string, unknown>>): boolean {
    // Each client may have its own seed.
    const isClients = ['client', 'process'].some((name) => name in wrapper);
    const run = Object.entries(wrapper).find(
      ([name]) => RUN.test(name) && !(isClients && /^seed/i.test(name)),
    )?.[1];
    this.#run ??= run;
    return run !== undefined && run !== this.#run;
  }

  /** Returns whether the operation ended before the same client started the same operation in an earlier list. */
  goesBackInTime(columns: FieldColumns, values: readonly unknown[]): boolean {
    if (!this.#isListed) return false;
    const of = (field: Field): unknown => values[columns[field] ?? -1];
    const [begins, ends] = [of('start') ?? of('time'), of('end') ?? of('time')].map(parseTimestamp);
    if (of('process') === undefined || begins === undefined || ends === undefined) return false;
    const parts = ['process', 'f', 'key'].map((field) => String(of(field as Field)));
    const what = [String(this.#node), ...parts].join('\n');
    keepLatest(this.#now, what, begins);
    const before = this.#before.get(what);
    // An end time before the start is a placeholder for a missing one.
    return before !== undefined && compareTimestamps(begins, ends) <= 0 && isEarlier(ends, before);
  }
}

function keepLatest(all: LatestStarts, what: string, at: Timestamp): void {
  const known = all.get(what);
  if (known === undefined || isEarlier(known, at)) all.set(what, at);
}

function isEarlier(a: Timestamp, b: Timestamp): boolean {
  return compareTimestamps(a, b) < 0;
}
