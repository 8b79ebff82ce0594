/**
 * Spends the time budget of a hunt: it starts drawn rounds, and reduces their failures. Those of real clusters are
 * diagnosed as they occur, and simulated or exact runs are shrunk at the end.
 */
import { rm } from 'node:fs/promises';
import { setMaxListeners } from 'node:events';
import { abortAfter } from '../../base/timers.ts';
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import { redact } from '../../base/secrets.ts';
import type { ClassifiedRun } from './classify-run.ts';
import type { SearchSpace } from './draw-request.ts';
import { fitFailover, type Round, withoutDiskFaults } from './draw-round.ts';
import { LARGE_VALUES } from './loads.ts';
import { RoundSource } from './round-source.ts';
import type { ActiveTask, Example, FailureGroup } from './hunt-result.ts';
import { betterShrunk, getGroupKey, type Tally } from './hunt-tally.ts';
import { MAX_GROUPS, RoundResults } from './round-results.ts';
import { JobLimit, WINDOW_MS } from '../trials/job-limit.ts';
import { formatRepeatCommand, type PlanRequest } from '../../runner/plan/plan-request.ts';
import { Diagnosis } from '../diagnosis/diagnosis.ts';
import { listServerSettings } from '../diagnosis/server-settings.ts';
import { type RoundOutcome, type RunTask, createWastedRound } from './hunt-task.ts';
import type { DrawFailure } from '../trials/failed-run.ts';
import type { WorkerPool } from './worker-pool.ts';
import { TrialQueue } from '../trials/trial-queue.ts';
import type { CutRun, Recipe } from '../diagnosis/recipe.ts';
import { formatTitle } from '../diagnosis/recipe-text.ts';

export interface LoopOptions extends Pick<RunTask, 'settings' | 'dir'> {
  readonly space: SearchSpace;
  /** Determines the seeds of the runs. */
  readonly stream: string;
  readonly budgetMs: number;
  readonly jobs: number;
  readonly initialJobs: number;
  readonly shrink: boolean;
  readonly repeatsExactly: boolean;
  readonly known: ReadonlySet<string>;
  readonly pool: Pick<WorkerPool, 'perform' | 'closeIdle'>;
  readonly drawFailure: DrawFailure;
  /** Aborting this signal abandons the active runs. */
  readonly stop: AbortSignal;
  /** Called after each run, with the command that repeats it. */
  readonly onRun: (run: ClassifiedRun, again: string) => void;
}

/** The time that is reserved for shrinking each group, and the largest share of the budget that shrinking gets. */
const SHRINK_MS = { simulated: 5_000, exact: 300_000 };
const MAX_SHRINK_SHARE = 0.3;
/** The faults of a round end after this long or two failovers, so that even a slow system reports results regularly. */
const ROUND_MS = 45_000;
/** The time that a round needs besides its faults, to set up, recover and check. */
const ROUND_OVERHEAD_MS = 15_000;
/** The number of consecutive rounds with the same settings, as long as their cluster stays healthy. */
const ROUNDS_PER_CLUSTER = 3;
const RECIPE_TRIES = 3;
const IDLE_POLL_MS = 100;

export class HuntLoop {
  readonly jobs: JobLimit;
  readonly notes = new Set<string>();
  readonly diagnosis: Diagnosis | undefined;
  #options: LoopOptions;
  readonly #results: RoundResults;
  readonly #startedAt = performance.now();
  readonly #active = new Set<Omit<ActiveTask, 'elapsedMs'> & { readonly startMs: number }>();
  /** The directories of the runs that shrinking has been started on. */
  readonly #shrunkDirs = new Set<string>();
  /** The directories of the runs that have been tried on a new cluster. */
  readonly #repeatedDirs = new Set<string>();
  /** The requests of the kept runs, by directory. */
  readonly #requests = new Map<string, PlanRequest>();
  readonly #rounds: RoundSource;
  /** The settings of the cluster that the worker which finished last has kept, and its number of rounds. */
  #warm: { readonly request: PlanRequest; readonly rounds: number } | undefined;
  readonly #trials = new TrialQueue<Recipe>(() => this.#wake());
  readonly #ended = new AbortController();
  /** The time that the finished tasks of each kind have taken. */
  readonly #spentMs = { run: 0, shrink: 0, trial: 0 };
  /** Ends the loop's current wait. */
  #wake = (): void => {};

