/** Runs calls one after another without a fault, and learns their footprints from those runs. */
import { nameSequence } from '../../../checkers/serial/serial-events.ts';
import { MIN_SERIAL_RUNS } from '../../../checkers/serial/serial-model.ts';
import type { PlannedCall } from '../../../checkers/steps/step-events.ts';
import type { Clock } from '../clock.ts';
import type { AttributedStep } from './call.ts';
import { findBookkeeping, type Footprint, getFootprint, withoutBookkeeping } from './footprint.ts';
import type { Performed } from './performed.ts';

type Calls = readonly PlannedCall[];

export interface SerialRunsOptions {
  readonly clock: Clock;
  /** Resolves with undefined if the run says nothing about the application. */
  perform(calls: Calls, isSwapped: boolean): Promise<Performed | undefined>;
  /** Receives each run once its footprint is known, with the time since its end. */
  onRun?(run: Performed, ageMs: number): void;
  isStopped(): boolean;
}

const SPARE_ATTEMPTS = 3;
/** The first run may fill a cache or meet earlier work, so a call is repeated until two runs take the same steps. */
const MAX_LEARNING_RUNS = 4;

export class SerialRuns {
  readonly #options: SerialRunsOptions;
  readonly #runs = new Map<string, Performed[]>();
  #bookkeeping: readonly string[] | undefined;

  constructor(options: SerialRunsOptions) {
    this.#options = options;
  }

  /** Runs `before` alone, and each call after it. */
  async learn(before: Calls, calls: Calls, afterRun: () => Promise<void>): Promise<void> {
    const { clock, onRun } = this.#options;
    const sequences = [before, ...calls.map((call) => [...before, call])];
    const endsMs = new Map<Performed, number>();
    // Runs that are further apart share fewer values by chance.
    for (let total = 1; total <= MAX_LEARNING_RUNS; total++)
      for (const sequence of sequences) {
        if (total > MIN_SERIAL_RUNS && !this.#hasDifferentSteps(sequence)) continue;
        for (const run of await this.#perform(sequence, total)) {
          endsMs.set(run, clock.nowMs());
          await afterRun();
        }
      }
    const byAction = new Map(calls.map((call) => [call.action, this.find([...before, call])]));
    this.#bookkeeping ??= findBookkeeping([...byAction.values()]);
    for (const [run, endMs] of endsMs) onRun?.(run, clock.nowMs() - endMs);
  }

  /** Runs the calls until they have this many runs. Returns the key of the last new one. */
  async ensure(calls: Calls, total = MIN_SERIAL_RUNS): Promise<number | undefined> {
    const runs = await this.#perform(calls, total);
    for (const run of runs) this.#options.onRun?.(run, 0);
    return runs.at(-1)?.key;
  }

  list(calls: Calls): Performed[] {
    return this.#runs.getOrInsertComputed(nameSequence(calls), () => []);
  }

  /** Returns the footprint of the last call. */
  find(calls: Calls): Footprint {
    return withoutBookkeeping(getFootprint(this.listCommonSteps(calls)), this.#bookkeeping ?? []);
  }

  /** Returns undefined until the bookkeeping is known, because the renewal of a session would count as a write of the action. */
  hasWritten({ calls, steps }: Performed): boolean | undefined {
    if (steps.length === 0 || this.#bookkeeping === undefined) return undefined;
    return this.find(calls).transactions.some(({ commit }) => commit);
  }

  /** A step that only one of two runs took may have filled a cache, or belong to the background work of another key. */
  listCommonSteps(calls: Calls): AttributedStep[] {
    const [older, newer] = this.list(calls).slice(-2);
    const points = new Set(older?.steps.map(({ point }) => point));
    return newer?.steps.filter(({ point }) => points.has(point)) ?? [];
  }

  #hasDifferentSteps(calls: Calls): boolean {
    const common = this.listCommonSteps(calls).length;
    const runs = this.list(calls).slice(-2);
    return runs.length === 2 && runs.some(({ steps }) => steps.length !== common);
  }

  /** Returns the runs that were needed to reach the total. */
  async #perform(calls: Calls, total: number): Promise<Performed[]> {
    const { perform, isStopped } = this.#options;
    const runs = this.list(calls);
    const { length } = runs;
    for (let failures = 0; runs.length < total && failures <= SPARE_ATTEMPTS && !isStopped();) {
      const run = await perform(calls, runs.length % 2 === 1);
      if (run === undefined) failures += 1;
      else runs.push(run);
    }
    return runs.slice(length);
  }
}
