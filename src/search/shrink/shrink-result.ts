/** The result of `hermes shrink`, and the interface that presents its smallest plan, whether simulated or real. */
import type { RunDirectory } from '../../history/store.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import type { ExplicitPlan, PlanSize } from '../trials/explicit-plan.ts';
import type { Counts } from '../trials/run-batch.ts';

export interface ShrinkResult {
  readonly run: string;
  /** The anomaly that the smallest plan still shows. */
  readonly anomaly: string;
  readonly before: PlanSize;
  readonly after: PlanSize;
  /** The number of runs that shrinking took. */
  readonly tries: number;
  /** The runs of the smallest plan. The `inconclusive` ones are not among the `tries`. */
  readonly reproduction: Counts & { readonly inconclusive?: number };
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

export interface Reproducer {
  /** The number of runs so far. */
  readonly tries: number;
  /** Writes the files that present the smallest plan. One failed write does not prevent the others. */
  present(plan: ExplicitPlan, into: RunDirectory, attempts: BestEffort): Promise<Presentation>;
}
