/** Collects a few selected events as objects during a second pass over a history that was read into columns. */
import { HistoryParser } from '../history-parser.ts';
import type { HistoryEvent } from '../event.ts';
import { OpenOperations } from './open-operations.ts';
import { INVOKE, type ScannedEvent } from './scanned.ts';

export class EventPicker {
  readonly #wanted: ReadonlySet<number>;
  readonly #parser: HistoryParser;
  readonly #open = new OpenOperations();
  /** The number of wanted invocations not yet seen, and of wanted operations not yet complete. */
  #unseen: number;
  #missing: number;

  /**
   * `wanted` holds the event indices of invocations, whose completions are also collected. `name` is used in error
   * messages.
   */
  constructor(wanted: ReadonlySet<number>, name: string) {
    this.#wanted = wanted;
    this.#unseen = this.#missing = wanted.size;
    this.#parser = new HistoryParser({ name, external: true });
  }

  /** Whether all wanted invocations have been seen. */
  get complete(): boolean {
    return this.#unseen === 0;
  }

  /** Whether all wanted operations have been collected, including their completions. */
  get done(): boolean {
    return this.#missing === 0;
  }

  /** Returns whether the event is wanted. It must be called exactly once per event, in order. */
  wants({ process, type }: ScannedEvent, event: number): boolean {
    if (type === INVOKE) {
      if (!this.#wanted.has(event)) return false;
      this.#open.open(process, event);
      this.#unseen--;
      return true;
    }
    if (this.#open.of(process) < 0) return false;
    this.#open.close(process);
    this.#missing--;
    return true;
  }

  take(record: Record<string, unknown>, event: number, time: number, line: number): void {
    this.#parser.record({ ...record, index: event, time }, '', line);
  }

  events(): readonly HistoryEvent[] {
    return this.#parser.finish('').history.events;
  }
}
