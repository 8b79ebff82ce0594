/** Merges the histories that the clients of one run have recorded in separate files. */
import { UserError } from '../../base/user-error.ts';
import type { HistoryEvent } from '../event.ts';
import type { ChooseTies } from '../formats/record-sink.ts';
import type { ReadHistory } from '../history-parser.ts';
import { type Row, pairByTime } from './rows/order-by-time.ts';
import { inTimeOrder } from './rows/reorder.ts';
import type { TxnStep } from './rows/row-record.ts';
import { parseTimestamp } from './rows/timestamps.ts';

/** The history of one file. The names of the parts of a run differ. */
export interface Part extends ReadHistory {
  readonly name: string;
}

/** Merges the events by time, and modifies them in place. Throws a `UserError` if nothing orders the files. */
export function joinHistories(parts: readonly Part[], chooseTies?: ChooseTies): ReadHistory {
  alignClocks(parts);
  if (shareClients(parts)) parts.forEach(qualifyClients);
  const notes = parts.flatMap((part) => part.notes);
  const rows = parts.flatMap(({ history }) => history.events).map(toRow);
  const operations = pairByTime(rows) ?? rejectJoin("a client's operations overlap");
  const sink = { chooseTies, note: (note: string) => notes.push(note) };
  const merged = [...inTimeOrder(operations, sink)];
  const events = merged.map(({ record }, index) => ({ ...record, index }) as HistoryEvent);
  const nemesis = parts.flatMap(({ history }) => history.nemesis).sort((a, b) => a.time - b.time);
  const final = parts.flatMap(({ history }) => history.final ?? []);
  return {
    history: { header: { hermes: 1 }, events, nemesis, ...(final.length > 0 && { final }) },
    external: parts.some(({ external }) => external),
    nilRead: parts.some(({ nilRead }) => nilRead === 'unset') ? 'unset' : 'any',
    hasHeader: false,
    annotations: new Set(parts.flatMap(({ annotations = [] }) => [...annotations])),
    notes,
  };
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
  const clients = parts.flatMap(({ history }) => [
    ...new Set(history.events.filter(({ type }) => type === 'invoke').map(clientOf)),
  ]);
  return new Set(clients).size < clients.length;
}

/** Throws a `UserError` unless the times of a file can be compared with those of other files. */
export function rejectUnjoinable({ name, hasHeader, isTextForm, history }: Part): void {
  if (hasHeader || isTextForm === true) rejectJoin(`${name} is the history of a whole run`);
  const { events } = history;
  // Transactions without invocations are all concurrent, so they need no times.
  if (events.length > 1 && events.at(-1)?.time === 0 && events[0]?.untimedClient === undefined)
    rejectJoin(`${name} has no times`);
}

/** Converts the times to nanoseconds since the earliest origin, because each reader has chosen an origin and a unit. */
function alignClocks(parts: readonly Part[]): void {
  parts.forEach(rejectUnjoinable);
  const firstEvents = parts.flatMap(({ history }) => history.events[0] ?? []);
  if (new Set(firstEvents.map(({ untimedClient }) => untimedClient === undefined)).size > 1)
    rejectJoin('only some of them record invocations');
  const origins = parts.flatMap(({ history, clock }) =>
    history.events.length > 0 ? (clock?.originNs ?? 0n) : [],
  );
  const earliest = origins.reduce((a, b) => (a < b ? a : b), origins[0] ?? 0n);
  // A file that starts at 2 has the same unit as one that starts at 2.5, although only the latter suggests seconds.
  const commonUnitNs = Math.max(...parts.map(({ clock }) => clock?.inferredUnitNs ?? 1));
  const latestStart = Math.max(...firstEvents.map(({ time }) => time));
  for (const { history, clock } of parts) {
    const { originNs = 0n, inferredUnitNs, periodNs = 0 } = clock ?? {};
    const scale = inferredUnitNs === 1 && originNs === 0n ? commonUnitNs : 1;
    // A file that seems to start most of a day before another has started after midnight.
    const hasWrapped = latestStart - (history.events[0]?.time ?? 0) > 0.75 * periodNs;
    const offsetNs = Number(originNs - earliest) + (hasWrapped ? periodNs : 0);
    for (const event of [...history.events, ...history.nemesis]) {
      const time = 'untimedClient' in event ? 0 : event.time * scale + offsetNs;
      Object.assign(event, { time });
    }
  }
}

function qualifyClients({ name, history }: Part): void {
  for (const event of history.events) {
    const { process, untimedClient, txn } = event as HistoryEvent & { txn?: TxnStep };
    Object.assign(
      event,
      { process: `${name}:${process}` },
      untimedClient !== undefined && { untimedClient: `${name}:${untimedClient}` },
      txn?.name !== undefined && { txn: { ...txn, name: `${name}:${txn.name}` } },
    );
  }
}

function toRow(event: HistoryEvent, line: number): Row {
  return { record: { ...event }, at: parseTimestamp(event.time), run: null, text: '', line };
}

function clientOf({ process, untimedClient }: HistoryEvent): string {
  return String(untimedClient ?? process);
}

function rejectJoin(reason: string): never {
  throw new UserError(
    `the files cannot be joined: ${reason}.`,
    'Each must hold some clients of the run, with times from a common clock.',
  );
}
