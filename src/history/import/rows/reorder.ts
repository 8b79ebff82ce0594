/** Restores the order of events whose lines disagree with their indices or times. */
import { inClientOrder } from './client-order.ts';
import {
  type Operation,
  type Row,
  orderByTime,
  overlapNotes,
  pairByTime,
} from './order-by-time.ts';
import type { ChooseReading, RecordSink } from '../../formats/record-sink.ts';
import { TieCounter } from './tied-times.ts';
import { type Timestamp, compareTimestamps, elapsedBetween } from './timestamps.ts';

/** Thrown at the first index or time that decreases, so that the file is read again and sorted. */
export class OutOfOrder extends Error {}

/** The order of events that have no usable indices: that of the lines or that of the times. */
export type Order = 'lines' | 'time';

/**
 * Sorts events by index, or else by time. If the lines show overlapping operations, their order is plausible too, and
 * `choose` decides.
 */
export function reorder(
  rows: readonly Row[],
  choose: () => Order,
  chooseReading?: ChooseReading,
): readonly Row[] {
  const times = rows.flatMap(({ at }) => at ?? []);
  const steps = times.slice(1).map((at, i) => compareTimestamps(times[i] as Timestamp, at));
  if (steps.some((step) => step < 0) && !steps.some((step) => step > 0)) return rows;
  const indexOf = ({ record }: Row): number => Number(record['index'] ?? Number.NaN);
  const indices = new Set(rows.map(indexOf));
  if (indices.size === rows.length && !indices.has(Number.NaN))
    return rows.toSorted((a, b) => indexOf(a) - indexOf(b));
  const isClient = ({ record }: Row): boolean => record['process'] !== 'nemesis';
  const clientRows = rows.filter(isClient);
  const operations = times.length === rows.length ? pairByTime(clientRows) : undefined;
  if (operations?.[0] === undefined || !steps.some((step) => step > 0)) return rows;
  if (showsConcurrency(clientRows) && choose() === 'lines') return rows;
  const ordered = inTimeOrder(operations, { chooseReading }, { isInProcessOrder: true });
  return [...ordered, ...rows.filter((row) => !isClient(row))].sort((a, b) =>
    compareTimestamps(a.at as Timestamp, b.at as Timestamp),
  );
}

/**
 * Yields the events of the operations in time order. `sink` receives the notes about overlapping operations.
 * `isInProcessOrder` is set if each client's lines are known to be in order, as when its invocations and completions alternate.
 */
export function* inTimeOrder(
  unsorted: readonly Operation[],
  sink: Partial<Pick<RecordSink, 'note' | 'chooseReading'>>,
  { isInProcessOrder = false } = {},
): Iterable<Row> {
  const rows = unsorted.toSorted((a, b) => a.line - b.line);
  const operations = isInProcessOrder ? rows : inClientOrder(rows, sink.chooseReading);
  const origin = operations[0]?.begins as Timestamp;
  const processes = new Map<unknown, number>();
  const times = {
    begins: new Float64Array(operations.length),
    ends: new Float64Array(operations.length),
    process: new Int32Array(operations.length),
  };
  operations.forEach(({ begins, ends, invoke }, i) => {
    times.begins[i] = elapsedBetween(origin, begins);
    times.ends[i] = ends ? elapsedBetween(origin, ends) : Number.NaN;
    times.process[i] = processes.getOrInsert(invoke['process'], processes.size);
  });
  const overlapping = orderByTime(times);
  const counter = new TieCounter();
  counter.add(times, overlapping.events);
  const isSequential =
    sink.chooseReading?.({ id: 'ties', answers: counter.plausible }) === 'sequential';
  const order = isSequential ? orderByTime({ ...times, isSequential }) : overlapping;
  const { events, lanes, ties } = order;
  for (const event of events) {
    const { begins, ends, invoke, end = {}, text, line, run } = operations[event >> 1] as Operation;
    const record = (event & 1) === 0 ? invoke : end;
    const at = (event & 1) === 0 ? begins : ends;
    const lane = lanes[event >> 1] as number;
    if (ties.unordered.has(times.process[event >> 1] as number))
      record['tiedClient'] = record['process'];
    if (lane > 0) record['process'] = nameLane(record['process'], lane, processes);
    yield { record, at, text, line, run };
  }
  for (const note of overlapNotes(order.overlapping)) sink.note?.(note);
}

/** The events of a joined file have been ordered before, so a lane's usual name may be taken. */
function nameLane(process: unknown, lane: number, taken: ReadonlyMap<unknown, number>): string {
  let name = `${String(process)}/${lane + 1}`;
  while (taken.has(name)) name += "'";
  return name;
}

/** Returns whether another process has an event inside some operation, which lines grouped by client never show. */
function showsConcurrency(rows: readonly Row[]): boolean {
  return rows.some(
    ({ record }, i) =>
      record['type'] !== 'invoke' && record['process'] !== rows[i - 1]?.record['process'],
  );
}
