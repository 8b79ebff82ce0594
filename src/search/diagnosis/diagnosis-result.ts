/** The result of a diagnosis as plain data. It is part of `hunt.json` and of the output of `hermes shrink --json`. */
import type { PlanSize } from '../trials/explicit-plan.ts';
import type { Counts } from '../trials/run-batch.ts';

export interface DiagnosisResult {
  /** The number of failures. A run with several symptoms counts once for each. */
  readonly failures: number;
  /** The number of trials that finished. */
  readonly trials: number;
  readonly recipes: readonly RecipeReport[];
  readonly unexplained: readonly Unexplained[];
}

export interface RecipeReport extends Counts {
  /** The faults in one line, such as `kill:one, then power:one on the same node`. */
  readonly title: string;
  /** The signature that its trials must show, or `consistency` for any anomaly that a lost or stale value may cause. */
  readonly symptom: string;
  /** The signatures that its trials showed. */
  readonly shows: readonly string[];
  /** Each fault with its duration and its trigger. */
  readonly faults: readonly string[];
  readonly workload: string;
  /** The mode, and the arguments or options of the servers. */
  readonly settings: readonly string[];
  /** The median length of the failed trials, without starting and stopping the cluster. */
  readonly medianMs: number;
  /** Whether the counts come from a fixed number of new trials. Otherwise they are those of all its trials so far. */
  readonly confirmed: boolean;
  readonly controls: readonly Control[];
  /** The number of failures that it matches, and their signatures. */
  readonly matches: number;
  readonly signatures: readonly string[];
  /** The directory with `recipe.json` and one failed trial, which has this size. */
  readonly dir: string;
  readonly size: PlanSize;
  /** The `hermes replay` command. */
  readonly again: string;
}

/** The trials of a recipe without one of its factors. */
export interface Control extends Counts {
  readonly without: string;
  /** Whether the recipe was confirmed, and failed significantly more often than this control. */
  readonly needed: boolean;
}

/** The failures with one signature that no recipe matches. */
export interface Unexplained {
  readonly signature: string;
  readonly count: number;
  /** The faults before the first violation, in the run that had the fewest kinds. */
  readonly faults: readonly string[];
  /** Whether the search has given up, as opposed to running out of time. */
  readonly exhausted: boolean;
  /** The directory of one of the runs, if any was kept. */
  readonly dir?: string;
}
