/** Observes and records each key once its background work has had time to finish. Other keys are used in the meantime. */
import { mapConcurrently } from '../../base/map-concurrently.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Comparator } from '../../checkers/serial/comparator.ts';
import type { Trace } from '../../checkers/steps/step-events.ts';
import { redactObservation } from '../../history/redact-history.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import type { Performed } from './executor.ts';
import type { StateReader } from './state-reader.ts';

export interface SettlingOptions {
  readonly recorder: RunControls['recorder'];
  readonly reader: Pick<StateReader, 'read'>;
  readonly comparator: Comparator;
  readonly settleMs: number;
  isStopped(): boolean;
}

const READERS = 4;
const POLL_MS = 20;

export class SettlingQueue {
  /** The time for which `wait` has waited. */
  idleMs = 0;
  readonly #options: SettlingOptions;
  readonly #performed = new Map<number, Omit<Performed, 'steps'>>();
  readonly #traced = new Set<number>();
  #pending: { readonly key: number; readonly dueMs: number }[] = [];

  constructor(options: SettlingOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#pending.length === 0;
  }

  has(key: number): boolean {
    return this.#performed.has(key);
  }

  isPending(key: number | undefined): boolean {
    return this.#pending.some((each) => each.key === key);
  }

  /** `ageMs` is the time for which the key has already settled. */
  add({ execution, lines }: Performed, ageMs = 0): void {
    this.#performed.set(execution.key, { execution, lines });
    this.observeLater(execution.key, this.#options.settleMs - ageMs);
  }

  /** Keys are observed in order, so that no serial run can confirm a suspect that is still settling. */
  observeLater(key: number, delayMs = this.#options.settleMs): void {
    const dueMs = Math.max(performance.now() + delayMs, this.#pending.at(-1)?.dueMs ?? 0);
    this.#pending.push({ key, dueMs });
  }

  /** Waits until the next key is due. */
  async wait(): Promise<void> {
    const isDue = (): boolean => performance.now() >= (this.#pending[0]?.dueMs ?? 0);
    const startMs = performance.now();
    await waitUntil(isDue, { intervalMs: POLL_MS, isCancelled: this.#options.isStopped });
    this.idleMs += performance.now() - startMs;
  }

  /** Returns the keys that it has recorded. Thousands may be due, so those for which no time is left get no state. */
  async observeDue(hasTime: () => boolean): Promise<number[]> {
    const { reader, recorder, comparator, isStopped } = this.#options;
    const nowMs = performance.now();
    const keys = this.#pending.flatMap(({ key, dueMs }) => (dueMs <= nowMs ? key : []));
    this.#pending = this.#pending.slice(keys.length);
    const [first = 0, second = 0] = this.#performed.keys();
    const executions = mapConcurrently(keys, READERS, async (key) => {
      const { execution } = this.#get(key);
      if (!hasTime()) return { ...execution, prepared: {}, epochMs: Date.now() };
      return reader.read(execution, key === first ? second : first);
    });
    for await (const execution of executions) {
      if (isStopped()) break;
      recorder.observe('execution', execution, execution.key);
      // The run must reach the same conclusions as a check of its stored history.
      comparator.add(redactObservation(execution));
    }
    return keys;
  }

  /** Adds the trace of a key to the history, unless it is already there. Returns it with its secrets masked. */
  recordTrace(key: number): Trace {
    const { execution, lines } = this.#get(key);
    // The steps before the first call are those of `prepare`.
    const start = lines.findIndex(({ type }) => type === 'call');
    const trace = { name: execution.name, lines: lines.slice(start) };
    if (!this.#traced.has(key)) this.#options.recorder.observe('trace', trace, key);
    this.#traced.add(key);
    return redactObservation(trace);
  }

  #get(key: number): Omit<Performed, 'steps'> {
    return this.#performed.get(key) as Performed;
  }

  /** Returns an execution as it was performed, with the real inputs in place of masked ones. */
  getExecution(key: number): Performed['execution'] {
    return this.#get(key).execution;
  }
}
