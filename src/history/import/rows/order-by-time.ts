/**
 * Converts operations with start and end times to an ordered sequence of events.
 *
 * Events within one clock tick have no known order, so invocations are placed first. The operations then overlap, which
 * constrains their order the least. A process can have only one open operation, so a process whose operations overlap,
 * or cannot be ordered by the clock, is split into several virtual processes, called lanes. `tied-times.ts` says when
 * completions are placed first instead.
 */
import { plural } from '../../../base/format.ts';
import { type Timestamp, compareTimestamps } from './timestamps.ts';
import type { Json } from '../../formats/record-sink.ts';

/** The source text and line number of a record. */
export interface SourceLocation {
  readonly text: string;
  readonly line: number;
}

/** A table row that holds one event, with the event's time if the row has one. */
export interface Row extends SourceLocation {
  readonly record: Json;
  at: Timestamp | undefined;
  readonly run: unknown;
}

export interface Operation extends SourceLocation {
  begins: Timestamp;
  /** The operation's end time, or undefined if the operation never completed. */
  ends: Timestamp | undefined;
  readonly run: unknown;
  readonly invoke: Json;
  readonly end: Json | undefined;
}

/** The start and end times of all operations, in file order. */
export interface OperationTimes {
  /** The start time of each operation, in any unit and from any origin. */
  readonly begins: Float64Array;
  /** The end time of each operation, or NaN if the operation never completed. */
  readonly ends: Float64Array;
  /** The zero-based process ID of each operation. */
  readonly process: Int32Array;
  /**
   * Overlapping operations of one process are split into virtual processes, called lanes. This array holds each
   * operation's lane from an earlier call, or −1 if none has been assigned.
   */
  readonly lanes?: Int32Array;
  /** Whether an operation follows those that end when it starts, instead of overlapping them. */
  readonly isSequential?: boolean;
  /** Whether each process's operations are listed in the order in which it performed them. A table's rows need not be. */
  readonly isInProcessOrder?: boolean;
}

export interface EventOrder {
  /** The events in time order. Each is encoded as twice the index of its operation, plus 1 for a completion. */
  readonly events: Int32Array;
  /**
   * The virtual process (lane) of each operation, numbered from zero within its process. Operations in one lane never
   * overlap.
   */
  readonly lanes: Int32Array;
  readonly notes: readonly string[];
}

/**
 * The sort order of events with equal times. Invocations come first and completions last, except that one process per
 * clock tick may complete an operation and invoke its next one in between, or several if their order is known.
 * `EARLY_END` applies to sequential ties.
 */
const EARLY_END = -1;
const BEGIN = 0;
const PREVIOUS_END = 1;
const NEXT_BEGIN = 2;
const END = 3;

export function orderByTime(times: OperationTimes): EventOrder {
  const { begins, ends } = times;
  const sorted = new Int32Array(begins.length);
  for (let i = 0; i < sorted.length; i++) sorted[i] = i;
  sortNearlySorted(sorted, (a, b) =>
    begins[a] === begins[b] ? a < b : (begins[a] as number) < (begins[b] as number),
  );
  const { tickOrder, lanes, notes } = assignLanes(times, sorted);
  const events = new Int32Array(2 * sorted.length);
  let n = 0;
  for (let at = 0; at < sorted.length; at++) {
    const i = sorted[at] as number;
    events[n++] = 2 * i;
    if (!Number.isNaN(ends[i])) events[n++] = 2 * i + 1;
  }
  const timeOf = (event: number): number =>
    ((event & 1) === 0 ? begins : ends)[event >> 1] as number;
  const presentEvents = events.subarray(0, n);
  sortNearlySorted(presentEvents, (a, b) => {
    const timeA = timeOf(a);
    const timeB = timeOf(b);
    if (timeA !== timeB) return timeA < timeB;
    return tickOrder[a] === tickOrder[b]
      ? a < b
      : (tickOrder[a] as number) < (tickOrder[b] as number);
  });
  return { events: presentEvents, lanes, notes };
}

/**
 * Splits each process into virtual processes (lanes) whose operations do not overlap, and decides the order of events
 * that have equal times.
 */
