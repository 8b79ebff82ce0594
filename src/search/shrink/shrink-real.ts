/**
 * Runs the candidates of the shrinker on real clusters, where a failing plan does not fail every time.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunDirectory } from '../../history/store.ts';
import { RECIPE_FILE } from '../diagnosis/recipe-files.ts';
import { isInternal, selectAnomalies, type SoughtFailure } from '../trials/symptom.ts';
import { keepSnapshot } from '../../extensions/exact/exact-record.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import { copyRun, type DrawFailure, type FailedRun, readFailedRun } from '../trials/failed-run.ts';
import { type Failure, followEvidence } from './shrink-parallel.ts';
import { type ExplicitPlan, makeExplicit } from '../trials/explicit-plan.ts';
import { withoutIdleStart, withRecordedFaults } from './shrink-plan.ts';
import type { Presentation, Reproducer } from './shrink-result.ts';
import type { TrialResult } from '../trials/classify-trial.ts';
import { type BatchOptions, runBatch, runUntilFailure, Sample } from '../trials/run-batch.ts';
import { runTrial } from '../trials/run-trial.ts';
import { repeatsExactly } from '../../runner/plan/run-traits.ts';

export interface RealReproducerOptions {
  readonly setup: TestSetup;
  readonly drawFailure: DrawFailure;
  readonly sought: SoughtFailure;
  /** The directory in which the candidates' runs are recorded. */
  readonly store: string;
  /** The number of conclusive runs before a plan counts as passing. */
  readonly tries: number;
  /** The number of clusters that run at the same time. */
  readonly jobs: number;
  /** These signals abort the runs of the search, and the runs that measure the failure rate of the smallest plan. */
  readonly stopSearch: AbortSignal;
  readonly stopMeasuring: AbortSignal;
}

/** A failed run, with the number of conclusive runs that its plan took to fail. */
type Reproduction = FailedRun & { readonly tries: number };

/** The total number of runs that measure the failure rate of the smallest plan. */
const MEASURED_RUNS = 10;
const MEASURED_EXACT_RUNS = 2;
/**
 * The original plan gets this many times the usual number of runs, because there is nothing to shrink unless it fails.
 */
const FIRST_PLAN_FACTOR = 3;

export class RealReproducer implements Reproducer {
  /** The number of runs that finished. Aborted runs do not count. */
  tries = 0;
  readonly #options: RealReproducerOptions;
  readonly #isExact: boolean;
  /** The plans that did not fail in any of their runs. */
  readonly #rejected = new Set<string>();
  /** The last failed run. */
  #failed: Reproduction | undefined;

  constructor(options: RealReproducerOptions) {
    this.#options = options;
    this.#isExact = repeatsExactly(options.setup.context);
  }

  /**
   * Reproduces a recorded failure, if possible without faults or without what came after its first anomaly. As a last
   * resort it generates new operations, for workloads whose operations depend on earlier responses.
   */
  async reproduce(recorded: Failure<Plan>): Promise<Failure | undefined> {
    const { plan, events } = recorded;
    const suggested = followEvidence(recorded);
    const faultless = suggested
      .slice(-2, -1)
      .map((each) => withoutIdleStart({ ...each, faults: [] }));
    const failure =
      (await this.race(faultless, plan.faults.length > 0 ? 1 : undefined)) ??
      (await this.race(suggested.slice(-1))) ??
      (await this.race([makeExplicit(plan, events)]));
    if (failure !== undefined) return failure;
    const fresh = await this.#findFailure([plan], this.#options.tries);
    return fresh && this.race([makeExplicit(plan, fresh.history.events)]);
  }

