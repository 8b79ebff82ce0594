/**
 * Explains failures of real clusters with recipes. Each symptom has its own search, which takes the failure with the
 * fewest kinds of faults, reduces it to a recipe, and continues with the failures that no recipe matches.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { plural } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import { quantile } from '../../base/quantile.ts';
import type { Random } from '../../base/random.ts';
import { redact } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { BestEffort } from '../../runner/run/best-effort.ts';
import type { DrawFailure } from '../trials/failed-run.ts';
import { listCandidates } from './candidates.ts';
import type { DiagnosisResult, RecipeReport, Unexplained } from './diagnosis-result.ts';
import { matchesRecipe } from './match-recipe.ts';
import type { CutRun, Recipe } from './recipe.ts';
import { writeExample, writeRecipe } from './recipe-files.ts';
import { describeRecipe, nameStep } from './recipe-text.ts';
import {
  confirm,
  type Finding,
  type ReductionOptions,
  reproduce,
  weaken,
} from './reduce-recipe.ts';
import type { FailedTrial, TrialResult } from '../trials/classify-trial.ts';
import { failsMoreOften } from './statistics.ts';
import { Sample } from '../trials/run-batch.ts';

export interface DiagnosisOptions extends Omit<ReductionOptions, 'run'> {
  /** The directory in which each recipe gets a subdirectory. */
  readonly dir: string;
  readonly seeds: Random;
  readonly drawFailure: DrawFailure;
  /** Is called when a recipe has been found, weakened or confirmed, and can be replayed. */
  readonly onRecipe?: (report: RecipeReport) => void;
}

/** Runs one trial. An error makes it inconclusive, because one cluster that does not start must not end the search. */
export type RecipeRunner = (
  recipe: Recipe,
  seed: number,
  stop: AbortSignal,
) => Promise<TrialResult | null>;

interface Failure extends CutRun, Pick<ReductionOptions, 'run'> {
  readonly dir: string | undefined;
  /** The number of attempts to reproduce it. One that succeeds uses up the others. */
  attempts: number;
}

interface Entry extends Finding {
  /** The failed trial that the recipe's directory holds. */
  readonly example: FailedTrial;
}

/** A signature may have hundreds of failures that do not reproduce, so the search tries at most this many of them. */
const MAX_FAILURES_TRIED = 4;

export class Diagnosis {
  /** The directory for the runs of the trials. */
  readonly trialStore: string;
  readonly #attempts = new BestEffort();
  readonly #options: DiagnosisOptions;
  readonly #failures: Failure[] = [];
  /** The recipes by their directories. */
  readonly #entries = new Map<string, Entry>();
  readonly #searching = new Set<string>();
  readonly #work = new Set<Promise<unknown>>();
  /** The reason for each inconclusive trial. */
  readonly #inconclusive: string[] = [];
  /** All conclusive trials of each recipe, by its JSON. A sample has only those of one stage of the search. */
  readonly #totals = new Map<string, Sample<Recipe>>();
  #trials = 0;
  #writes: Promise<unknown> = Promise.resolve();

  constructor(options: DiagnosisOptions) {
    this.#options = options;
    this.trialStore = join(options.dir, '.trials');
  }

  get isActive(): boolean {
    return this.#work.size > 0;
  }

