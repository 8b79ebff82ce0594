/** What the explorer needs from whatever checks its keys: the assertions of a test, or its serial runs. */
import type { ExperimentKind } from '../../../checkers/steps/step-events.ts';
import type { Budget } from '../budget.ts';
import type { Task } from './catalog.ts';
import type { Executor } from './executor.ts';
import type { Performed } from './performed.ts';
import type { Round } from './rounds.ts';
import type { SerialRuns } from './serial-runs.ts';

export interface Oracle {
  readonly budget: Budget;
  readonly executor: Executor;
  readonly serialRuns: SerialRuns;
  /** The rounds that have not begun. The explorer removes the first, and the oracle may add more. */
  readonly rounds: Round[];
  /** Whether no further experiment may run. */
  readonly isOver: boolean;
  /** What the oracle is doing or has found, for the progress line. */
  readonly activity: string | undefined;
  /** What it has left undecided, as clauses. */
  readonly gaps: readonly string[];
  /** Called with the rounds so far, before the next one is chosen. */
  continueRounds?(begun: readonly Round[]): void;
  /** Receives the calls after which an action can succeed only once more. */
  addLimit?(before: Round['before']): void;
  /** Returns whether it can check the result of an experiment. */
  accepts(task: Task): boolean;
  /** Waits until an experiment of this kind cannot repair or damage a key that is being checked. */
  awaitTurn(kind: ExperimentKind): Promise<void>;
  /** Runs an experiment, and begins to check its key. Resolves with undefined if the experiment was not covered. */
  perform(task: Task): Promise<Performed | undefined>;
  /** Observes the keys that are due, without waiting for the others. */
  review(): Promise<void>;
  /** Waits for the remaining keys, and confirms what they show. */
  conclude(): Promise<void>;
}