  /** Starts from a run that has just failed. Its faults keep the times at which they occurred. */
  adopt(run: FailedRun): Failure {
    const { events, nemesis } = run.history;
    this.#failed = { ...run, tries: 1 };
    const plan = makeExplicit(withRecordedFaults({ ...run.plan, adaptive: true }, nemesis), events);
    return { plan, events, anomalies: selectAnomalies(run.anomalies, this.#options.sought) };
  }

  /** Returns the first failure of any candidate, or undefined if none fails or the search was stopped. */
  async race(candidates: readonly ExplicitPlan[], tries?: number): Promise<Failure | undefined> {
    const { sought, tries: usualTries } = this.#options;
    const plans = new Map(
      candidates
        // Clients cannot observe an anomaly without any operations.
        .filter(
          ({ operations, suite }) =>
            operations.length > 0 || suite !== undefined || isInternal(sought.symptom),
        )
        .map((plan) => [JSON.stringify(plan), plan] as const)
        .filter(([text]) => !this.#rejected.has(text)),
    );
    // An exact run repeats, so once a seed has failed, each candidate needs only one try.
    const maxTries =
      this.#failed === undefined ? usualTries * FIRST_PLAN_FACTOR : this.#isExact ? 1 : usualTries;
    const failed = await this.#findFailure([...plans.values()], tries ?? maxTries);
    if (failed === undefined) {
      if (tries === undefined) for (const text of plans.keys()) this.#rejected.add(text);
      return undefined;
    }
    this.#failed = failed;
    const anomalies = selectAnomalies(failed.anomalies, sought);
    return { plan: failed.plan as ExplicitPlan, events: failed.history.events, anomalies };
  }

  async present(
    plan: ExplicitPlan,
    into: RunDirectory,
    attempts: BestEffort,
  ): Promise<Presentation> {
    if (this.#failed === undefined) throw new Error('no failed run to show');
    const { directory, history, anomalies, tries } = this.#failed;
    const { sought, drawFailure, stopMeasuring } = this.#options;
    await copyRun(directory, into);
    // The run may be the example of a recipe, but hermes replay must treat the copy as a single run.
    await rm(join(into.dir, RECIPE_FILE), { force: true });
    await attempts.try('keeping the snapshot', () => keepSnapshot(into.dir));
    const sample = new Sample<Plan>(plan);
    const runs = this.#isExact ? MEASURED_EXACT_RUNS : MEASURED_RUNS;
    const batch = Array.from({ length: runs - tries }, () => sample);
    await attempts.try('measuring the failure rate', () =>
      runBatch(batch, this.#toBatch(stopMeasuring)),
    );
    const reproduction = {
      failures: 1 + sample.failures,
      tries: tries + sample.tries,
      inconclusive: sample.inconclusive,
    };
    const drawing = await drawFailure(into, history, selectAnomalies(anomalies, sought), attempts);
    return { reproduction, steps: null, ...drawing };
  }

  /** Runs each plan up to `maxTries` times, in rounds, until one fails. */
  async #findFailure(plans: readonly Plan[], maxTries: number): Promise<Reproduction | undefined> {
    const samples = plans.map((plan) => new Sample(plan));
    // An exact plan always has the same outcome, so another try needs another seed, which changes only its timing.
    const rounds = Array.from({ length: maxTries }, (_, i) =>
      samples.map((sample) => {
        const plan = sample.candidate;
        return this.#isExact ? new Sample({ ...plan, seed: plan.seed + i }) : sample;
      }),
    );
    const [sample] = await runUntilFailure(rounds.flat(), this.#toBatch(this.#options.stopSearch));
    const failed = sample?.failed[0];
    return failed && { ...(await readFailedRun(failed.dir)), tries: sample.tries };
  }

  #toBatch(stop: AbortSignal): BatchOptions<Plan> {
    const { setup, sought, store, jobs } = this.#options;
    const run = async (plan: Plan, abort: AbortSignal): Promise<TrialResult> => {
      // A suite may violate another assertion before the one that is being shrunk.
      const settings = { stopOnViolation: plan.suite === undefined, trace: 'if possible' } as const;
      const trial = { ...sought, plan, faults: plan.faults, settings };
      const result = await runTrial(setup, trial, store, abort);
      this.tries++;
      return result;
    };
    return { run, width: jobs, stop, retries: !this.#isExact };
  }
}