  /** Secondary problems, such as files that could not be written. */
  get notes(): string[] {
    const { length } = this.#inconclusive;
    const note = `${length} of ${plural(this.#trials, 'trial')} were inconclusive; the latest: ${this.#inconclusive.at(-1)}`;
    return [...new Set(this.#attempts.failed), ...(2 * length > this.#trials ? [note] : [])];
  }

  get result(): DiagnosisResult {
    const unexplained = Map.groupBy(
      this.#listUnexplained(),
      ({ signatures }) => signatures[0] ?? '',
    );
    return {
      failures: this.#failures.length,
      trials: this.#trials,
      recipes: Array.from(this.#entries, ([dir, entry]) => this.#report(dir, entry)),
      unexplained: Array.from(unexplained, ([signature, same]) => this.#summarize(signature, same)),
    };
  }

  /** Starts or continues the search for the failure's symptom. `dir` is its run, if that was kept. */
  add(cut: CutRun, dir: string | undefined, runner: RecipeRunner): void {
    const run: Failure['run'] = async (recipe, stop) => {
      const result = await runner(recipe, this.#options.seeds.next(), stop).catch(
        ({ message }: Error): TrialResult | null =>
          stop.aborted ? null : { outcome: 'inconclusive', why: redact(message) },
      );
      if (result !== null) this.#trials++;
      if (result?.outcome === 'inconclusive') this.#inconclusive.push(result.why);
      if (result?.outcome === 'failed') this.#getTotal(recipe).failed.push(result);
      if (result?.outcome === 'passed') this.#getTotal(recipe).passes++;
      return result;
    };
    this.#failures.push({ ...cut, run, dir, attempts: 0 });
    const { symptom } = cut.recipe;
    if (!this.#searching.has(symptom)) this.#start(() => this.#search(symptom));
  }

  /** Waits for all searches, which end early if the diagnosis is stopped, and removes the trials. */
  async finish(): Promise<void> {
    while (this.isActive) await Promise.all(this.#work);
    // The trials since a recipe was last written may have changed its counts.
    for (const [dir, entry] of this.#entries) if (!entry.isConfirmed) this.#update(dir, entry);
    await this.#writes;
    await this.#attempts.try('removing the trials', () =>
      rm(this.trialStore, { recursive: true, force: true }),
    );
  }

  #getTotal(recipe: Recipe): Sample<Recipe> {
    return this.#totals.getOrInsertComputed(JSON.stringify(recipe), () => new Sample(recipe));
  }

  #start(work: () => Promise<void>): void {
    const promise = this.#attempts
      .try('the diagnosis', work)
      .finally(() => this.#work.delete(promise));
    this.#work.add(promise);
  }

  async #search(symptom: string): Promise<void> {
    this.#searching.add(symptom);
    for (let failure; !this.#options.stop.aborted && (failure = this.#chooseFailure(symptom));) {
      const options = { ...this.#options, run: failure.run };
      const candidates = listCandidates(failure, failure.attempts);
      const first = await reproduce(candidates, options);
      if (first !== undefined) await this.#refine(first, candidates, options);
      if (!options.stop.aborted) failure.attempts += first === undefined ? 1 : options.tries;
    }
    this.#searching.delete(symptom);
  }

  /** The confirmation runs in the background, so that the next failure need not wait for it. */
  async #refine(
    first: Sample<Recipe>,
    candidates: readonly Recipe[],
    options: ReductionOptions,
  ): Promise<void> {
    const dir = this.#chooseDirectory();
    const adopt = (sample: Sample<Recipe>): void =>
      this.#update(dir, { sample, controls: [], isConfirmed: false });
    adopt(first);
    const best = await weaken(first, candidates, options, adopt);
    this.#start(() => confirm(best, options, (finding) => this.#update(dir, finding)));
  }

  /** The recipes of an earlier diagnosis keep their directories. */
  #chooseDirectory(): string {
    for (let number = 1; ; number++) {
      const dir = join(this.#options.dir, `recipe-${number}`);
      if (!this.#entries.has(dir) && !existsSync(dir)) return dir;
    }
  }

  #update(dir: string, finding: Finding): void {
    const { drawFailure, onRecipe } = this.#options;
    const previous = this.#entries.get(dir)?.example;
    const entry = { ...finding, example: (finding.sample.failed[0] ?? previous) as FailedTrial };
    this.#entries.set(dir, entry);
    const stored = { report: this.#report(dir, entry), recipe: entry.sample.candidate };
    const write = async (): Promise<void> => {
      if (entry.example === previous) await writeRecipe(stored);
      else await writeExample(stored, entry.example.dir, drawFailure, this.#attempts);
      onRecipe?.(stored.report);
    };
    this.#writes = this.#writes.then(() => this.#attempts.try(`writing ${dir}`, write));
  }

  /** Each signature has its own limit, and they take turns, so that a frequent one cannot exclude a rare one. */
  #chooseFailure(
    symptom: string,
    failures: readonly Failure[] = this.#listUnexplained(),
  ): Failure | undefined {
    const { tries } = this.#options;
    const open = failures.filter(({ recipe }) => recipe.symptom === symptom);
    const countAttempts = (same: readonly Failure[]): number =>
      same.reduce((sum, { attempts }) => sum + attempts, 0);
    const getTurns = ([first]: readonly Failure[]): number =>
      countAttempts(this.#failures.filter((each) => each.signatures[0] === first?.signatures[0]));
    return [...Map.groupBy(open, ({ signatures }) => signatures[0]).values()]
      .filter((same) => countAttempts(same) < MAX_FAILURES_TRIED * tries)
      .toSorted((a, b) => getTurns(a) - getTurns(b))
      .flatMap((same) => same.toSorted((a, b) => a.attempts - b.attempts))
      .find(({ attempts }) => attempts < tries);
  }

  /** Returns the failures that no recipe matches, with the fewest kinds of faults first. */
  #listUnexplained(): Failure[] {
    const recipes = Array.from(this.#entries.values(), ({ sample }) => sample.candidate);
    const countKinds = ({ recipe }: Failure): number => new Set(recipe.steps.map(nameStep)).size;
    return this.#failures
      .filter((failure) => !recipes.some((recipe) => matchesRecipe(recipe, failure.recipe)))
      .sort((a, b) => countKinds(a) - countKinds(b));
  }

  #summarize(signature: string, failures: readonly Failure[]): Unexplained {
    const { recipe } = failures[0] as Failure;
    return {
      signature,
      count: failures.length,
      faults: recipe.steps.map(nameStep),
      exhausted: this.#chooseFailure(recipe.symptom, failures) === undefined,
      ...given({ dir: failures.find(({ dir }) => dir !== undefined)?.dir }),
    };
  }

  #report(dir: string, { sample, controls, isConfirmed, example }: Entry): RecipeReport {
    const { candidate: recipe } = sample;
    // The search selected its sample because that failed, so the sample alone would overstate the rate.
    const { failures, tries } = isConfirmed ? sample : this.#getTotal(recipe);
    const failed = sample.failures > 0 ? sample.failed : [example];
    const matched = this.#failures.filter((failure) => matchesRecipe(recipe, failure.recipe));
    const durationsMs = failed.map(({ durationMs }) => durationMs).sort((a, b) => a - b);
    return {
      ...describeRecipe(recipe),
      symptom: recipe.symptom,
      shows: [...new Set(failed.flatMap(({ signatures }) => signatures))],
      failures,
      tries,
      medianMs: quantile(durationsMs, 0.5) ?? 0,
      confirmed: isConfirmed,
      controls: controls.map(({ name, sample: control }) => ({
        without: name,
        failures: control.failures,
        tries: control.tries,
        needed: isConfirmed && failsMoreOften(sample, control),
      })),
      matches: matched.length,
      signatures: [...new Set(matched.flatMap(({ signatures }) => signatures))],
      dir,
      size: example.size,
      again: `hermes replay ${shellQuote(dir)}`,
    };
  }
}
