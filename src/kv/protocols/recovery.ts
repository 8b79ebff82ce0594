/** Rebuilds a data path from its log, and writes the checkpoints that shorten the log. */
import { Reader, Writer } from '../../base/bytes.ts';
import type { Bytes, Key } from '../../base/operation.ts';
import { type DataRecord, isDataRecord } from './data-log.ts';
import type { DataPath } from './in-view.ts';
import type { ListedTable } from './listed-table.ts';
import type { Effects } from './machine.ts';

/**
 * How a data path stores its state `C` as log entries. A checkpoint consists of the rows and then the remaining state. Each
 * row may be written later than that state, so `redo` must restore every key that changes meanwhile whatever its row holds.
 */
export interface DataStorage<C> {
  getTable(core: C): ListedTable;
  /** Returns the approximate size of a checkpoint. */
  countBytes(core: C): number;
  /** Writes the entry of a row, unless the row is free. */
  writeRow(core: C, w: Writer, row: number): void;
  /** Writes the entries of the state that is not in rows. */
  writeState(core: C, w: Writer): void;
  /** Applies the entries of one record to a node that is in no view. It sets `r.failed` for an invalid entry. */
  redo(core: C, r: Reader): void;
  /** Discards the recovered state. */
  discard(core: C): void;
  /** Continues the work that has waited for `core.log.durableLsn`. */
  onDurable(core: C): void;
}

/** Applies a record of the data path, whose effects sink must discard all effects. */
export function redoRecord<C extends DataPath>(
  storage: DataStorage<C>,
  core: C,
  record: DataRecord,
): void {
  if (record.kind === 'owner') return void core.log.offers.push(record.inc);
  const r = new Reader(record.bytes);
  storage.redo(core, r);
  if (!r.done()) throw new Error('The log contains an invalid entry');
  core.log.bytes += record.bytes.length;
  if (record.status !== undefined) core.log.status = record.status;
}

/**
 * P-8: restores the state in the log, and returns the records of the membership service. A node that is not durable only
 * learns the owners, so that it keeps their data on disk until it has a copy.
 */
export function recover<C extends DataPath, R>(
  storage: DataStorage<C>,
  core: C,
  records: Iterable<R | DataRecord>,
  isDurable: boolean,
): R[] {
  const { log, self } = core;
  const others: R[] = [];
  for (const record of records)
    if (!isDataRecord(record)) others.push(record);
    else if (isDurable || record.kind === 'owner') redoRecord(storage, core, record);
  // The membership service would otherwise compact the log to its own last record.
  const kept = log.offers.length > 0 ? others.slice(-1) : others;
  log.offers = log.offers.filter((inc) => inc < self.inc);
  return kept;
}

/** Lists the records of a checkpoint that follow its rows. `others` are those of the membership service. */
function listState<C extends DataPath, R>(
  storage: DataStorage<C>,
  core: C,
  others: readonly R[],
): (R | DataRecord)[] {
  const w = new Writer();
  storage.writeState(core, w);
  const owners = [...core.log.offers, core.self.inc];
  return [
    { kind: 'entries', bytes: w.view(), status: core.log.status },
    ...owners.map((inc): DataRecord => ({ kind: 'owner', inc })),
    ...others,
  ];
}

function toRecord(bytes: Bytes): DataRecord {
  return { kind: 'entries', bytes };
}

/** Replaces a log whose data the replica has discarded. */
export function resetLog<C extends DataPath, R>(
  storage: DataStorage<C>,
  core: C,
  others: readonly R[],
): void {
  const { log } = core;
  const out = core.out as Effects<never, R | DataRecord>;
  log.isObsolete = false;
  log.dropEntries();
  log.bytes = 0;
  if (log.isEnabled) log.lsn = out.checkpoint(listState(storage, core, others));
  else out.checkpoint(others);
}

/** P-11: replaces the log with the current state, in the background if the host can do that. */
export function writeCheckpoint<C extends DataPath, R>(
  storage: DataStorage<C>,
  core: C,
  others: readonly R[],
): void {
  const out = core.out as Effects<never, R | DataRecord>;
  const state = listState(storage, core, others);
  core.log.bytes = storage.countBytes(core);
  if (out.compact?.(scanRows(storage, core), state) === true) return;
  const w = new Writer();
  for (const row of sortRows(storage.getTable(core))) storage.writeRow(core, w, row);
  out.checkpoint([toRecord(w.view()), ...state], true);
}

/** A key that is added during the scan needs no row, because its entries follow the checkpoint. */
function scanRows<C>(
  storage: DataStorage<C>,
  core: C,
): (maxBytes: number) => DataRecord | undefined {
  const { rowCount } = storage.getTable(core);
  let row = 0;
  return (maxBytes) => {
    if (row === rowCount) return undefined;
    const w = new Writer(2 * maxBytes);
    // Free rows add no bytes, so their number is limited too.
    const end = Math.min(rowCount, row + maxBytes);
    while (row < end && w.length < maxBytes) storage.writeRow(core, w, row++);
    return toRecord(w.view());
  };
}

/** Traces compare the bytes of checkpoints, and the order of the rows is not part of a saved state. */
function sortRows(table: ListedTable): number[] {
  const rows: { readonly row: number; readonly key: Key }[] = [];
  for (let row = 0; row < table.rowCount; row++) {
    const key = table.keyAt(row);
    if (key !== undefined) rows.push({ row, key });
  }
  return rows.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ row }) => row);
}
