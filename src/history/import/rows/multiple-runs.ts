/**
 * Detects that several lists of operations in one file are separate runs, which shows when a client's time goes
 * backward from one list to the next. Lists per client, key or operation type, and consecutive lists from one run, form
 * a single history.
 */
import type { FieldColumns, Field } from './fields.ts';
import { type Timestamp, isBefore, parseTimestamp } from './timestamps.ts';

/** The latest start time for each combination of client, operation and key. */
type LatestStarts = Map<string, Timestamp>;

/** Matches a field that names the run in the object around a list of operations. */
const RUN_FIELD = /^(?:run|trial|seed)(?:_?(?:id|no|number))?$/i;
/** Matches a field that names the node in the object around a list of operations. */
const NODE_FIELD = /^(?:node|server|replica|host)(?:_?(?:id|no|name|number))?$/i;

export class MultipleRunDetector {
  /** The run ID of the first list of operations, if the file gives one. */
  #run: unknown;
  readonly #earlierLists: LatestStarts = new Map();
  #currentList: LatestStarts = new Map();
  #hasLists = false;
  #node: unknown;

  /**
   * Starts a new list of operations. If `wrapper` names a node, the list's clients are distinct from those of other
   * nodes, because each node may number its own clients.
   */
  nextList(wrapper: Readonly<Record<string, unknown>> = {}): void {
    this.#node = Object.entries(wrapper).find(([name]) => NODE_FIELD.test(name))?.[1];
    for (const [operationId, at] of this.#currentList)
      keepLatest(this.#earlierLists, operationId, at);
    this.#currentList = new Map();
    this.#hasLists = true;
  }

  /** Returns whether the object around a list of operations names a different run than the first such object did. */
  isOther(wrapper: Readonly<Record<string, unknown>>): boolean {
    // In a per-client list, a seed belongs to the client and does not identify the run.
    const isPerClient = ['client', 'process'].some((name) => name in wrapper);
    const run = Object.entries(wrapper).find(
      ([name]) => RUN_FIELD.test(name) && !(isPerClient && /^seed/i.test(name)),
    )?.[1];
    this.#run ??= run;
    return run !== undefined && run !== this.#run;
  }

  /** Returns whether the operation ended before the same client started the same operation in an earlier list. */
  goesBackInTime(columns: FieldColumns, values: readonly unknown[]): boolean {
    if (!this.#hasLists) return false;
    const cellOf = (field: Field): unknown => values[columns[field] ?? -1];
    const [begins, ends] = [cellOf('start') ?? cellOf('time'), cellOf('end') ?? cellOf('time')].map(
      parseTimestamp,
    );
    if (cellOf('process') === undefined || begins === undefined || ends === undefined) return false;
    const parts = ['process', 'f', 'key'].map((field) => String(cellOf(field as Field)));
    const operationId = [String(this.#node), ...parts].join('\n');
    keepLatest(this.#currentList, operationId, begins);
    const earlierStart = this.#earlierLists.get(operationId);
    // An end time that is earlier than the start time is a placeholder for a missing end, so it does not count as going
    // backward.
    return !isBefore(ends, begins) && isBefore(ends, earlierStart);
  }
}

function keepLatest(starts: LatestStarts, operationId: string, at: Timestamp): void {
  const latest = starts.get(operationId);
  if (latest === undefined || isBefore(latest, at)) starts.set(operationId, at);
}
