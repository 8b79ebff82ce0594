/**
 * Converts operations with start and end times to an ordered sequence of events.
 *
 * Events within one clock tick have no known order, so invocations are placed first. This makes the operations overlap,
 * which asserts nothing. A client has one open operation at a time, so a process whose operations overlap, or cannot be
 * ordered by the clock, is split into several clients.
 */
import { plural } from '../../base/format.ts';
import { type Timestamp, compareTimestamps } from './timestamps.ts';

type Json = Record<string, unknown>;

/** The source text and line number of a record. */
export interface SourceLocation {
  readonly text: string;
  readonly line: number;
}

/** One event, with its time if it has one. */
export interface Row extends SourceLocation {
  readonly record: Json;
  at: Timestamp | undefined;
  readonly run: unknown;
}

export interface Operation extends SourceLocation {
  begins: Timestamp;
  /** The end time, or undefined for an indeterminate operation. */
  ends: Timestamp | undefined;
  readonly run: unknown;
  readonly invoke: Json;
  readonly end: Json | undefined;
}

/** The times of operations, in file order. */
export interface OperationTimes {
  /** The start times, in any unit and from any origin. */
  readonly begins: Float64Array;
  /** The end times, with NaN for an indeterminate operation. */
  readonly ends: Float64Array;
  /** The zero-based process ID of each operation. */
  readonly process: Int32Array;
  /** The lane (virtual client within its process) of each operation, if already assigned. Unassigned lanes are −1. */
  readonly lanes?: Int32Array;
}

export interface EventOrder {
  /** The events in order, encoded as twice the operation index plus 1 for a completion. */
  readonly events: Int32Array;
  /** The zero-based lane of each operation within its process. */
  readonly lanes: Int32Array;
  readonly notes: readonly string[];
}

/** The sort order of events within one clock tick. */
const [BEGIN, LAST_END, NEXT_BEGIN, END] = [0, 1, 2, 3];

export function orderByTime(spans: OperationTimes): EventOrder {
  const { begins, ends } = spans;
  const sorted = new Int32Array(begins.length);
  for (let i = 0; i < sorted.length; i++) sorted[i] = i;
  sortNearly(sorted, (a, b) =>
    begins[a] === begins[b] ? a < b : (begins[a] as number) < (begins[b] as number),
  );
  const { places: tickOrder, lanes, notes } = assignLanes(spans, sorted);
  const events = new Int32Array(2 * sorted.length);
  let n = 0;
  for (let at = 0; at < sorted.length; at++) {
    const i = sorted[at] as number;
    events[n++] = 2 * i;
    if (!Number.isNaN(ends[i])) events[n++] = 2 * i + 1;
  }
  const timeOf = (event: number): number =>
    ((event & 1) === 0 ? begins : ends)[event >> 1] as number;
  const known = events.subarray(0, n);
  sortNearly(known, (a, b) => {
    const [timeA, other] = [timeOf(a), timeOf(b)];
    if (timeA !== other) return timeA < other;
    return tickOrder[a] === tickOrder[b]
      ? a < b
      : (tickOrder[a] as number) < (tickOrder[b] as number);
  });
  return { events: known, lanes, notes };
}

/** Assigns each operation to a lane of its process, and orders its events within their ticks. */
function assignLanes(
  { begins, ends, process, lanes: known }: OperationTimes,
  sorted: Int32Array,
): Omit<EventOrder, 'events'> & { places: Uint8Array } {
  const tickOrder = new Uint8Array(2 * sorted.length);
  const lanes = new Int32Array(sorted.length);
  /** The last operation of each virtual client, indexed by process and then by lane. */
  const last: (number | undefined)[][] = [];
  /** For each process, the number of leading lanes that are blocked forever by an indeterminate operation. */
  const blockedLanes: number[] = [];
  let [overlapping, coarse] = [0, 0];
  /** The last tick in which a process completed one operation and invoked the next. */
  let handover = Number.NaN;
  for (let at = 0; at < sorted.length; at++) {
    const i = sorted[at] as number;
    const begin = begins[i] as number;
    const processLanes = (last[process[i] as number] ??= []);
    const [first] = processLanes;
    const assigned = known?.[i] ?? -1;
    let blocked = blockedLanes[process[i] as number] ?? 0;
    while (
      processLanes[blocked] !== undefined &&
      Number.isNaN(ends[processLanes[blocked] as number])
    )
      blocked++;
    blockedLanes[process[i] as number] = blocked;
    let lane = assigned < 0 ? findIdleLane(processLanes, ends, begin, blocked) : assigned;
    tickOrder[2 * i] = BEGIN;
    tickOrder[2 * i + 1] = END;
    if (assigned < 0 && lane !== 0 && first !== undefined) {
      if (ends[first] !== begin) overlapping++;
      else if (handover === begin) coarse++;
      else {
        handover = begin;
        lane = 0;
        tickOrder[2 * i] = NEXT_BEGIN;
        tickOrder[2 * first + 1] = LAST_END;
      }
    }
    if (lane === -1) lane = processLanes.length;
    lanes[i] = lane;
    processLanes[lane] = i;
  }
  return { places: tickOrder, lanes, notes: orderingNotes(overlapping, coarse) };
}

/** Returns the first lane at or after `from` that is idle at time `begin`, or −1. */
function findIdleLane(
  processLanes: readonly (number | undefined)[],
  ends: Float64Array,
  begin: number,
  from: number,
): number {
  for (let lane = from; lane < processLanes.length; lane++) {
    const last = processLanes[lane];
    if (last === undefined || (ends[last] as number) < begin) return lane;
  }
  return -1;
}

/** The average number of moves per entry beyond which insertion sort gives way to a general sort. */
const MOVES = 64;

/** Sorts an array that is expected to be nearly sorted, as tables usually are. */
function sortNearly(all: Int32Array, isBefore: (a: number, b: number) => boolean): void {
  let moves = 0;
  for (let i = 1; i < all.length; i++) {
    const x = all[i] as number;
    let at = i;
    for (; at > 0 && isBefore(x, all[at - 1] as number); at--) all[at] = all[at - 1] as number;
    all[at] = x;
    moves += i - at;
    if (moves <= MOVES * all.length) continue;
    all.sort((a, b) => (isBefore(a, b) ? -1 : 1));
    return;
  }
}

function orderingNotes(overlapping: number, coarse: number): string[] {
  const notes: string[] = [];
  if (overlapping > 0)
    notes.push(
      `${plural(overlapping, 'operation')} began while another in the same process was open: assigned to separate clients`,
    );
  if (coarse > 0)
    notes.push(
      `${plural(coarse, 'operation')} began in the clock tick in which others ended: treated as concurrent; finer timestamps would order them`,
    );
  return notes;
}

/**
 * Pairs events whose lines are not in time order into operations. Returns undefined if a process's times are
 * inconsistent, so that an invocation would follow its completion.
 */
export function pairByTime(rows: readonly Row[]): Operation[] | undefined {
  const open = new Map<unknown, Row>();
  const last = new Map<unknown, Timestamp>();
  const operations: Operation[] = [];
  const add = ({ record: invoke, at, ...row }: Row, end: Row | undefined): void => {
    operations.push({ ...row, begins: at as Timestamp, ends: end?.at, invoke, end: end?.record });
  };
  for (const row of rows) {
    const { process, type } = row.record;
    const before = last.get(process);
    if (row.at === undefined || (before && compareTimestamps(row.at, before) < 0)) return undefined;
    last.set(process, row.at);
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
