/**
 * Runs the candidates of the shrinker on real clusters, where a failing plan does not fail every time.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { mapConcurrently } from '../../base/map-concurrently.ts';
import { selectBySignature } from '../../checkers/signature.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { RunDirectory } from '../../history/store.ts';
import { RECIPE_FILE } from '../diagnosis/recipe-files.ts';
import { getSymptom, isInternal } from '../trials/symptom.ts';
import { keepSnapshot } from '../../extensions/exact/exact-record.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import { copyRun } from '../trials/failed-run.ts';
import { type Failure, followEvidence } from './shrink-parallel.ts';
import {
  type ExplicitPlan,
  makeExplicit,
  withoutIdleStart,
  withRecordedFaults,
} from './shrink-plan.ts';
import type { DrawFailure, Presentation, Trial } from './shrink-result.ts';

export interface RealTrialOptions {
  readonly setup: TestSetup;
  readonly drawFailure: DrawFailure;
  /** If set, only an anomaly with this signature counts as the same failure. */
  readonly signature?: string | undefined;
  /** The directory in which the candidates' runs are recorded. */
  readonly store: string;
  /** The number of runs before a plan counts as passing. */
  readonly tries: number;
  /** The number of clusters that run at the same time. */
  readonly jobs: number;
  /** These signals abort the runs of the search, and the runs that measure the failure rate of the smallest plan. */
  readonly stopSearch: AbortSignal;
  readonly stopMeasuring: AbortSignal;
}

type FailedRun = Omit<FuzzResult, 'verdict'>;

/** The total number of runs that measure the failure rate of the smallest plan. */
const MEASURED_RUNS = 10;
const MEASURED_EXACT_RUNS = 2;
/**
 * The original plan gets this many times the usual number of runs, because there is nothing to shrink unless it fails.
 */
const FIRST_PLAN_FACTOR = 3;

export class RealTrial implements Trial {
  /** The number of runs that finished. Aborted runs do not count. */
  tries = 0;
  readonly #symptom: string;
  readonly #options: RealTrialOptions;
  /** The plans that passed all their runs. */
  readonly #passing = new Set<string>();
  /** The last failed run, with the number of runs that its plan took to fail. */
  #failed: { readonly result: FailedRun; readonly tries: number } | undefined;

  constructor(symptom: string, options: RealTrialOptions) {
    this.#symptom = symptom;
    this.#options = options;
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
    const fresh = await this.#firstFailure([plan], this.#options.tries);
    return fresh && this.race([makeExplicit(plan, fresh.result.history.events)]);
  }

