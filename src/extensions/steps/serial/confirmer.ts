/** Tests each suspected difference with replays and fresh serial runs, and announces it as soon as it is confirmed. */
import {
  type Comparator,
  MIN_RECURRENCES,
  type Result,
  type Suspect,
} from '../../../checkers/serial/comparator.ts';
import type { Difference } from '../../../checkers/serial/comparison.ts';
import { listDifferences } from '../../../checkers/serial/list-differences.ts';
import { listOrders } from '../../../checkers/serial/match-orders.ts';
import {
  getSubject,
  isInterruption,
  nameSubject,
  NO_POINT,
  type ScheduledExecution,
} from '../../../checkers/serial/serial-events.ts';
import { TOO_FEW_RUNS } from '../../../checkers/serial/serial-model.ts';
import type { PlannedCall, ExperimentKind } from '../../../checkers/steps/step-events.ts';
import type { SettlingQueue } from './settling-queue.ts';

export type Replayed = Pick<ScheduledExecution, 'key' | 'calls' | 'schedule' | 'statement'>;

export interface ConfirmerOptions {
  readonly comparator: Comparator;
  readonly queue: SettlingQueue;
  /** The second settling time of an interrupted call. */
  readonly repairMs: number;
  isStopped(): boolean;
  /** Runs the experiment of an execution again, and queues its key. */
  replay(execution: Replayed): Promise<void>;
  /** Performs further serial runs, and returns the key of the last one. */
  runControls(calls: readonly PlannedCall[], times: number): Promise<number | undefined>;
  onDifference(difference: Difference): void;
  /** Receives the subject of an announced difference that no longer holds. */
  onRetraction(subject: string): void;
}

/** The progress with one difference. */
interface Confirmation {
  /** The key that each batch so far has replayed. */
  readonly replayed: number[];
  /** The latest batch is complete once this key has been observed. */
  lastKey?: number | undefined;
  /** The subject, once the difference has been announced. */
  announced?: string | undefined;
}

interface Batch {
  readonly confirmation: Confirmation;
  readonly group: readonly Suspect[];
  readonly execution: Replayed;
  readonly size: number;
}

/** The number of replays in each batch. Calls that are only started together get 100 attempts in all. */
const HELD_BATCHES = [MIN_RECURRENCES, MIN_RECURRENCES, MIN_RECURRENCES];
const SIMULTANEOUS_BATCHES = [10, 30, 60];

export class Confirmer {
  readonly #options: ConfirmerOptions;
  readonly #confirmations = new Map<string, Confirmation>();
  readonly #tracedSubjects = new Set<string>();
  #groups = new Map<string, Suspect[]>();
  /** The keys that have been observed before the serial runs that they need. */
  #premature: number[] = [];

  constructor(options: ConfirmerOptions) {
    this.#options = options;
  }

  get confirmed(): number {
    return [...this.#groups.values()].filter(isConfirmed).length;
  }

  /** Compares the undecided suspects again, together with the keys that have just been observed. The default is all keys. */
  review(observed?: readonly number[]): void {
    const { comparator, queue, onDifference } = this.#options;
    const { decided = [], undecided = [] } = Object.groupBy(this.#groups, ([name, group]) =>
      observed && isConfirmed(group) && this.#getConfirmation(name).announced
        ? 'decided'
        : 'undecided',
    );
    const suspects = undecided.flatMap(([, group]) => group.map(({ execution }) => execution.key));
    const results = comparator.listResults(
      observed && new Set([...suspects, ...this.#premature, ...observed]),
    );
    this.#premature = results.flatMap(({ execution, match }) =>
      'why' in match && match.why === TOO_FEW_RUNS ? execution.key : [],
    );
    for (const result of results) this.#recordTrace(result);
    this.#groups = new Map([...comparator.groupSuspects(results), ...decided]);
    this.#retractRefuted();
    for (const [name, group] of this.#groups) {
      const confirmation = this.#getConfirmation(name);
      if (confirmation.announced || queue.isPending(confirmation.lastKey)) continue;
      for (const difference of listDifferences([group], (key) => queue.recordTrace(key))) {
        confirmation.announced = difference.subject;
        onDifference(difference);
      }
    }
  }

  /** Whether a suspect needs further replays. */
  get hasBatches(): boolean {
    return this.#planBatches().length > 0;
  }

  /**
   * Performs the next batch of each difference that needs one. The replay of a fault must wait for all other keys, and a
   * kill also for the other faults, whose suspects it could repair.
   */
  async advance(): Promise<void> {
    const { queue, replay, isStopped } = this.#options;
    const planned = this.#planBatches();
    const select = (...kinds: ExperimentKind[]): Batch[] =>
      planned.filter(({ execution }) => kinds.includes(execution.schedule.kind));
    const faults = queue.isEmpty ? [select('reset', 'stall'), select('kill')] : [];
    const batches = [select('race'), ...faults].find(({ length }) => length > 0) ?? [];
    for (const { confirmation, execution, size } of batches) {
      confirmation.replayed.push(execution.key);
      for (let i = 0; i < size && !isStopped(); i++) await replay(execution);
    }
    // The serial runs come last, so that no fault can damage their background work.
    for (const batch of batches) await this.#runControls(batch);
  }

  #retractRefuted(): void {
    for (const [name, confirmation] of this.#confirmations) {
      if (confirmation.announced === undefined || isConfirmed(this.#groups.get(name) ?? []))
        continue;
      this.#options.onRetraction(confirmation.announced);
      confirmation.announced = undefined;
    }
  }

  /** Each order gets as many runs as the experiment, so that a rare random result is more likely to occur in a serial run. */
  async #runControls({ confirmation, group, execution, size }: Batch): Promise<void> {
    const { runControls, queue, repairMs } = this.#options;
    const delayMs = isInterruption(execution.schedule) ? repairMs : undefined;
    // The application may only have been slow, so the suspects get a second settling time.
    for (const suspect of group) queue.observeLater(suspect.execution.key, delayMs);
    for (const { calls } of listOrders(execution))
      confirmation.lastKey = await runControls(calls, size);
  }

  #planBatches(): Batch[] {
    return [...this.#groups].flatMap(([name, group]) => this.#planBatch(name, group) ?? []);
  }

  #planBatch(name: string, group: readonly Suspect[]): Batch | undefined {
    const { queue } = this.#options;
    const confirmation = this.#getConfirmation(name);
    const { replayed, lastKey } = confirmation;
    if (isConfirmed(group) || queue.isPending(lastKey)) return undefined;
    const suspect =
      group.find(({ replays }) => replays.failures > 0) ??
      group.find(({ execution }) => !replayed.includes(execution.key)) ??
      (group[0] as Suspect);
    const execution = queue.getExecution(suspect.execution.key) as Replayed;
    const sizes = execution.schedule.point === NO_POINT ? SIMULTANEOUS_BATCHES : HELD_BATCHES;
    const size = sizes[replayed.length];
    return size === undefined ? undefined : { confirmation, group, execution, size };
  }

  /** A trace may have a hundred statements, so a subject gets only one besides those of its suspects. */
  #recordTrace({ execution: { key, schedule }, match }: Result): void {
    const subject = nameSubject(getSubject(schedule));
    if ('paths' in match || !this.#tracedSubjects.has(subject))
      this.#options.queue.recordTrace(key);
    this.#tracedSubjects.add(subject);
  }

  #getConfirmation(name: string): Confirmation {
    return this.#confirmations.getOrInsertComputed(name, () => ({ replayed: [] }));
  }
}

function isConfirmed(group: readonly Suspect[]): boolean {
  return group.some((suspect) => suspect.isConfirmed);
}
