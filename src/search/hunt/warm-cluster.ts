/**
 * A cluster that outlives its runs. Every run has its own keys, tables and streams, so it sees neither the data nor the
 * late writes of another. A cluster that a run may have damaged is never used again.
 */
import { appendFile, copyFile, link, mkdtemp, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { raceAbort } from '../../base/aborted.ts';
import type { SharedSystem } from '../../cluster/open-cluster.ts';
import { killsNodes } from '../../nemesis/constraints.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { declaresDurability } from '../../runner/plan/plan-context.ts';
import { neededDisks } from '../../runner/setup/deployment.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { usedOperations } from '../../runner/plan/plan-workload.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { runName } from '../../runner/fuzz-run.ts';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import { explainStartError } from '../../runner/run/start/start-hints.ts';
import { nodeLogs } from '../../runner/run/logs/run-logs.ts';
import { hasExcusedCrash } from '../trials/classify-trial.ts';
import { SUSPECT_REASONS } from './classify-run.ts';
import { type DetectedFailover, detectFailover } from '../../runner/setup/detect-failover.ts';
import type { OpenRun } from '../../runner/run/run-extension.ts';

export type SharedRun = OpenRun & { readonly system: SharedSystem };

/** The age limit bounds the size of the logs, which every round searches for panics. */
const MAX_AGE_MS = 600_000;
const SETTLE_MS = 5000;

export class WarmCluster {
  /** The groups of services that the cluster's connections show, if they differ from the planned ones. */
  groups: NonNullable<Plan['services']>['groups'] | undefined;
  detected: DetectedFailover = {};
  rounds = 0;
  readonly #opened: OpenRun;
  readonly #name: string;
  readonly #logDir: string;
  readonly #startedAt = performance.now();
  readonly #settings: string;
  readonly #disks: ReturnType<typeof neededDisks>;
  #hadExit = false;
  #hadFault = false;
  #hadCaveat = false;

  private constructor(opened: OpenRun, name: string, logDir: string, setup: TestSetup, plan: Plan) {
    this.#opened = opened;
    this.#name = name;
    this.#logDir = logDir;
    this.#settings = this.#describeSettings(setup, plan);
    this.#disks = neededDisks(plan, setup.context.subject.target);
    opened.system.onEvent(
      ({ type }) => (this.#hadExit ||= ['exit', 'excused-exit', 'gone'].includes(type)),
    );
  }

  /** Starts a cluster for the plan, whose logs go to a temporary directory in `parent`. */
  static async start(
    setup: TestSetup,
    plan: Plan,
    parent: string,
    signal: AbortSignal,
  ): Promise<WarmCluster> {
    const run = runName();
    const logDir = await mkdtemp(join(parent, '.cluster-'));
    let opened: OpenRun | undefined;
    try {
      opened = await setup.open(plan, { run, logDir, trace: false, onPhase: () => {}, signal });
      // A log that appeared later would not be linked into the runs.
      for (const node of plan.nodes) await appendFile(join(logDir, `${node}.log`), '');
      const cluster = new WarmCluster(opened, run, logDir, setup, plan);
      cluster.groups = await setup.observeGroups?.(run);
      cluster.detected = await detectFailover(setup.context, opened.system);
      return cluster;
    } catch (error) {
      await opened?.stop();
      await rm(logDir, { recursive: true, force: true });
      throw explainStartError(error, plan, setup.context);
    }
  }

  /** Returns whether the cluster is healthy and has the settings that the plan needs. */
  async fits(setup: TestSetup, plan: Plan): Promise<boolean> {
    const disks = neededDisks(plan, setup.context.subject.target);
    const isSuitable =
      this.#describeSettings(setup, plan) === this.#settings &&
      (disks === undefined || disks === this.#disks) &&
      // The data of earlier runs would make a store-wide operation too slow to complete.
      !usesWholeStore(setup, plan) &&
      // The caveat of an earlier fault would have to excuse this run too.
      (!this.#hadCaveat || plan.caveat !== undefined) &&
      performance.now() - this.#startedAt < MAX_AGE_MS;
    if (!isSuitable || this.#hadExit) return false;
    const { settled } = this.#opened.system;
    return (
      !settled || new Promise((resolve) => settled(SETTLE_MS, (why) => resolve(why === undefined)))
    );
  }

  /** Sets up the data of one run. */
  async join(setup: TestSetup, plan: Plan, signal: AbortSignal): Promise<SharedRun> {
    const options = {
      run: runName(),
      logDir: this.#logDir,
      trace: false,
      onPhase: () => {},
      signal,
    };
    const opening = setup.open(plan, { ...options, sharedWith: this.#name });
    return (await raceAbort(opening, signal)) as SharedRun;
  }

  /** Makes the growing logs appear in a run's directory. The returned function replaces them with copies. */
  async linkLogs(directory: string): Promise<() => Promise<void>> {
    const logs = nodeLogs(this.#logDir).map(
      ([, file]) => [file, join(directory, basename(file))] as const,
    );
    for (const [from, to] of logs) await link(from, to);
    return async () => {
      for (const [from, to] of logs.splice(0)) {
        await copyFile(from, `${to}.copy`);
        await rename(`${to}.copy`, to);
      }
    };
  }

  /** Records a finished run, and returns whether it left the cluster fit for another. */
  survives(setup: TestSetup, { plan, verdict }: Pick<FuzzResult, 'plan' | 'verdict'>): boolean {
    const { faults, caveat } = plan;
    this.#hadFault ||= faults.length > 0;
    this.#hadCaveat ||= faults.length > 0 && caveat !== undefined;
    const hasLastingEffect =
      faults.some(({ kind, shape }) => KINDS[kind].outlastsRun?.(shape)) ||
      (!declaresDurability(plan.mode?.name, setup.context) && faults.some(killsNodes)) ||
      usesWholeStore(setup, plan);
    if (hasLastingEffect || this.#hadExit || hasExcusedCrash(verdict)) return false;
    if (verdict.valid === 'unknown') return !SUSPECT_REASONS.has(verdict.reason);
    // Without faults, an anomaly that cites operations is a race between clients, which affects only their keys.
    return (
      verdict.valid ||
      (!this.#hadFault && verdict.anomalies.every(({ operations }) => operations.length > 0))
    );
  }

  /** Returns the resources that could not be removed. */
  async stop(): Promise<readonly string[]> {
    const { left } = await this.#opened.stop();
    await rm(this.#logDir, { recursive: true, force: true });
    return left;
  }

  /** Modes that differ only in their clients have the same programs, and so share a cluster. */
  #describeSettings({ context: { subject, workload, services } }: TestSetup, plan: Plan): string {
    const target = subject.createTarget(plan, { name: this.#name, workload, traceDir: undefined });
    const start = { bootstrap: true, initialMembers: plan.nodes };
    const nodes = services === undefined ? this.#opened.system.infos : [];
    return JSON.stringify([plan.nodes, nodes?.map((node) => target.program?.(node, start))]);
  }
}

function usesWholeStore({ context: { subject, workload } }: TestSetup, plan: Plan): boolean {
  const { storeWide = [] } = subject.target;
  return usedOperations(workload, plan.workload.mix, false).some((f) => storeWide.includes(f));
}
