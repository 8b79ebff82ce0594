/** The options, callbacks and result of one run. */
import type { Anomaly, Verdict } from '../checkers/verdict.ts';
import type { RunDirectory } from '../history/store.ts';
import type { History } from '../history/event.ts';
import type { CheckLimits, checkFile } from '../checkers/analyze/check-in-worker.ts';
import type { RunnerOptions } from './run/runner.ts';
import type { RecordingObserver, RunToRecord } from './run/record-run.ts';
import type { LogExcerpt } from './run/logs/log-excerpt.ts';
import type { Plan } from './plan/plan.ts';
import type { Results } from './run/results/results.ts';
import type { TestSetup } from './setup/test-setup.ts';
import type { StopSignals } from './run/stop-signals.ts';

export interface FuzzRunOptions extends StopSignals, Pick<RunnerOptions, 'earlierSteps'> {
  readonly store: string;
  /** The directory to record into. By default, a new one is created in the store. */
  readonly directory?: RunDirectory | undefined;
  /** When to leave the cluster running. `on-failure` means whenever the run is not valid. */
  readonly keep: 'never' | 'on-failure' | 'always';
  readonly allowMissingFaults: boolean;
  /** Whether the run is part of a batch or a hunt, whose runs need enough updates and effective faults only together. */
  readonly several?: boolean | undefined;
  readonly check: CheckLimits;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  /** The signatures of `--known`. A run that has only these failures does not end or fail its batch. */
  readonly knownSignatures?: readonly string[] | undefined;
  /** Stops the workload and the faults as soon as the history is invalid. */
  readonly stopOnViolation?: boolean | undefined;
  /** The plan to run. By default, one is built from the setup's request and the seed. */
  readonly plan?: Plan | undefined;
  /**
   * Records the actions of clients, faults and replicas in `trace.jsonl`. With `true`, a system that cannot be traced
   * is rejected.
   */
  readonly trace?: boolean | 'if possible' | undefined;
  /** Set if the run shares its cluster. It then calls `release` instead of stopping the system. */
  readonly shared?: Pick<RunnerOptions, 'createNemesis'> & {
    readonly checkFile: typeof checkFile;
    release(): Promise<void>;
  };
  /** Decides whether an invalid run is worth confirming by a replay. By default, it is unless `plan` is given. */
  readonly needsReplay?: (anomalies: readonly Anomaly[]) => boolean;
  /** Renders `throughput.svg`. */
  readonly draw?: ((run: ChartInput) => string) | undefined;
  /** Renders `report.html`. */
  readonly page?: ((run: PagedRun) => string) | undefined;
}

/** The input for a run's chart. */
export interface ChartInput {
  readonly plan: Plan;
  readonly history: History;
  /** The lines of `events.jsonl`, except for the status samples. */
  readonly samples: readonly Readonly<Record<string, unknown>>[];
  readonly anomalies?: readonly Anomaly[] | undefined;
}

/** The input for a run's report. */
export interface PagedRun extends ChartInput {
  readonly results: Results;
  readonly logs?: LogExcerpt | undefined;
}

/** Callbacks that report the progress of a run. */
export interface FuzzObserver extends RecordingObserver {
  onPlan?(plan: Plan, directory: RunDirectory, warnings: readonly string[]): void;
  onChecking?(): void;
  /** Called if the verdict is known before the cluster has been removed. */
  onVerdict?(verdict: Verdict): void;
}

export interface FuzzResult {
  readonly plan: Plan;
  readonly results: Results;
  readonly verdict: Verdict;
  readonly history: History;
  readonly directory: RunDirectory;
  /** The failover time that the settings of the started cluster showed. */
  readonly detectedFailoverMs?: number | undefined;
}

/** A run that has its plan and its directory. */
export interface StartedRun extends RunToRecord, Pick<FuzzResult, 'detectedFailoverMs'> {
  /** The name of its cluster. */
  readonly name: string;
  readonly setup: TestSetup;
  readonly options: FuzzRunOptions;
  readonly observer: FuzzObserver;
}
