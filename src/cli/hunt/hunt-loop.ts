/** Spends the time budget of a hunt: it starts drawn runs, and reserves the last part for shrinking the failures. */
import { rm } from 'node:fs/promises';
import { setMaxListeners } from 'node:events';
import { availableParallelism } from 'node:os';
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import { redact } from '../../base/secrets.ts';
import type { ClassifiedRun } from '../../harness/hunt/classify-run.ts';
import { drawRequest, type SearchSpace } from '../../harness/hunt/draw-request.ts';
import type { ActiveTask, Example, FailureGroup } from '../../harness/hunt/hunt-result.ts';
import {
  addTallies,
  betterShrunk,
  countUseful,
  EMPTY_TALLY,
  getGroupKey,
  MAX_EXAMPLES,
  type Tally,
  tallyRun,
} from '../../harness/hunt/hunt-tally.ts';
import { JobLimit } from '../../harness/hunt/job-limit.ts';
import { formatRepeatCommand, type PlanRequest } from '../../harness/plan/plan-request.ts';
import { type RunTask, toWasted } from './hunt-task.ts';
import type { WorkerPool } from './worker-pool.ts';

export interface LoopOptions extends Pick<RunTask, 'settings' | 'dir'> {
  readonly space: SearchSpace;
  /** Determines the seeds of the runs. */
  readonly stream: string;
  readonly budgetMs: number;
  readonly jobs: number;
  readonly shrink: boolean;
  readonly known: ReadonlySet<string>;
  readonly pool: Pick<WorkerPool, 'perform'>;
  /** Aborting this signal abandons the active runs. */
  readonly stop: AbortSignal;
  /** Called after each run, with the command that repeats it. */
  readonly onRun: (run: ClassifiedRun, again: string) => void;
}

/** The time that is reserved for shrinking each group, and the largest share of the budget that shrinking gets. */
const SHRINK_MS = { simulated: 5_000, real: 300_000 };
const MAX_SHRINK_SHARE = 0.3;
/** The hunt gives up if it starts with this many wasted runs, because its flags or its client are probably wrong. */
const MAX_WASTED_AT_START = 6;
/** The hunt ends at this many groups, which bounds its use of the disk. */
const MAX_GROUPS = 100;

export class HuntLoop {
  tally: Tally = EMPTY_TALLY;
  readonly jobs: JobLimit;
  readonly notes = new Set<string>();
  readonly #options: LoopOptions;
  readonly #startedAt = performance.now();
  readonly #active = new Set<Omit<ActiveTask, 'elapsedMs'> & { readonly startMs: number }>();
  /** The directories of the runs that shrinking has been started on. */
  readonly #shrunkDirs = new Set<string>();
  #runCount = 0;
  #shortestRunMs = 0;

