/** Performs the serial runs that the schedules are compared with, and learns the footprints of the calls from them. */
import { getOrCreate } from '../../base/get-or-create.ts';
import { type CompletedCall, nameSequence } from '../../checkers/serial/serial-events.ts';
import { MIN_SERIAL_RUNS } from '../../checkers/serial/serial-model.ts';
import type { PlannedCall } from '../../checkers/steps/step-events.ts';
import type { Executor, Performed } from './executor.ts';
import { findBookkeeping, type Footprint, getFootprint, withoutBookkeeping } from './footprint.ts';
import type { FindFootprint } from './list-tasks.ts';
import type { SettlingQueue } from './settling-queue.ts';

type Calls = readonly PlannedCall[];

const SPARE_ATTEMPTS = 3;

export class SerialRuns {
  readonly #executor: Executor;
  readonly #queue: SettlingQueue;
  readonly #isStopped: () => boolean;
  readonly #runs = new Map<string, Performed[]>();
  #bookkeeping: readonly string[] | undefined;

  constructor(executor: Executor, queue: SettlingQueue, isStopped: () => boolean) {
    this.#executor = executor;
    this.#queue = queue;
    this.#isStopped = isStopped;
  }

  /** Runs each call alone after `before`, and returns the function that finds its footprint. */
  async learn(before: Calls, calls: Calls, afterRun: () => Promise<void>): Promise<FindFootprint> {
    const sequences = calls.map((call) => [...before, call]);
    const endsMs = new Map<Performed, number>();
    // Runs that are further apart share fewer values by chance.
    for (let total = 1; total <= MIN_SERIAL_RUNS; total++)
      for (const sequence of [before, ...sequences])
        for (const run of await this.#perform(sequence, total)) {
          endsMs.set(run, performance.now());
          await afterRun();
        }
    // A late step that the footprints have missed gets no schedule, so it must remain an unmet obligation.
    this.#executor.claimCrashes(sequences.flatMap((each) => this.#listCommonSteps(each)));
    const byAction = new Map(
      calls.map((call) => [call.action, this.#getFootprint([...before, call])]),
    );
    this.#bookkeeping ??= findBookkeeping([...byAction.values()]);
    for (const [run, endMs] of endsMs) this.#enqueue(run, performance.now() - endMs);
    const footprints = new Map(
      sequences.map((each) => [nameSequence(each), this.#getFootprint(each)]),
    );
    return (call) => footprints.get(nameSequence([...before, call])) as Footprint;
  }

  /** Runs the calls until there are enough runs to compare with. */
  async ensure(calls: Calls): Promise<void> {
    for (const run of await this.#perform(calls, MIN_SERIAL_RUNS)) this.#enqueue(run);
  }

  /** Returns the key of the last run. */
  async repeat(calls: Calls, times: number): Promise<number | undefined> {
    const runs = await this.#perform(calls, this.#list(calls).length + times);
    for (const run of runs) this.#enqueue(run);
    return runs.at(-1)?.execution.key;
  }

  /** Observes an old run again, which shows the values that depend on the age of a key. A later fault may have damaged it. */
  revisit(calls: Calls): void {
    const run = this.#list(calls).find(
      ({ execution }) =>
        execution.key > this.#executor.lastFaultKey && this.#queue.has(execution.key),
    );
    if (run !== undefined && !this.#queue.isPending(run.execution.key))
      this.#queue.observeLater(run.execution.key);
  }

  getLastOutcome(calls: Calls): CompletedCall['outcome'] | undefined {
    return this.#list(calls)[0]?.execution.calls.at(-1)?.outcome;
  }

  /** Returns the runs that were needed to reach the total. */
  async #perform(calls: Calls, total: number): Promise<Performed[]> {
    const runs = this.#list(calls);
    const { length } = runs;
    for (
      let failures = 0;
      runs.length < total && failures <= SPARE_ATTEMPTS && !this.#isStopped();
    ) {
      const run = await this.#executor.runSerially(calls, runs.length % 2 === 1);
      if (run === undefined) failures += 1;
      else runs.push(run);
    }
    return runs.slice(length);
  }

  #enqueue(run: Performed, ageMs = 0): void {
    const { transactions } = this.#getFootprint(run.execution.calls);
    // Until the bookkeeping is known, the renewal of a session would count as a write of the action.
    const writes = run.steps.length > 0 &&
      this.#bookkeeping !== undefined && {
        hasWritten: transactions.some(({ commit }) => commit),
      };
    this.#queue.add({ ...run, execution: { ...run.execution, ...writes } }, ageMs);
  }

  #getFootprint(calls: Calls): Footprint {
    return withoutBookkeeping(getFootprint(this.#listCommonSteps(calls)), this.#bookkeeping ?? []);
  }

  /** A step that only one of two runs took may have filled a cache, or belong to the background work of another key. */
  #listCommonSteps(calls: Calls): Performed['steps'] {
    const [older, newer] = this.#list(calls).slice(-2);
    const points = new Set(older?.steps.map(({ point }) => point));
    return newer?.steps.filter(({ point }) => points.has(point)) ?? [];
  }

  #list(calls: Calls): Performed[] {
    return getOrCreate(this.#runs, nameSequence(calls), () => []);
  }
}
