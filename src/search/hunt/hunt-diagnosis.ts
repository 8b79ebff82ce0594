/** Diagnoses the failures of a hunt. Its trials wait in a queue until the hunt has a job for them. */
import { random } from '../../base/random.ts';
import { redact } from '../../base/secrets.ts';
import { Diagnosis, type DiagnosisOptions } from '../diagnosis/diagnosis.ts';
import type { CutRun, Recipe } from '../diagnosis/recipe.ts';
import { describeRecipe } from '../diagnosis/recipe-text.ts';
import type { TrialResult } from '../trials/run-trial.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { TrialTask } from './hunt-task.ts';
import type { WorkerPool } from './worker-pool.ts';

export interface HuntDiagnosisOptions extends Pick<
  DiagnosisOptions,
  'dir' | 'drawFailure' | 'stop' | 'getRemainingMs'
> {
  readonly stream: string;
  readonly jobs: number;
  /** The user's flags. */
  readonly fixed: PlanRequest;
  readonly pool: Pick<WorkerPool, 'perform'>;
  /** Is called when a trial has been queued. */
  readonly onQueued: () => void;
}

export interface QueuedTrial {
  readonly text: string;
  run(): Promise<void>;
}

const TRIES = 3;

export class HuntDiagnosis extends Diagnosis {
  readonly #options: HuntDiagnosisOptions;
  readonly #queue = new Set<QueuedTrial>();

  constructor(options: HuntDiagnosisOptions) {
    const seeds = random(options.stream).split('trials');
    super({ ...options, seeds, tries: TRIES, width: options.jobs, onRecipe: () => {} });
    this.#options = options;
  }

  addRun(cuts: readonly CutRun[], request: PlanRequest, dir: string | undefined): void {
    for (const cut of cuts)
      this.add(cut, dir, (recipe, seed, stop) => {
        const configured = { ...request, args: this.#listArguments(recipe) };
        return this.#enqueue(
          { kind: 'trial', request: configured, recipe, seed, store: this.trialStore },
          stop,
        );
      });
  }

  /** Removes the trial that has waited longest from the queue. */
  takeTrial(): QueuedTrial | undefined {
    const [trial] = this.#queue;
    if (trial !== undefined) this.#queue.delete(trial);
    return trial;
  }

  /** A plan masks the secrets in the user's arguments, which follow those of the knobs. */
  #listArguments({ plan: { args } }: Recipe): string[] | undefined {
    const { args: fixed = [] } = this.#options.fixed;
    return args && [...args.slice(0, args.length - fixed.length), ...fixed];
  }

  #enqueue(task: TrialTask, stop: AbortSignal): Promise<TrialResult | null> {
    const { promise, resolve } = Promise.withResolvers<TrialResult | null>();
    const toInconclusive = ({ message }: Error): TrialResult => ({
      outcome: 'inconclusive',
      why: redact(message),
    });
    const trial: QueuedTrial = {
      text: describeRecipe(task.recipe).title,
      run: () => this.#options.pool.perform(task, stop).catch(toInconclusive).then(resolve),
    };
    stop.addEventListener('abort', () => this.#queue.delete(trial) && resolve(null));
    this.#queue.add(trial);
    this.#options.onQueued();
    return promise;
  }
}
