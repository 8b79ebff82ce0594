/** Defines what the searches of `hermes shrink` in the simulator and on real clusters have in common. */
import type { History, HistoryEvent } from '../../history/event.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import type { StopSignals } from '../../runner/run/stop-signals.ts';
import type { Failure } from './shrink-parallel.ts';
import { describeSize, type ExplicitPlan, sizeOf } from '../trials/explicit-plan.ts';
import type { DrawFailure } from '../trials/failed-run.ts';
import type { Reproducer } from './shrink-result.ts';
import { plural } from '../../base/format.ts';

/** The parts of shrinking that need the simulator or the reports, which the search does not import. */
export interface ShrinkTools {
  searchSimulated(
    search: Search,
    anomalyType: string,
    evidence: readonly HistoryEvent[],
  ): Promise<Found>;
  readonly drawFailure: DrawFailure;
}

export interface ShrinkRequest extends StopSignals {
  /** The run, in any form that `locate` accepts. */
  readonly run: string | undefined;
  readonly store: string;
  readonly system: string | undefined;
  /** Confirms that faults may be injected into running pods. */
  readonly yes?: boolean | undefined;
  /** On real clusters, the number of runs before a candidate counts as passing. */
  readonly tries: number;
  /** On real clusters, the number of candidates that run at the same time. The default depends on the processor count. */
  readonly jobs?: number | undefined;
  readonly timeLimitS: number;
  /** If false, the search on a real cluster ends with the recipe. */
  readonly reducesOperations?: boolean;
  /** The signature of the anomaly to preserve, if the run has several. */
  readonly signature?: string;
  /** The setup that the run used. By default, it is restored from the plan, which lacks secrets. */
  readonly setup?: TestSetup;
  readonly tools: ShrinkTools;
  /** Prints a line of progress. */
  readonly note: (line: string) => void;
}

/** The state that the simulated and the real search share. */
export interface Search {
  readonly request: ShrinkRequest;
  readonly recorded: Failure<Plan>;
  readonly run: { readonly dir: string; readonly plan: Plan; readonly history: History };
  readonly first: ExplicitPlan;
  /** The temporary directory for the runs of the candidates. */
  readonly store: string;
  readonly attempts: BestEffort;
}

export interface Found {
  readonly anomaly: string;
  readonly reproducer: Reproducer;
  /** The smallest plan, or undefined if the failure did not reproduce. */
  readonly best: ExplicitPlan | undefined;
  /** Whether the time limit ended the search. */
  readonly timedOut: boolean;
  readonly diagnosis?: DiagnosisResult;
}

/** Prefers a client-visible anomaly to a violated invariant. */
export function mainAnomaly(anomalies: readonly { readonly type: string }[]): string | undefined {
  const types = anomalies.map(({ type }) => type);
  return types.find((type) => type !== 'invariant') ?? types[0];
}

export function reportProgress(
  { note }: ShrinkRequest,
  reproducer: { readonly tries: number },
): (best: ExplicitPlan, smaller: boolean) => void {
  let last = '';
  return (best, smaller) => {
    const text = describeSize(sizeOf(best));
    const improved = smaller && text !== last;
    last = text;
    // Simulated runs are fast, so only improvements are printed.
    if (improved || best.sim === undefined)
      note(
        `  after ${plural(reproducer.tries, 'try', 'tries')}: ${improved ? '' : 'still '}${text}`,
      );
  };
}
