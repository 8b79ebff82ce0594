/** Retrieves selected events, such as the evidence for an anomaly, as objects in a second pass over a history file. */
import type { HistoryParser } from '../history-parser.ts';
import type { HistoryEvent } from '../event.ts';
import { ProcessMap } from '../process-map.ts';
import { INVOKE, type ScannedEvent } from './scanned.ts';

export class EventPicker {
  readonly #wanted: ReadonlySet<number>;
  readonly #records: { record: Record<string, unknown>; line: number }[] = [];
  /** The index of each process's open operation. */
  readonly #open = new ProcessMap<number>();
  /**
   * These counters track how many selected invocations have not been seen yet, and how many selected operations have
   * not completed yet.
   */
  #unseenInvocations: number;
  #missingCompletions: number;

  /** Creates a picker for the invocations whose event indices are in `wanted`, and for their completions. */
  constructor(wanted: ReadonlySet<number>) {
    this.#wanted = wanted;
    this.#unseenInvocations = this.#missingCompletions = wanted.size;
  }

  /** Whether the picker has seen all selected invocations. */
  get complete(): boolean {
    return this.#unseenInvocations === 0;
  }

  /** Whether the picker has collected all selected operations, including their completions. */
  get done(): boolean {
    return this.#missingCompletions === 0;
  }

  /**
   * Returns whether the event belongs to a selected operation. This method must be called exactly once per event, in
   * order.
   */
  wants({ process, type }: ScannedEvent, event: number): boolean {
    if (type === INVOKE) {
      if (!this.#wanted.has(event)) return false;
      this.#open.set(process, event);
      this.#unseenInvocations--;
      return true;
    }
    if (this.#open.get(process) === undefined) return false;
    this.#open.delete(process);
    this.#missingCompletions--;
    return true;
  }

  take(record: Record<string, unknown>, event: number, time: number, line: number): void {
    this.#records.push({ record: { ...record, index: event, time }, line });
  }

  events(parser: HistoryParser): readonly HistoryEvent[] {
    for (const { record, line } of this.#records) parser.record(record, '', line);
    return parser.finish('').history.events;
  }
}
