/** Observes and records each key once its background work has had time to finish. Other keys are used in the meantime. */
import { mapConcurrently } from '../../../base/map-concurrently.ts';
import type { Comparator } from '../../../checkers/serial/comparator.ts';
import type { Execution } from '../../../checkers/serial/serial-events.ts';
import type { ExperimentKind, Trace, TraceLine } from '../../../checkers/steps/step-events.ts';
import { redactObservation } from '../../../history/redact-history.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import { type Clock, poll } from '../clock.ts';
import type { StateReader, Unobserved } from './state-reader.ts';

export interface SettlingKey {
  readonly execution: Unobserved;
  readonly lines: readonly TraceLine[];
  /** The kinds of experiments that could repair or damage it while it settles. */
  readonly excludes: readonly ExperimentKind[];
}

export interface SettlingOptions {
  readonly clock: Clock;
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
  readonly #keys = new Map<number, SettlingKey>();
  readonly #traced = new Set<number>();
  #pending: { readonly key: number; readonly dueMs: number }[] = [];

  constructor(options: SettlingOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#pending.length === 0;
  }

  has(key: number): boolean {
    return this.#keys.has(key);
  }

  isPending(key: number | undefined): boolean {
    return this.#pending.some((each) => each.key === key);
  }

  excludes(kind: ExperimentKind): boolean {
    return this.#pending.some(({ key }) => this.#get(key).excludes.includes(kind));
  }

  /** `ageMs` is the time for which the key has already settled. */
  add(added: SettlingKey, ageMs = 0): void {
    this.#keys.set(added.execution.key, added);
    this.observeLater(added.execution.key, this.#options.settleMs - ageMs);
  }

  /** Keys are observed in order, so that no serial run can confirm a suspect that is still settling. */
  observeLater(key: number, delayMs = this.#options.settleMs): void {
    const dueMs = Math.max(this.#options.clock.nowMs() + delayMs, this.#pending.at(-1)?.dueMs ?? 0);
    this.#pending.push({ key, dueMs });
  }

  /** Waits until the next key is due. */
  async wait(): Promise<void> {
    const { clock, isStopped } = this.#options;
    const isDue = (): boolean => clock.nowMs() >= (this.#pending[0]?.dueMs ?? 0);
    const startMs = clock.nowMs();
    await poll(clock, isDue, { intervalMs: POLL_MS, timeoutMs: Infinity, isCancelled: isStopped });
    this.idleMs += clock.nowMs() - startMs;
  }

  /** Returns the keys that it has recorded. Thousands may be due, so those for which no time is left get no state. */
  async observeDue(hasTime: () => boolean): Promise<number[]> {
    const { recorder, comparator, isStopped } = this.#options;
    const nowMs = this.#options.clock.nowMs();
    const keys = this.#pending.flatMap(({ key, dueMs }) => (dueMs <= nowMs ? key : []));
    this.#pending = this.#pending.slice(keys.length);
    const executions = mapConcurrently(keys, READERS, async (key) => {
      const { execution } = this.#get(key);
      if (!hasTime()) return { ...execution, prepared: {}, epochMs: Date.now() };
      return this.read(execution);
    });
    for await (const execution of executions) {
      if (isStopped()) break;
      recorder.observe('execution', execution, execution.key);
      // The run must reach the same conclusions as a check of its stored history.
      comparator.add(redactObservation(execution));
    }
    return keys;
  }

  /** Observes a key now, without recording it. */
  read(execution: Unobserved): Promise<Execution> {
    const [first = 0, second = 0] = this.#keys.keys();
    return this.#options.reader.read(execution, execution.key === first ? second : first);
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

  #get(key: number): SettlingKey {
    return this.#keys.get(key) as SettlingKey;
  }

  /** Returns an execution as it was performed, with the real inputs in place of masked ones. */
  getExecution(key: number): Unobserved {
    return this.#get(key).execution;
  }
}
