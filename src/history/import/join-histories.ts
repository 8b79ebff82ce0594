/** Merges the histories that the clients of one run have recorded in separate files. */
import { UserError } from '../../base/user-error.ts';
import { clientOf, type HistoryEvent } from '../event.ts';
import type { ChooseReading, Json } from '../formats/record-sink.ts';
import type { ReadHistory } from '../history-parser.ts';
import { type Operation, type Row, pairByTime } from './rows/order-by-time.ts';
import { inTimeOrder } from './rows/reorder.ts';
import type { TxnStep } from './rows/row-record.ts';
import { parseTimestamp, unitInNanoseconds } from './rows/timestamps.ts';

/** The history of one file. The names of the parts of a run differ. */
export interface Part extends ReadHistory {
  readonly name: string;
}

/** A later time is taken as a Unix time. This one is in 2001. */
const UNIX_TIME_MIN_NS = 10n ** 18n;
const DAY_NS = 86_400n * 10n ** 9n;

/** Merges the events by time, and modifies them in place. Throws a `UserError` if nothing orders the files. */
export function joinHistories(files: readonly Part[], chooseReading?: ChooseReading): ReadHistory {
  // The order of the arguments must not even decide where a search reaches its limit.
  const parts = files.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  alignClocks(parts);
  if (shareClients(parts)) parts.forEach(qualifyClients);
  const notes = parts.flatMap((part) => part.notes);
  const sink = { chooseReading, note: (note: string) => notes.push(note) };
  const events =
    mergeByTime(
      ([] as HistoryEvent[]).concat(...parts.map(({ history }) => history.events)),
      sink,
    ) ?? rejectJoin("a client's operations overlap");
  const nemesis = parts.flatMap(({ history }) => history.nemesis).sort((a, b) => a.time - b.time);
  const final = parts.flatMap(({ history }) => history.final ?? []);
  return {
    history: { header: { hermes: 1 }, events, nemesis, ...(final.length > 0 && { final }) },
    external: parts.some(({ external }) => external),
    nilRead: parts.some(({ nilRead }) => nilRead === 'unset') ? 'unset' : 'any',
    hasHeader: false,
    outerFields: parts.flatMap(({ outerFields = [] }) => outerFields),
    annotations: new Set(parts.flatMap(({ annotations = [] }) => [...annotations])),
    notes,
  };
}

/**
 * Orders and renumbers events in place by their times alone, except for those of one client. Returns undefined, without
 * any effect, if they form no operations.
 */
export function mergeByTime(
  events: readonly HistoryEvent[],
  sink: Parameters<typeof inTimeOrder>[1],
): HistoryEvent[] | undefined {
  const operations = pairByTime(events.values().map(toRow));
  if (operations === undefined) return undefined;
  operations.forEach(leaveLane);
  const merged: HistoryEvent[] = [];
  for (const { record } of inTimeOrder(operations, sink, { isInProcessOrder: true })) {
    record['index'] = merged.length;
    merged.push(record as unknown as HistoryEvent);
  }
  return merged;
}

/** Returns whether some file begins before an earlier one ends. Modifies the times of the events. */
export function overlapInTime(parts: readonly Part[]): boolean {
  alignClocks(parts);
  const spans = parts
    .flatMap(({ history: { events } }) => (events.length === 0 ? [] : [events]))
    .map((events) => ({ from: events[0]?.time as number, to: events.at(-1)?.time as number }))
    .sort((a, b) => a.from - b.from);
  return spans.some(({ from }, i) => from <= (spans[i - 1]?.to ?? -Infinity));
}

export function shareClients(parts: readonly ReadHistory[]): boolean {
  const clients = parts.flatMap(({ history }) => {
    const own = new Set<HistoryEvent['process']>();
    for (const event of history.events) if (event.type === 'invoke') own.add(clientOf(event));
    return [...new Set(own.values().map(String))];
  });
  return new Set(clients).size < clients.length;
}

/** Throws a `UserError` unless the times of a file can be compared with those of other files. */
export function rejectUnjoinable({ name, hasHeader, isTextForm, history, clock }: Part): void {
  if (hasHeader || isTextForm === true) rejectJoin(`${name} is the history of a whole run`);
  const { events } = history;
  // Transactions without invocations are all concurrent, so they need no times.
  if (events.length <= 1 || events[0]?.untimedClient !== undefined) return;
  if (events.at(-1)?.time === 0 && (clock?.originNs ?? 0n) === 0n)
    rejectJoin(`${name} has no times`);
}

/** Converts the times to nanoseconds since a common origin, because each reader has chosen an origin and a unit. */
function alignClocks(parts: readonly Part[]): void {
  parts.forEach(rejectUnjoinable);
  const firstEvents = parts.flatMap(({ history }) => history.events[0] ?? []);
  if (new Set(firstEvents.map(({ untimedClient }) => untimedClient === undefined)).size > 1)
    rejectJoin('only some of them record invocations');
  const timed = parts.filter(({ history }) => history.events.length > 0);
  const areUntimed = firstEvents[0]?.untimedClient !== undefined;
  if (areUntimed) return timed.forEach((part) => setTimes(part, () => 0));
  if (timed.every(isAbsolute)) alignAbsoluteTimes(timed);
  else alignRelativeTimes(timed);
}

