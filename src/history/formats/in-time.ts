/**
 * Converts operations with start and end times to an ordered sequence of events.
 *
 * Events within one clock tick have no known order, so invocations are placed first. This makes the operations overlap,
 * which asserts nothing. A client has one open operation at a time, so a process whose operations overlap, or cannot be
 * ordered by the clock, is split into several clients.
 */
import { plural } from '../../base/figures.ts';
import { type Moment, compareMoments } from './moments.ts';

type Json = Record<string, unknown>;

/** The source text and line number of a record. */
export interface Place {
  readonly text: string;
  readonly line: number;
}

/** One event, with its time if it has one. */
export interface Row extends Place {
  readonly record: Json;
  at: Moment | undefined;
  readonly run: unknown;
}

export interface Operation extends Place {
  begins: Moment;
  /** The end time, or undefined for an indeterminate operation. */
  ends: Moment | undefined;
  readonly run: unknown;
  readonly invoke: Json;
  readonly end: Json | undefined;
}

/** The times of operations, in file order. */
export interface Spans {
  /** The start times, in any unit and from any origin. */
  readonly begins: Float64Array;
  /** The end times, with NaN for an indeterminate operation. */
  readonly ends: Float64Array;
  /** The zero-based process ID of each operation. */
  readonly process: Int32Array;
  /** The lane (virtual client within its process) of each operation, if already assigned. Unassigned lanes are −1. */
  readonly lanes?: Int32Array;
}

export interface Ordered {
  /** The events in order, encoded as twice the operation index plus 1 for a completion. */
  readonly events: Int32Array;
  /** The zero-based lane of each operation within its process. */
  readonly lanes: Int32Array;
  readonly notes: readonly string[];
}

/** The sort order of events within one clock tick. */
const [BEGIN, LAST_END, NEXT_BEGIN, END] = [0, 1, 2, 3];

export function inTime(spans: Spans): Ordered {
  const { begins, ends } = spans;
  const sorted = new Int32Array(begins.length);
  for (let i = 0; i < sorted.length; i++) sorted[i] = i;
  sortNearly(sorted, (a, b) =>
    begins[a] === begins[b] ? a < b : (begins[a] as number) < (begins[b] as number),
  );
  const { places, lanes, notes } = placed(spans, sorted);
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
    const [one, other] = [timeOf(a), timeOf(b)];
    if (one !== other) return one < other;
    return places[a] === places[b] ? a < b : (places[a] as number) < (places[b] as number);
  });
  return { events: known, lanes, notes };
}

/** Assigns each operation to a lane of its process, and orders its events within their ticks. */
function placed(
  { begins, ends, process, lanes: known }: Spans,
  sorted: Int32Array,
): Omit<Ordered, 'events'> & { places: Uint8Array } {
  const places = new Uint8Array(2 * sorted.length);
  const lanes = new Int32Array(sorted.length);
  /** The last operation in each lane of each process. */
  const last: (number | undefined)[][] = [];
  /** For each process, the number of leading lanes that are blocked forever by an indeterminate operation. */
  const lostOf: number[] = [];
  let [overlapping, coarse] = [0, 0];
  /** The last tick in which a process completed one operation and invoked the next. */
  let handover = Number.NaN;
  for (let at = 0; at < sorted.length; at++) {
    const i = sorted[at] as number;
    const begin = begins[i] as number;
    const own = (last[process[i] as number] ??= []);
    const [first] = own;
    const told = known?.[i] ?? -1;
    let lost = lostOf[process[i] as number] ?? 0;
    while (own[lost] !== undefined && Number.isNaN(ends[own[lost] as number])) lost++;
    lostOf[process[i] as number] = lost;
    let lane = told < 0 ? freeIn(own, ends, begin, lost) : told;
    places[2 * i] = BEGIN;
    places[2 * i + 1] = END;
    if (told < 0 && lane !== 0 && first !== undefined) {
      if (ends[first] !== begin) overlapping++;
      else if (handover === begin) coarse++;
      else {
        handover = begin;
        lane = 0;
        places[2 * i] = NEXT_BEGIN;
        places[2 * first + 1] = LAST_END;
      }
    }
    if (lane === -1) lane = own.length;
    lanes[i] = lane;
    own[lane] = i;
  }
  return { places, lanes, notes: notesOn(overlapping, coarse) };
}

/** Returns the first lane at or after `from` that is idle at time `begin`, or −1. */
function freeIn(
  own: readonly (number | undefined)[],
  ends: Float64Array,
  begin: number,
  from: number,
): number {
  for (let lane = from; lane < own.length; lane++) {
    const last = own[lane];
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

function notesOn(overlapping: number, coarse: number): string[] {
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
export function pairedByTime(rows: readonly Row[]): Operation[] | undefined {
  const open = new Map<unknown, Row>();
  const last = new Map<unknown, Moment>();
  const operations: Operation[] = [];
  const add = ({ record: invoke, at, ...row }: Row, end: Row | undefined): void => {
    operations.push({ ...row, begins: at as Moment, ends: end?.at, invoke, end: end?.record });
  };
  for (const row of rows) {
    const { process, type } = row.record;
    const before = last.get(process);
    if (row.at === undefined || (before && compareMoments(row.at, before) < 0)) return undefined;
    last.set(process, row.at);
    const asked = open.get(process);
    if ((type === 'invoke') === (asked !== undefined)) return undefined;
    if (asked === undefined) open.set(process, row);
    else {
      add(asked, row);
      open.delete(process);
    }
  }
  for (const row of open.values()) add(row, undefined);
  return operations;
}