  /** Starts from a run that has just failed. Its faults keep the times at which they occurred. */
  adopt(result: FailedRun): Failure {
    const { history, results } = result;
    this.#failed = { result, tries: 1 };
    const plan = withRecordedFaults({ ...result.plan, adaptive: true }, history.nemesis);
    const { events } = history;
    return { plan: makeExplicit(plan, events), events, anomalies: this.#select(results.anomalies) };
  }

  /** Returns the first failure of any candidate, or undefined if they all pass or the search was stopped. */
  async race(candidates: readonly ExplicitPlan[], tries?: number): Promise<Failure | undefined> {
    const plans = new Map(
      candidates
        // Clients cannot observe an anomaly without any operations.
        .filter(
          ({ operations, suite }) =>
            operations.length > 0 || suite !== undefined || isInternal(this.#symptom),
        )
        .map((plan) => [JSON.stringify(plan), plan] as const)
        .filter(([text]) => !this.#passing.has(text)),
    );
    const maxTries =
      this.#failed === undefined
        ? this.#options.tries * FIRST_PLAN_FACTOR
        : this.#options.setup.request.exact
          ? 1
          : this.#options.tries;
    const failed = await this.#firstFailure([...plans.values()], tries ?? maxTries);
    if (failed === undefined) {
      if (tries === undefined) for (const text of plans.keys()) this.#passing.add(text);
      return undefined;
    }
    this.#failed = failed;
    const { plan, history, results } = failed.result;
    return {
      plan: plan as ExplicitPlan,
      events: history.events,
      anomalies: this.#select(results.anomalies),
    };
  }

  async present(
    plan: ExplicitPlan,
    into: RunDirectory,
    attempts: BestEffort,
  ): Promise<Presentation> {
    if (this.#failed === undefined) throw new Error('no failed run to show');
    const { directory, history, results } = this.#failed.result;
    await copyRun(directory, into);
    // The run may be the example of a recipe, but hermes replay must treat the copy as a single run.
    await rm(join(into.dir, RECIPE_FILE), { force: true });
    await attempts.try('keeping the snapshot', () => keepSnapshot(into.dir));
    const reproduction = { failures: 1, tries: this.#failed.tries };
    const runs = plan.exact ? MEASURED_EXACT_RUNS : MEASURED_RUNS;
    const plans = Array.from({ length: runs - reproduction.tries }, () => plan);
    await attempts.try('measuring the failure rate', () =>
      this.#runAll(plans, this.#options.stopMeasuring, (_, failed) => {
        reproduction.tries++;
        if (failed) reproduction.failures++;
      }),
    );
    const anomalies = this.#select(results.anomalies);
    const drawing = await this.#options.drawFailure(into, history, anomalies, attempts);
    return { reproduction, steps: null, ...drawing };
  }

  #select(anomalies: readonly Anomaly[]): readonly Anomaly[] {
    return selectBySignature(anomalies, this.#options.signature).filter(
      (each) => getSymptom(each) === this.#symptom,
    );
  }

  /** Runs each plan up to `maxTries` times, in rounds, and aborts the other runs as soon as one fails. */
  async #firstFailure(
    plans: readonly Plan[],
    maxTries: number,
  ): Promise<{ result: FuzzResult; tries: number } | undefined> {
    const found = new AbortController();
    const finished: Plan[] = [];
    let first: { result: FuzzResult; tries: number } | undefined;
    // An exact plan always has the same outcome, so another try needs another seed, which changes only its timing.
    const rounds = Array.from({ length: maxTries }, (_, i) =>
      plans.map((plan) => (plan.exact ? { ...plan, seed: plan.seed + i } : plan)),
    ).flat();
    const stop = AbortSignal.any([found.signal, this.#options.stopSearch]);
    await this.#runAll(rounds, stop, (result, failed) => {
      finished.push(result.plan);
      if (!failed) return;
      first ??= { result, tries: finished.filter((plan) => plan === result.plan).length };
      found.abort();
    });
    return first;
  }

  /** Runs the plans until `stop` is aborted. It returns or throws only after every cluster has been removed. */
  async #runAll(
    plans: readonly Plan[],
    stop: AbortSignal,
    onResult: (result: FuzzResult, failed: boolean) => void,
  ): Promise<void> {
    const { jobs } = this.#options;
    const error = new AbortController();
    const signal = AbortSignal.any([stop, error.signal]);
    const run = async (plan: Plan): Promise<void> => {
      if (signal.aborted) return;
      const result = await runCandidate(plan, this.#options, signal);
      this.tries++;
      const failed = this.#select(result.results.anomalies).length > 0;
      onResult(result, failed);
      if (!failed) await rm(result.directory.dir, { recursive: true, force: true });
    };
    const onError = (reason: unknown): void => {
      if (!signal.aborted) error.abort(reason);
    };
    for await (const _ of mapConcurrently(plans, jobs, (plan) => run(plan).catch(onError)));
    error.signal.throwIfAborted();
  }
}

/** Runs a plan once, unless `stop` aborts it. */
function runCandidate(
  plan: Plan,
  { setup, store }: RealTrialOptions,
  stop: AbortSignal,
): Promise<FuzzResult> {
  const options = {
    plan,
    store,
    keep: 'never',
    allowMissingFaults: true,
    // A suite may violate another assertion before the one that is being shrunk.
    stopOnViolation: plan.suite === undefined,
    check: { timeLimitS: 60, memoryMb: undefined },
    trace: 'if possible',
    // An interrupted run would still heal its faults and read every key.
    interrupt: new AbortController().signal,
    abort: stop,
  } as const;
  return fuzzRun(setup, plan.seed, options, {});
}