  constructor(options: LoopOptions) {
    this.#options = options;
    this.#results = new RoundResults(options.space.test !== undefined);
    this.jobs = new JobLimit(options.initialJobs, options.jobs);
    this.#rounds = new RoundSource(options.space, options.stream);
    if (options.shrink && !options.repeatsExactly)
      this.diagnosis = new Diagnosis({
        ...options,
        seeds: random(options.stream).split('trials'),
        tries: RECIPE_TRIES,
        width: options.jobs,
        stop: this.#ended.signal,
        getRemainingMs: () => options.budgetMs - this.elapsedMs,
      });
  }

  get tally(): Tally {
    return this.#results.tally;
  }

  get elapsedMs(): number {
    return Math.round(performance.now() - this.#startedAt);
  }

  get active(): ActiveTask[] {
    return [...this.#active].map(({ startMs, ...task }) => ({
      ...task,
      elapsedMs: this.elapsedMs - startMs,
    }));
  }

  /** Returns when the budget is spent or the hunt is stopped, and after every cluster has been removed. */
  async run(): Promise<void> {
    const stop = AbortSignal.any([this.#options.stop, abortAfter(this.#options.budgetMs)]);
    setMaxListeners(0, stop);
    stop.addEventListener('abort', () => this.#ended.abort());
    const tasks = new Set<Promise<void>>();
    let closing = Promise.resolve();
    for (;;) {
      while (!stop.aborted && tasks.size < this.jobs.limit) {
        const task = this.#startNext(stop)?.finally(() => tasks.delete(task as Promise<void>));
        if (task === undefined) break;
        tasks.add(task);
      }
      this.#warm = undefined;
      // An idle worker's cluster would load the machine.
      closing = Promise.all([closing, this.#closeIdle()]).then(() => {});
      if (tasks.size === 0 && (stop.aborted || this.diagnosis?.isActive !== true)) break;
      await this.#waitForChange(tasks);
    }
    this.#ended.abort();
    await Promise.all([closing, this.diagnosis?.finish()]);
  }

  /** Returns when a task has ended or a trial is waiting, or after the job limit has been reconsidered. */
  async #waitForChange(tasks: ReadonlySet<Promise<void>>): Promise<void> {
    const window = Promise.withResolvers<void>();
    this.#wake = window.resolve;
    // No task announces the end of a diagnosis, so an idle loop polls for it.
    const timer = setTimeout(window.resolve, tasks.size === 0 ? IDLE_POLL_MS : WINDOW_MS);
    await Promise.race([...tasks, window.promise]).finally(() => clearTimeout(timer));
    // The load says nothing about the limit while another number of tasks is running.
    if (tasks.size === this.jobs.limit) this.jobs.update(this.elapsedMs);
  }

  async #closeIdle(): Promise<void> {
    for (const resource of await this.#options.pool.closeIdle())
      this.notes.add(`could not remove ${resource}`);
  }

  #startNext(stop: AbortSignal): Promise<void> | undefined {
    const { budgetMs, space } = this.#options;
    const leftMs = budgetMs - this.elapsedMs;
    const { mustEnd, shortestRunMs } = this.#results;
    if (this.tally.groups.length >= MAX_GROUPS)
      this.notes.add(`the hunt ended early, at ${MAX_GROUPS} signatures`);
    const isLate = leftMs <= budgetMs * MAX_SHRINK_SHARE || mustEnd;
    // The trials wait for a round of each disturbance, because a shallow bug would otherwise hide the others. They then get as
    // much time as the search, and all of it near the end.
    const isDue = !this.#rounds.isOpening && this.#sumMs('trial') <= this.#sumMs('run');
    if (this.diagnosis?.isActive === true && (isLate || isDue)) {
      const trial = this.#trials.take();
      if (trial !== undefined)
        return this.#track({ kind: 'trial', text: formatTitle(trial.candidate) }, trial.run());
      if (isLate) return undefined;
    }
    const waiting = this.diagnosis === undefined ? this.#listUnshrunk() : [];
    const perGroupMs = space.simulated ? SHRINK_MS.simulated : SHRINK_MS.exact;
    const rounds = Math.ceil(waiting.length / this.jobs.limit);
    const reservedMs = Math.min(budgetMs * MAX_SHRINK_SHARE, rounds * perGroupMs);
    const [first] = waiting;
    if (first !== undefined && leftMs > shortestRunMs && (leftMs <= reservedMs || mustEnd))
      return this.#shrink(...first, leftMs / rounds, stop);
    const minMs = this.#rounds.hasShortRound ? 0 : shortestRunMs;
    if (leftMs <= minMs || mustEnd) return undefined;
    const roundMs = Math.max(ROUND_MS, 2 * space.failoverMs);
    const limitMs = Math.min(
      roundMs,
      Math.max(ROUND_OVERHEAD_MS, leftMs - reservedMs - ROUND_OVERHEAD_MS),
    );
    return this.#repeatNext(limitMs, stop) ?? this.#search(limitMs, stop);
  }

  #sumMs(kind: ActiveTask['kind']): number {
    const active = this.active.filter((task) => task.kind === kind);
    return active.reduce((sum, { elapsedMs }) => sum + elapsedMs, this.#spentMs[kind]);
  }

  /**
   * Returns the groups that still need a smaller run, each with an example that has not been tried. A run can be shrunk
   * for only one of its groups, so the rarest group comes first.
   */
  #listUnshrunk(): [FailureGroup, Example][] {
    return this.tally.groups
      .toSorted((a, b) => a.count - b.count)
      .flatMap((group): [FailureGroup, Example][] => {
        const { status, signature, shrunk, examples } = group;
        const isDone = shrunk !== undefined && !('error' in shrunk);
        const isActive = [...this.#active].some(({ text }) => text === signature);
        const example = examples.find(({ dir }) => !this.#shrunkDirs.has(dir));
        return this.#options.shrink && status === 'new' && !isDone && !isActive && example
          ? [[group, example]]
          : [];
      });
  }

  async #search(limitMs: number, stop: AbortSignal): Promise<void> {
    const { space } = this.#options;
    const { request: previous, rounds = 0 } = this.#warm ?? {};
    this.#warm = undefined;
    const next = this.#rounds.next(space, limitMs, previous);
    const { seed, requests: drawn, load, passesOnCluster } = next;
    const { hasNoDisks, reactionMs } = this.#results;
    if (hasNoDisks)
      this.notes.add(
        'no power loss took effect, so the system may keep no files on a volume or in DATA_DIR',
      );
    const usable = hasNoDisks ? withoutDiskFaults(drawn, space) : drawn;
    const requests = fitFailover(seed, usable, space, reactionMs);
    // The data of a large-value round is removed together with its cluster.
    const fresh = load === LARGE_VALUES;
    const startMs = this.elapsedMs;
    const outcome = await this.#perform({ seed, requests, limitMs, fresh, load }, stop);
    this.#rounds.finish(next, this.elapsedMs - startMs);
    if (outcome?.warm === true && passesOnCluster === true && rounds + 1 < ROUNDS_PER_CLUSTER)
      this.#warm = { request: drawn[0], rounds: rounds + 1 };
  }

  /** Runs an example alone on a new cluster, if some new failure has occurred only on shared ones. */
  #repeatNext(limitMs: number, stop: AbortSignal): Promise<void> | undefined {
    const example = this.tally.groups
      .filter(
        ({ status, examples }) =>
          status === 'new' && examples.every(({ repeated }) => repeated === false),
      )
      .flatMap(({ examples }) => examples)
      .find(({ dir }) => !this.#repeatedDirs.has(dir));
    return example && this.#repeat(example, limitMs, stop);
  }

  async #repeat({ seed, dir }: Example, limitMs: number, stop: AbortSignal): Promise<void> {
    this.#repeatedDirs.add(dir);
    const requests: Round = [this.#requests.get(dir) as PlanRequest];
    const run = (await this.#perform({ seed, requests, limitMs, fresh: true }, stop))?.runs[0]?.run;
    if (run === undefined || run.class === 'wasted') return;
    for (const failure of run.failures)
      this.#results.updateGroup(getGroupKey(failure), ({ examples }) => ({
        examples: examples.map((each) => (each.dir === dir ? { ...each, repeated: true } : each)),
      }));
  }

  /** Performs a round and adds its runs to the tally. Returns null if it was aborted. */
  async #perform(
    round: Pick<RunTask, 'seed' | 'requests' | 'limitMs' | 'fresh' | 'load'>,
    stop: AbortSignal,
  ): Promise<RoundOutcome | null> {
    const { space, settings, dir, pool, known, onRun } = this.#options;
    const { seed, requests } = round;
    const knobs = listServerSettings(requests[0], space.knobs);
    const task: RunTask = {
      kind: 'run',
      ...round,
      knobs,
      settings,
      dir,
      saturated: this.#results.listSaturated(),
      known: [...known],
      served: Object.keys(this.tally.coverage.features.operation ?? {}),
      earlierSteps: this.tally.coverage.diskSteps,
    };
    const workloads = requests.map(({ workload }) => workload).join(', ');
    const text = [`seed ${seed}`, workloads, requests[0].mode, ...knobs]
      .filter(Boolean)
      .join(' · ');
    const startMs = this.elapsedMs;
    const outcome = await this.#track(
      { kind: 'run', text },
      pool.perform(task, stop).catch(createWastedRound),
    );
    if (outcome === null) return null;
    // The faults last as long as the detected failover, so later rounds need the time for that.
    const { detectedFailoverMs: failoverMs } = outcome;
    if (failoverMs !== undefined && space.fixed.failoverS === undefined)
      this.#options = { ...this.#options, space: { ...space, failoverMs } };
    const endMs = this.elapsedMs;
    this.#results.addRound(outcome, startMs, endMs);
    if (!this.#options.repeatsExactly)
      this.jobs.record({ startMs, endMs, overloaded: outcome.overloaded });
    for (const [i, each] of outcome.runs.entries()) {
      const { run, recorded, cuts = [] } = each;
      const request = requests[i] as PlanRequest;
      const kept = this.#results.addRun(each, endMs);
      onRun(run, formatRepeatCommand(request, seed, { ...settings, allowMissingFaults: true }));
      for (const cut of cuts)
        if (!cut.signatures.every((signature) => this.#results.hasSchedule(signature)))
          this.#diagnose(cut, request, kept?.dir);
      if (kept !== undefined) this.#requests.set(kept.dir, request);
      else if (recorded !== undefined) await rm(recorded.dir, { recursive: true, force: true });
    }
    return outcome;
  }

  /** The trials wait in a queue until `#startNext` has a job for them. */
  #diagnose(cut: CutRun, drawn: PlanRequest, dir: string | undefined): void {
    const { diagnosis } = this;
    const { pool, space } = this.#options;
    diagnosis?.add(cut, dir, (recipe, seed, stop) => {
      // A plan masks the secrets in the user's arguments, which follow those of the server settings.
      const { args } = recipe.plan;
      const { args: fixed = [] } = space.fixed;
      const unmasked = args && [...args.slice(0, args.length - fixed.length), ...fixed];
      const request = { ...drawn, args: unmasked };
      const task = { kind: 'trial', request, recipe, seed, store: diagnosis.trialStore } as const;
      return this.#trials.add(recipe, stop, () => pool.perform(task, stop));
    });
  }

  async #shrink(
    group: FailureGroup,
    { dir }: Example,
    limitMs: number,
    stop: AbortSignal,
  ): Promise<void> {
    const { pool } = this.#options;
    const { signature } = group;
    this.#shrunkDirs.add(dir);
    const request = this.#requests.get(dir) as PlanRequest;
    const work = pool.perform(
      { kind: 'shrink', request, dir, signature, timeLimitS: limitMs / 1000 },
      stop,
    );
    const outcome = await this.#track(
      { kind: 'shrink', text: signature },
      work.catch((error: Error) => ({ error: redact(error.message) })),
    );
    this.#results.updateGroup(getGroupKey(group), ({ shrunk }) =>
      given({ shrunk: betterShrunk(shrunk, outcome ?? undefined) }),
    );
  }

  async #track<T>(task: Omit<ActiveTask, 'elapsedMs'>, work: Promise<T>): Promise<T> {
    const entry = { ...task, startMs: this.elapsedMs };
    this.#active.add(entry);
    return work.finally(() => {
      this.#active.delete(entry);
      this.#spentMs[task.kind] += this.elapsedMs - entry.startMs;
    });
  }
}
