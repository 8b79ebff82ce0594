/**
 * Represents histories that record only completions. Without invocation times, no operation is known to precede an
 * operation of another client, so all operations are made concurrent. A process can have only one open operation, so
 * each operation gets its own process, and `untimedClient` preserves the order of each client's operations.
 */
import { given } from '../../../base/given.ts';
import type { LocatedRecord } from '../../record-importer.ts';
import type { Json } from '../../formats/record-sink.ts';

/**
 * Yields an invocation for every completion, followed by all completions. The completions of each client must be in
 * execution order. `argumentOf` returns the value of the invocation that belongs to a completion.
 */
export function* asConcurrentEvents(
  completions: readonly LocatedRecord[],
  argumentOf: (completion: Json) => unknown,
): Iterable<LocatedRecord> {
  const hasClients = completions.some(({ record }) => clientOf(record) !== undefined);
  const processOf = (record: Json, i: number): number | string =>
    hasClients ? `${clientOf(record) ?? 'unnamed'}/${i + 1}` : i;
  for (const [i, { record, text, line }] of completions.entries()) {
    const { f, key, txn } = record;
    const process = processOf(record, i);
    const client = clientOf(record);
    const invocation: Json = { process, type: 'invoke', f, ...given({ key, txn }) };
    invocation['untimedClient'] = client ?? process;
    if (client === undefined) invocation['unknownClient'] = true;
    invocation['value'] = argumentOf(record);
    yield { record: invocation, text, line };
  }
  for (const [i, { record, text, line }] of completions.entries()) {
    const { index: _, ...completion } = record;
    yield { record: { ...completion, process: processOf(record, i) }, text, line };
  }
}

function clientOf({ process }: Json): number | string | undefined {
  return typeof process === 'number' || typeof process === 'string' ? process : undefined;
}

/** Returns the note that says which orders are known in a history that records only completions. */
export function knownOrderNote(completions: readonly LocatedRecord[]): string {
  return completions.some(({ record }) => clientOf(record) !== undefined)
    ? "each client's transactions are taken to be sequential, and the real-time order between clients is unknown"
    : 'the real-time order and the process order are unknown';
}

/** The note for transactions that have no client, but have a field that may hold it. */
export const CLIENT_FIELD_HINT =
  'if a field identifies the client, specify it with --map process=FIELD so that session order is checked';
