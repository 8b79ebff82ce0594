/** What `shrinkRun` needs from simulated and from real runs: does a plan fail, and how is the smallest one shown. */
import type { Verdict } from '../../checkers/verdict.ts';
import type { RunFolder } from '../../history/store.ts';
import type { Attempts } from '../runner/attempts.ts';
import type { Plan } from '../plan/plan.ts';
import type { ExplicitPlan, PlanSize } from './shrink-plan.ts';

export interface ShrinkResult {
  readonly run: string;
  /** The anomaly that the smallest plan still shows. */
  readonly anomaly: string;
  readonly before: PlanSize;
  readonly after: PlanSize;
  /** Plans that were run. */
  readonly tries: number;
  readonly reproduction: { readonly failures: number; readonly tries: number };
  /** For simulated runs: steps (requests, deliveries, timers) of the smallest plan, and how many are enough. */
  readonly steps: { readonly before: number; readonly after: number } | null;
  readonly why: string;
  readonly files: Readonly<Record<string, string>>;
  readonly diagram: string;
  /** For simulated runs: an address that plays the steps. */
  readonly page?: string;
  /** What else went wrong: files that could not be written, runs that broke. */
  readonly notes: readonly string[];
}

export type Shown = Pick<
  ShrinkResult,
  'reproduction' | 'steps' | 'why' | 'files' | 'diagram' | 'page'
>;

export interface Trial {
  /** Plans that were run so far. */
  readonly tries: number;
  /** The plan that fails as the run did: this one, or one with another seed; undefined: none. */
  attempt(plan: ExplicitPlan): Promise<ExplicitPlan | undefined>;
  /** A plan to begin with if the recorded operations do not fail again: with those of another run of `plan`. */
  again?(plan: Plan): Promise<ExplicitPlan | undefined>;
  /** Writes the files that show the smallest plan. One that cannot be written does not keep back the others. */
  show(plan: ExplicitPlan, into: RunFolder, attempts: Attempts): Promise<Shown>;
}

export function hasAnomaly(verdict: Verdict, type: string): boolean {
  return verdict.valid === false && verdict.anomalies.some((anomaly) => anomaly.type === type);
}
