/** Handles tables that contain several independent runs, each with its own keys and clients. */
import type { TimedRow } from './clock-wraparound.ts';
import type { FieldColumns } from './fields.ts';
import { compareTimestamps } from './timestamps.ts';
import { type TxnStep, cellText } from './row-record.ts';
import type { Json } from '../../formats/record-sink.ts';

/** A table row with its events and the ID of its run. The ID is null if the row has none. */
export interface RunRow extends Partial<TimedRow> {
  readonly run: unknown;
  readonly events: readonly Json[];
}

/** The column that identifies the run of each row, and whether its name, such as `run`, is unambiguous. */
export interface RunColumn {
  readonly name: string;
  readonly isUnambiguous: boolean;
}

/** Detects whether the rows of a table belong to more than one run. */
export class RowRuns {
  #column: RunColumn | undefined;
  #first: unknown = null;
  /** Whether the most recent row belongs to a different run than the first row. */
  isOther = false;
  /** The column that identifies runs, once rows from more than one run have been seen. */
  runColumn: RunColumn | undefined;

  named(names: readonly string[], { run = -1, uncertain }: FieldColumns): void {
    const name = names[run];
    this.#column =
      name === undefined ? undefined : { name, isUnambiguous: uncertain?.has('run') !== true };
  }

  /** Records the run ID of the next row, which is null if the row has none. */
  observe(run: unknown): void {
    this.#first ??= run;
    this.isOther = run !== null && run !== this.#first;
    if (this.isOther) this.runColumn = this.#column;
  }
}

/** Adds the run ID to every key, client and transaction name, so that the runs are checked independently. */
export function separateRuns(rows: readonly RunRow[]): void {
  for (const { run, events } of rows)
    for (const event of run === null ? [] : events) {
      const { key, process } = event;
      event['key'] = key === undefined ? `run ${run}` : `${cellText(key)} of run ${run}`;
      const txn = event['txn'] as TxnStep | undefined;
      if (txn !== undefined) event['txn'] = { ...txn, name: `${txn.name} of run ${run}` };
      if (process !== 'nemesis') event['process'] = `${cellText(process)} of run ${run}`;
    }
}

/**
 * Returns whether some client returns to an earlier run ID or is in two runs at once. That shows that the IDs denote
 * independent runs rather than consecutive rounds of one history.
 */
export function areIndependentRuns(rows: readonly RunRow[]): boolean {
  const lastRowByClient = new Map<unknown, TimedRow & RunRow>();
  const finishedRuns = new Set<string>();
  return rows
    .filter((row): row is TimedRow & RunRow => row.begins !== undefined && row.run !== null)
    .toSorted((a, b) => compareTimestamps(a.begins, b.begins))
    .some((row) => {
      const { client, run, begins } = row;
      const previous = lastRowByClient.get(client);
      lastRowByClient.set(client, row);
      if (previous === undefined || previous.run === run) return false;
      finishedRuns.add(`${client}\n${previous.run}`);
      const overlapsPrevious =
        previous.ends !== undefined && compareTimestamps(begins, previous.ends) < 0;
      return overlapsPrevious || finishedRuns.has(`${client}\n${run}`);
    });
}
