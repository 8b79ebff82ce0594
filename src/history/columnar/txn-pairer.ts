/** Pairs the invocations and completions of transactions and passes them to the column builder. */
import type { MicroReader } from './micro-reader.ts';
import { ProcessMap } from '../process-map.ts';
import { INFO as INFO_EVENT, OK as OK_EVENT } from './operations.ts';
import { INVOKE, type ScannedEvent } from './scanned.ts';
import type { TxnBuilder } from './txn-builder.ts';
import { FAIL, INFO, OK, type Txns } from './txns.ts';

export class TxnPairer {
  readonly columns: TxnBuilder;
  /** The reader that holds the micro-operations of the current event. */
  readonly reader: MicroReader;
  /** The index of each process's open operation. */
  readonly #open = new ProcessMap<number>();

  constructor(columns: TxnBuilder, reader: MicroReader) {
    this.columns = columns;
    this.reader = reader;
  }

  /**
   * Adds the transaction event that was just read. Returns false if the event cannot be paired or contradicts its
   * invocation.
   */
  add({ process, type, micros }: ScannedEvent, event: number): boolean {
    const t = this.#open.get(process) ?? -1;
    const reportedMicros = micros < 0 ? undefined : this.reader.micros;
    if ((type === INVOKE) !== t < 0) return false;
    if (type === INVOKE) {
      this.#open.set(process, this.columns.invoke(process, event, reportedMicros));
      return true;
    }
    this.#open.delete(process);
    const outcome = type === OK_EVENT ? OK : type === INFO_EVENT ? INFO : FAIL;
    return this.columns.complete(t, outcome, event, reportedMicros);
  }

  /** Marks the transactions that never completed as indeterminate, and returns the columns. */
  finish(): Txns {
    for (const [, t] of this.#open.entries().toSorted(([, a], [, b]) => a - b))
      this.columns.complete(t, INFO, -1);
    return this.columns.finish();
  }
}