/** The files need not agree on the unit, because the magnitude of a Unix time shows it. */
function alignAbsoluteTimes(parts: readonly Part[]): void {
  const starts = parts.map((part) => toUnixNs(part, getStart(part)));
  const earliest = starts.reduce((a, b) => (a < b ? a : b), starts[0] ?? 0n);
  // Nanoseconds since the start of a run may resemble Unix times in several units, which are then years apart.
  if (parts.every(hasBareNumbers) && starts.some((start) => start - earliest > DAY_NS))
    return alignRelativeTimes(parts);
  for (const part of parts) setTimes(part, (time) => Number(toUnixNs(part, time) - earliest));
}

function alignRelativeTimes(parts: readonly Part[]): void {
  if (!parts.every(hasBareNumbers)) rejectMixedClocks(parts);
  // A file that starts at 2 has the same unit as one that starts at 2.5, although only the latter suggests seconds.
  const commonUnitNs = Math.max(...parts.map(({ clock }) => clock?.inferredUnitNs ?? 1));
  const latestStart = Math.max(...parts.map(getStart));
  for (const part of parts) {
    const { inferredUnitNs, periodNs = 0 } = part.clock ?? {};
    const scale = inferredUnitNs === 1 ? commonUnitNs : 1;
    // A file that seems to start most of a day before another has started after midnight.
    const hasWrapped = latestStart - getStart(part) > 0.75 * periodNs;
    setTimes(part, (time) => time * scale + (hasWrapped ? periodNs : 0));
  }
}

/** Times of different kinds have different origins, so nothing relates them. */
function rejectMixedClocks(parts: readonly Part[]): void {
  const kinds = [...Map.groupBy(parts, describeTimes)];
  if (kinds.length > 1)
    rejectJoin(kinds.map(([kind, [part]]) => `${part?.name} has ${kind}`).join(', but '));
}

function hasBareNumbers({ clock }: Part): boolean {
  return clock?.inferredUnitNs !== undefined && clock.originNs === 0n;
}

function describeTimes(part: Part): string {
  if (isAbsolute(part)) return 'dates or Unix times';
  if ((part.clock?.periodNs ?? 0) > 0) return 'times of day';
  return `relative times ${hasBareNumbers(part) ? 'without a unit' : 'with a unit'}`;
}

function isAbsolute(part: Part): boolean {
  return (part.clock?.originNs ?? 0n) !== 0n || toUnixNs(part, getStart(part)) > UNIX_TIME_MIN_NS;
}

function toUnixNs(part: Part, time: number): bigint {
  const { originNs = 0n, inferredUnitNs } = part.clock ?? {};
  // The readers of events keep the unit of the file.
  const start = { whole: originNs === 0n ? getStart(part) : originNs, rest: 0 };
  const unitNs = inferredUnitNs === 1 ? unitInNanoseconds(undefined, start) : 1;
  if (originNs !== 0n) return originNs * BigInt(unitNs) + BigInt(Math.round(time * unitNs));
  // A double holds a Unix time only to a microsecond, and its rounding error would order events that have equal times.
  return BigInt(Math.round((time * unitNs) / 1000)) * 1000n;
}

function getStart({ history }: Part): number {
  return history.events[0]?.time ?? 0;
}

function setTimes({ history }: Part, convert: (time: number) => number): void {
  const events = [...history.events, ...history.nemesis];
  // The conversion may depend on the time of the first event, so no time changes until all are converted.
  const times = events.map(({ time }) => convert(time));
  events.forEach((event: { time: number }, i) => (event.time = times[i] as number));
}

/** Returns an operation to its client, whose ties are ordered again together with those of the other files. */
function leaveLane({ invoke, end = {} }: Operation): void {
  if (!('tiedClient' in invoke || 'tiedClient' in end)) return;
  invoke['process'] = end['process'] = invoke['tiedClient'] ?? invoke['process'];
  delete invoke['tiedClient'];
  delete end['tiedClient'];
}

function qualifyClients({ name, history }: Part): void {
  const qualified = new Map<HistoryEvent['process'], string>();
  const qualify = (client: HistoryEvent['process']): string =>
    qualified.getOrInsertComputed(client, () => `${name}:${client}`);
  for (const event of history.events) {
    const { process, untimedClient, tiedClient, txn } = event as HistoryEvent & { txn?: TxnStep };
    Object.assign(
      event,
      { process: qualify(process) },
      untimedClient !== undefined && { untimedClient: qualify(untimedClient) },
      tiedClient !== undefined && { tiedClient: qualify(tiedClient) },
      txn?.name !== undefined && { txn: { ...txn, name: `${name}:${txn.name}` } },
    );
  }
}

function toRow(event: HistoryEvent, line: number): Row {
  const record = event as unknown as Json;
  return { record, at: parseTimestamp(event.time), run: null, text: '', line };
}

function rejectJoin(reason: string): never {
  throw new UserError(
    `the files cannot be joined: ${reason}.`,
    'Each must hold some clients of the run, with times from a common clock.',
  );
}
