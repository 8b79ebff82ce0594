/** Handles tables that contain several independent runs, each with its own keys and clients. */
import type { TimedRow } from './clock-wraparound.ts';
import type { FieldColumns } from './fields.ts';
import { compareTimestamps } from './timestamps.ts';
import { type TxnStep, cellText } from './row-record.ts';

type Json = Record<string, unknown>;

/** A row with its events and its run, which is null if the row has none. */
export interface RunRow extends Partial<TimedRow> {
  readonly run: unknown;
  readonly events: readonly Json[];
}

/** The run column. `isSure` means that its name is unambiguous. */
export interface RunColumn {
  readonly name: string;
  readonly isSure: boolean;
}

/** Tracks the run of each row. */
export class RowRuns {
  #column: RunColumn | undefined;
  #first: unknown = null;
  /** Whether the last row belongs to a different run than the first. */
  isOther = false;
  /** The run column, if it contains several runs. */
  several: RunColumn | undefined;

  named(names: readonly string[], { run = -1, uncertain }: FieldColumns): void {
    const name = names[run];
    this.#column =
      name === undefined ? undefined : { name, isSure: uncertain?.has('run') !== true };
  }

  /** Observes a row's run, which is null if it has none. */
  observe(run: unknown): void {
    this.#first ??= run;
    this.isOther = run !== null && run !== this.#first;
    if (this.isOther) this.several = this.#column;
  }
}

/** Gives each run its own keys and clients. */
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
 * Returns whether a client returns to a run that it had left, or is in two at once. The runs are then independent
 * rather than rounds of one history.
 */
export function areIndependentRuns(rows: readonly RunRow[]): boolean {
  const last = new Map<unknown, TimedRow & RunRow>();
  const left = new Set<string>();
  return rows
    .filter((row): row is TimedRow & RunRow => row.begins !== undefined && row.run !== null)
    .toSorted((a, b) => compareTimestamps(a.begins, b.begins))
    .some((row) => {
      const { who, run, begins } = row;
      const before = last.get(who);
      last.set(who, row);
      if (before === undefined || before.run === run) return false;
      left.add(`${who}\n${before.run}`);
      const isOpen = before.ends !== undefined && compareTimestamps(begins, before.ends) < 0;
      return isOpen || left.has(`${who}\n${run}`);
    });
}
