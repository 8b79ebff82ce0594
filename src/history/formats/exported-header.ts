/** Stores the header of a history as a first nemesis event, in the formats that have no place for one. */
import { isObject } from '../../base/json.ts';
import type { HistoryHeader } from '../event.ts';
import { parseRecord } from './json-record.ts';
import type { Json } from './record-sink.ts';

export interface ExportedHeader {
  readonly header: Json;
  /** Gives a later record of the file the fields that it had before the export. */
  restore(record: Json): void;
}

/**
 * The value is JSON text, because EDN's readers would change its maps and booleans. If the first event had no index,
 * jepsen.history would number the events itself, and reject those whose indices differ.
 */
export function toHeaderEvent(header: HistoryHeader, hasTuples: boolean): Json & { f: string } {
  const value = JSON.stringify({ header, hasTuples });
  return { process: 'nemesis', type: 'info', f: 'hermes', value, time: 0, index: 0 };
}

export function readHeaderEvent({ process, f, value }: Json): ExportedHeader | undefined {
  if (process !== 'nemesis' || f !== 'hermes' || typeof value !== 'string') return undefined;
  const { header, hasTuples } = parseRecord(value) ?? {};
  if (!isObject(header)) return undefined;
  return { header, restore: (record) => restoreFields(record, hasTuples === true) };
}

function restoreFields(record: Json, hasTuples: boolean): void {
  const { process, f, value } = record;
  if (process === 'nemesis') return;
  if (hasTuples && f !== 'txn' && Array.isArray(value))
    Object.assign(record, { key: value[0], value: value[1] });
  if ('final?' in record) record['final'] = record['final?'];
  delete record['final?'];
  for (const flag of ['final', 'current', 'mismatch', 'unknownClient'])
    if (record[flag] === 'true') record[flag] = true;
}