  constructor(options: LoopOptions) {
    this.#options = options;
    this.jobs = new JobLimit(
      options.space.simulated ? options.jobs : availableParallelism(),
      options.jobs,
    );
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
    const stop = AbortSignal.any([this.#options.stop, AbortSignal.timeout(this.#options.budgetMs)]);
    setMaxListeners(0, stop);
    const tasks = new Set<Promise<void>>();
    for (;;) {
      while (!stop.aborted && tasks.size < this.jobs.limit) {
        const task = this.#startNext(stop)?.finally(() => tasks.delete(task as Promise<void>));
        if (task === undefined) break;
        tasks.add(task);
      }
      if (tasks.size === 0) return;
      await Promise.race(tasks);
    }
  }

  #startNext(stop: AbortSignal): Promise<void> | undefined {
    const { budgetMs, space } = this.#options;
    const leftMs = budgetMs - this.elapsedMs;
    const waiting = this.#listUnshrunk();
    const perGroupMs = space.simulated ? SHRINK_MS.simulated : SHRINK_MS.real;
    const rounds = Math.ceil(waiting.length / this.jobs.limit);
    const reservedMs = Math.min(budgetMs * MAX_SHRINK_SHARE, rounds * perGroupMs);
    const [first] = waiting;
    const mustEnd = this.#mustEnd();
    if (first !== undefined && leftMs > this.#shortestRunMs && (leftMs <= reservedMs || mustEnd))
      return this.#shrink(...first, leftMs / rounds, stop);
    return leftMs > this.#shortestRunMs && !mustEnd ? this.#search(stop) : undefined;
  }

  #mustEnd(): boolean {
    const { runs, groups } = this.tally;
    if (groups.length >= MAX_GROUPS)
      this.notes.add(`the hunt ended early, at ${MAX_GROUPS} signatures`);
    const isHopeless = runs.wasted >= MAX_WASTED_AT_START && countUseful(runs) === 0;
    return groups.length >= MAX_GROUPS || isHopeless;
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

  async #search(stop: AbortSignal): Promise<void> {
    const { space, stream, settings, dir, pool, known } = this.#options;
    const seed = random(`${stream} ${this.#runCount++}`).next();
    const request = drawRequest(seed, space);
    const knobs = listKnobs(request, space);
    const saturated = this.tally.groups
      .filter(({ examples }) => examples.length >= MAX_EXAMPLES)
      .map(getGroupKey);
    const startMs = this.elapsedMs;
    const task: RunTask = {
      kind: 'run',
      seed,
      request,
      knobs,
      settings,
      dir,
      saturated,
      known: [...known],
    };
    const text = [`seed ${seed}`, request.workload, request.mode, ...knobs]
      .filter(Boolean)
      .join(' · ');
    const outcome = await this.#track(
      { kind: 'run', text },
      pool.perform(task, stop).catch(toWasted),
    );
    if (outcome === null) return;
    const { run, recorded, overloaded, left } = outcome;
    const endMs = this.elapsedMs;
    if (!space.simulated) this.jobs.record({ startMs, endMs, overloaded });
    if (run.class === 'passed')
      this.#shortestRunMs = Math.min(this.#shortestRunMs || Infinity, endMs - startMs);
    for (const resource of left) this.notes.add(`could not remove ${resource}`);
    this.tally = addTallies(this.tally, tallyRun(run, endMs, recorded));
    this.#options.onRun(
      run,
      formatRepeatCommand(request, seed, { ...settings, allowMissingFaults: true }),
    );
    // Concurrent runs may have filled the group in the meantime.
    const isKept = this.tally.groups.some(({ examples }) =>
      examples.some((each) => each.dir === recorded?.dir),
    );
    if (recorded !== undefined && !isKept) await rm(recorded.dir, { recursive: true, force: true });
  }

  async #shrink(
    group: FailureGroup,
    { seed, dir }: Example,
    limitMs: number,
    stop: AbortSignal,
  ): Promise<void> {
    const { space, pool } = this.#options;
    const { signature } = group;
    this.#shrunkDirs.add(dir);
    const request = drawRequest(seed, space);
    const work = pool.perform(
      { kind: 'shrink', request, dir, signature, timeLimitS: limitMs / 1000 },
      stop,
    );
    const outcome = await this.#track(
      { kind: 'shrink', text: signature },
      work.catch((error: Error) => ({ error: redact(error.message) })),
    );
    const groups = this.tally.groups.map((each) =>
      getGroupKey(each) === getGroupKey(group)
        ? { ...each, ...given({ shrunk: betterShrunk(each.shrunk, outcome ?? undefined) }) }
        : each,
    );
    this.tally = { ...this.tally, groups };
  }

  async #track<T>(task: Omit<ActiveTask, 'elapsedMs'>, work: Promise<T>): Promise<T> {
    const entry = { ...task, startMs: this.elapsedMs };
    this.#active.add(entry);
    return work.finally(() => this.#active.delete(entry));
  }
}

/** Returns the values of the knobs that the request has set. */
function listKnobs(request: PlanRequest, { knobs }: SearchSpace): string[] {
  const words = ` ${[...(request.args ?? []), ...(request.options ?? [])].join(' ')} `;
  const settings = Object.values(knobs)
    .flat()
    .map(({ args = [], options = [] }) => [...args, ...options].join(' '));
  return settings.filter((setting) => words.includes(` ${setting} `));
}
