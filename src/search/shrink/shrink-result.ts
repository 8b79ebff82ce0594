/** The interface through which the shrinker presents the smallest plan, whether simulated or real. */
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { History } from '../../history/event.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import type { ExplicitPlan, PlanSize } from './shrink-plan.ts';

export interface ShrinkResult {
  readonly run: string;
  /** The anomaly that the smallest plan still shows. */
  readonly anomaly: string;
  readonly before: PlanSize;
  readonly after: PlanSize;
  /** The number of runs that shrinking took. */
  readonly tries: number;
  readonly reproduction: { readonly failures: number; readonly tries: number };
  /** For a simulated run, the number of steps (requests, deliveries, timers) before and after step-level shrinking. */
  readonly steps: { readonly before: number; readonly after: number } | null;
  readonly why: string;
  readonly files: Readonly<Record<string, string>>;
  readonly diagram: string;
  /** For a simulated run, a playground link that replays the steps. */
  readonly page?: string;
  /** On a real cluster, the recipes that repeat the failure. */
  readonly diagnosis?: DiagnosisResult;
  /** Secondary problems, such as files that could not be written. */
  readonly notes: readonly string[];
}

export type Presentation = Pick<
  ShrinkResult,
  'reproduction' | 'steps' | 'why' | 'files' | 'diagram' | 'page'
>;

/** Writes the diagram of a real run's first anomaly and the run's report into its directory. */
export type DrawFailure = (
  run: RunDirectory,
  history: History,
  anomalies: readonly Anomaly[],
  attempts: BestEffort,
) => Promise<Pick<Presentation, 'why' | 'diagram' | 'files'>>;

export interface Trial {
  /** The number of runs so far. */
  readonly tries: number;
  /** Writes the files that present the smallest plan. One failed write does not prevent the others. */
  present(plan: ExplicitPlan, into: RunDirectory, attempts: BestEffort): Promise<Presentation>;
}

export function hasAnomaly(verdict: Verdict, type: string): boolean {
  return verdict.valid === false && verdict.anomalies.some((anomaly) => anomaly.type === type);
}