function assignLanes(
  times: OperationTimes,
  sorted: Int32Array,
): Omit<EventOrder, 'events'> & { tickOrder: Int8Array } {
  const { begins, ends, process, lanes: assignedLanes } = times;
  const { isSequential = false, isInProcessOrder = false } = times;
  const tickOrder = new Int8Array(2 * sorted.length);
  const lanes = new Int32Array(sorted.length);
  /** The most recent operation in each virtual process (lane), indexed by process and then by lane. */
  const lastByProcess: (number | undefined)[][] = [];
  /**
   * For each process, how many of its first virtual processes (lanes) can never be reused, because their last operation
   * never completes.
   */
  const blockedLanes: number[] = [];
  let overlappingCount = 0;
  let tiedCount = 0;
  /** The most recent time at which a process both completed one operation and invoked its next. */
  let lastSameTickTime = Number.NaN;
  let lastSameTickProcess: number | undefined;
  const hasEnded = (i: number, time: number): boolean =>
    (ends[i] as number) < time || (ends[i] === time && tickOrder[2 * i + 1] === EARLY_END);
  for (let at = 0; at < sorted.length; at++) {
    const i = sorted[at] as number;
    const begin = begins[i] as number;
    const processLanes = (lastByProcess[process[i] as number] ??= []);
    const [first] = processLanes;
    const assigned = assignedLanes?.[i] ?? -1;
    let blocked = blockedLanes[process[i] as number] ?? 0;
    while (
      processLanes[blocked] !== undefined &&
      Number.isNaN(ends[processLanes[blocked] as number])
    )
      blocked++;
    blockedLanes[process[i] as number] = blocked;
    let lane = assigned < 0 ? findIdleLane(processLanes, blocked, begin, hasEnded) : assigned;
    tickOrder[2 * i] = BEGIN;
    tickOrder[2 * i + 1] = isSequential && ends[i] !== begin ? EARLY_END : END;
    if (assigned < 0 && lane !== 0 && first !== undefined) {
      const mayContinue = isInProcessOrder && lastSameTickProcess === process[i];
      if (ends[first] !== begin) overlappingCount++;
      else if (lastSameTickTime === begin && !mayContinue) tiedCount++;
      else {
        lastSameTickTime = begin;
        lastSameTickProcess = process[i];
        lane = 0;
        // Events with the same rank keep the order of their operations.
        tickOrder[2 * i] = isInProcessOrder ? PREVIOUS_END : NEXT_BEGIN;
        tickOrder[2 * first + 1] = PREVIOUS_END;
      }
    }
    if (lane === -1) lane = processLanes.length;
    lanes[i] = lane;
    processLanes[lane] = i;
  }
  return { tickOrder, lanes, notes: orderingNotes(overlappingCount, tiedCount) };
}

/**
 * Returns the first virtual process (lane), starting at `from`, that has no open operation at time `begin`. Returns −1
 * if all are busy.
 */
function findIdleLane(
  processLanes: readonly (number | undefined)[],
  from: number,
  begin: number,
  hasEnded: (operation: number, time: number) => boolean,
): number {
  for (let lane = from; lane < processLanes.length; lane++) {
    const last = processLanes[lane];
    if (last === undefined || hasEnded(last, begin)) return lane;
  }
  return -1;
}

/** Insertion sort is abandoned for a general sort once it has moved each element this many positions on average. */
const INSERTION_SORT_MOVES_MAX = 64;

/** Sorts an array that is expected to be nearly sorted, as tables usually are. */
function sortNearlySorted(items: Int32Array, isBefore: (a: number, b: number) => boolean): void {
  let moves = 0;
  for (let i = 1; i < items.length; i++) {
    const x = items[i] as number;
    let at = i;
    for (; at > 0 && isBefore(x, items[at - 1] as number); at--)
      items[at] = items[at - 1] as number;
    items[at] = x;
    moves += i - at;
    if (moves <= INSERTION_SORT_MOVES_MAX * items.length) continue;
    items.sort((a, b) => (isBefore(a, b) ? -1 : 1));
    return;
  }
}

function orderingNotes(overlappingCount: number, tiedCount: number): string[] {
  const notes: string[] = [];
  if (overlappingCount > 0)
    notes.push(
      `${plural(overlappingCount, 'operation')} began while another operation of the same process was open: assigned to separate clients`,
    );
  if (tiedCount > 0)
    notes.push(
      `${plural(tiedCount, 'operation')} began in the clock tick in which other operations ended: treated as concurrent; finer timestamps would order them`,
    );
  return notes;
}

/**
 * Pairs events whose lines are not in time order into operations. Returns undefined if a process's times are
 * inconsistent, so that an invocation would follow its completion.
 */
export function pairByTime(rows: readonly Row[]): Operation[] | undefined {
  const open = new Map<unknown, Row>();
  const lastTimeByProcess = new Map<unknown, Timestamp>();
  const operations: Operation[] = [];
  const add = ({ record: invoke, at, ...row }: Row, end: Row | undefined): void => {
    operations.push({ ...row, begins: at as Timestamp, ends: end?.at, invoke, end: end?.record });
  };
  for (const row of rows) {
    const { process, type } = row.record;
    const previousTime = lastTimeByProcess.get(process);
    if (row.at === undefined || (previousTime && compareTimestamps(row.at, previousTime) < 0))
      return undefined;
    lastTimeByProcess.set(process, row.at);
    const invocation = open.get(process);
    if ((type === 'invoke') === (invocation !== undefined)) return undefined;
    if (invocation === undefined) open.set(process, row);
    else {
      add(invocation, row);
      open.delete(process);
    }
  }
  for (const row of open.values()) add(row, undefined);
  return operations;
}
