/** Performs rounds on a warm cluster. The runs of a round are concurrent and have the faults of the first one. */
import { cp } from 'node:fs/promises';
import { setLongTimeout } from '../../base/timers.ts';
import { type checkFile, FileChecker } from '../../checkers/analyze/check-in-worker.ts';
import type { RunDirectory } from '../../history/store.ts';
import { KeyedMutex } from '../../cluster/keyed-mutex.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { repeatsExactly } from '../../runner/plan/run-traits.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import type { FuzzResult, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import { SharedNemesis } from '../../runner/run/faults/shared-nemesis.ts';
import { canRunInParallel, holdsUserData } from '../../base/deployment-facts.ts';
import { type SharedRun, WarmCluster } from './warm-cluster.ts';

export interface RoundRun {
  readonly setup: TestSetup;
  readonly directory: RunDirectory;
}

/** The cluster keeps its logs in `store`, which must be on the file system of the runs' directories. */
export interface RoundOptions extends FuzzRunOptions {
  readonly seed: number;
  /** The time after which adaptive faults end, if their schedule has not. */
  readonly limitMs?: number;
  /** Whether the only run starts a cluster of its own, exactly as `hermes fuzz` does. */
  readonly fresh?: boolean;
}

type JoinedRun = RoundRun & { readonly opened: SharedRun };

export class RoundRunner {
  /** The resources that could not be removed. */
  readonly left: string[] = [];
  /** Whether the latest round had several runs, or followed another on its cluster. */
  wasShared = false;
  #cluster: WarmCluster | undefined;
  readonly #checks = new KeyedMutex();
  #checker: FileChecker | undefined;

  get isWarm(): boolean {
    return this.#cluster !== undefined;
  }

  /**
   * Returns the result or the error of each run. Rejects if the cluster does not start. Unless the system isolates its
   * runs, there must be only one.
   */
  async run(runs: readonly RoundRun[], options: RoundOptions): Promise<(FuzzResult | Error)[]> {
    const { setup, directory } = runs[0] as RoundRun;
    if (!setup.isolatesRuns || repeatsExactly(setup.context) || options.fresh === true) {
      if (!canRunInParallel(setup.context)) await this.stopCluster();
      this.wasShared = false;
      return [await runAlone(setup, { ...options, directory })];
    }
    const cluster = await this.#acquire(setup, options);
    this.wasShared = cluster.rounds++ > 0 || runs.length > 1;
    const attempts = await Promise.all(
      runs.map((run) => join(cluster, run, options).catch(toError)),
    );
    const joined = attempts.filter((each): each is JoinedRun => !(each instanceof Error));
    let isReusable = false;
    try {
      if (joined.length === 0) return attempts as Error[];
      const { results, isHealed } = await runTogether(cluster, joined, options, this.#checkFile);
      isReusable =
        isHealed &&
        results.some(
          (result) =>
            !(result instanceof Error) && result.history.events.some(({ type }) => type === 'ok'),
        ) &&
        results.every(
          (result, i) =>
            !(result instanceof Error) && cluster.survives((joined[i] as JoinedRun).setup, result),
        );
      return attempts.map((each) =>
        each instanceof Error ? each : (results.shift() as FuzzResult | Error),
      );
    } finally {
      // Pods that were already running outlive the hunt, and so would its data.
      const isExisting = holdsUserData(setup.context);
      const removals =
        isReusable || isExisting ? joined.map(({ opened }) => opened.system.removeData()) : [];
      const left = await Promise.all(removals);
      if (isExisting) this.left.push(...left.flat());
      await Promise.all(joined.map(({ opened }) => opened.stop()));
      if (!isReusable) await this.stopCluster();
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.stopCluster(), this.#checker?.close()]);
  }

  /** All histories are checked in one thread, because starting a thread costs more than most checks. */
  readonly #checkFile: typeof checkFile = (job, limits) =>
    this.#checks.run('', () =>
      (this.#checker ??= new FileChecker(limits, { inlineSmallFiles: false })).check(job),
    );

  async stopCluster(): Promise<void> {
    const cluster = this.#cluster;
    this.#cluster = undefined;
    this.left.push(...((await cluster?.stop()) ?? []));
  }

  async #acquire(setup: TestSetup, options: RoundOptions): Promise<WarmCluster> {
    const plan = planRun(withGroups(setup, this.#cluster), options);
    if ((await this.#cluster?.fits(setup, plan)) === false) await this.stopCluster();
    return (this.#cluster ??= await WarmCluster.start(setup, plan, options.store, options.abort));
  }
}

function runAlone(setup: TestSetup, options: RoundOptions): Promise<FuzzResult> {
  const { seed, limitMs } = options;
  const limit = new AbortController();
  const onRunning = (): void => {
    // An interruption in real time would not be repeatable.
    if (setup.request.adaptive === true && !repeatsExactly(setup.context) && limitMs !== undefined)
      setLongTimeout(() => limit.abort(), limitMs).unref();
  };
  const limited = { ...options, interrupt: limit.signal, completesChecks: true };
  return fuzzRun(setup, seed, limited, { onRunning });
}

async function join(
  cluster: WarmCluster,
  run: RoundRun,
  options: RoundOptions,
): Promise<JoinedRun> {
  const setup = withGroups(run.setup, cluster);
  return {
    ...run,
    setup,
    opened: await cluster.join(setup, planRun(setup, options), options.abort),
  };
}

async function runTogether(
  cluster: WarmCluster,
  runs: readonly JoinedRun[],
  options: RoundOptions,
  check: typeof checkFile,
): Promise<{ readonly results: (FuzzResult | Error)[]; readonly isHealed: boolean }> {
  const first = runs[0] as JoinedRun;
  const { faults, adaptive } = planRun(first.setup, options);
  const { system } = first.opened;
  const nemesis = new SharedNemesis(system, faults, runs.length, options.earlierSteps);
  if (adaptive && options.limitMs !== undefined)
    system.at(system.nowNs() + options.limitMs * 1e6, () => nemesis.stop());
  // Only the first run searches the logs, which are the same for all.
  const copyLogs = await cluster.linkLogs(first.directory.nodes);
  const perform = (
    { setup, opened, directory }: JoinedRun,
    i: number,
  ): Promise<FuzzResult | Error> => {
    const open = async (): Promise<SharedRun> => opened;
    const shared = {
      createNemesis: nemesis.join.bind(nemesis, i),
      checkFile: check,
      release: async () => (i === 0 ? copyLogs() : undefined),
    };
    const logPatterns = i === 0 ? options.logPatterns : undefined;
    return fuzzRun(
      { ...(i === 0 ? setup : withFaults(setup, faults)), open },
      options.seed,
      // Only the first run could tell whether a crash is known, so a shared round ends at any crash.
      { ...options, directory, logPatterns, shared, knownSignatures: undefined },
      {},
    )
      .catch(toError)
      .finally(() => nemesis.leave(i));
  };
  const results = await Promise.all(runs.map(perform));
  for (const result of results.slice(1))
    if (!(result instanceof Error) && result.verdict.valid !== true)
      for (const name of ['nodes', 'logTimes'] as const)
        // Missing logs must not hide the failure.
        await cp(first.directory[name], result.directory[name], { recursive: true }).catch(
          () => {},
        );
  return { results, isHealed: nemesis.isHealed };
}

function planRun({ request, context }: TestSetup, { plan, seed }: RoundOptions): Plan {
  return plan ?? makePlan(request, seed, context);
}

/** The handovers depend on the workload, and the replay or the recipe of any run needs those that were injected. */
function withFaults(setup: TestSetup, faults: Plan['faults']): TestSetup {
  const { context } = setup;
  const amendPlan = (plan: Plan): Plan => ({ ...plan, faults });
  return { ...setup, context: { ...context, extensions: [...context.extensions, { amendPlan }] } };
}

/** Applies the groups, the quorum and the failover time that were observed when the cluster started. */
function withGroups(setup: TestSetup, cluster: WarmCluster | undefined): TestSetup {
  const { context } = setup;
  const services = context.services &&
    cluster?.groups && { ...context.services, groups: cluster.groups };
  return {
    ...setup,
    observeGroups: undefined,
    context: {
      ...context,
      ...(services && { services }),
      ...cluster?.detected,
    },
  };
}

function toError(reason: unknown): Error {
  return reason instanceof Error ? reason : new Error(String(reason));
}
