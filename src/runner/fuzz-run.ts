/**
 * Runs one seed from plan to verdict: starts the system, runs the workload and the faults, checks the history, writes
 * `results.json` and stops the system.
 */
import { raceAbort } from '../base/aborted.ts';
import { NO_RECOVERY } from '../checkers/assertions/check-recovery.ts';
import { joinVerdicts } from '../checkers/check.ts';
import type { Anomaly, Verdict } from '../checkers/verdict.ts';
import { createRun, type RunDirectory } from '../history/store.ts';
import { writeAtomically } from '../history/write-atomically.ts';
import type { History } from '../history/event.ts';
import type { System } from '../cluster/system.ts';
import type { BestEffort } from './run/best-effort.ts';
import type { CheckLimits, checkFile } from '../checkers/analyze/check-in-worker.ts';
import { checkRecording } from './run/check-recording.ts';
import type { RunnerOptions } from './run/runner.ts';
import type { RunRecord } from './run/run-record.ts';
import {
  type Recording,
  type RecordingObserver,
  recordRun,
  type RunToRecord,
} from './run/record-run.ts';
import { findLongOutage } from './run/long-outage.ts';
import { beyondPromise, damagedNodes } from './run/damaged-nodes.ts';
import { excuseDistortedWaits } from './run/distorted-waits.ts';
import { decideRunVerdict, mustServe } from './run/run-verdict.ts';
import { compilePatterns } from '../checkers/analyze/log-patterns.ts';
import { DEFAULT_PANIC_PATTERNS, type Panic } from './run/panics.ts';
import { type LogExcerpt, readLogExcerpt } from './run/log-excerpt.ts';
import { LogWatcher } from './run/log-times.ts';
import { explainStartError, explainVerdict } from './run/start-hints.ts';
import { findPanics, logTails, redactLogs, rejectMaskedPatterns } from './run/run-logs.ts';
import { formatGroups } from '../nemesis/groups.ts';
import { getShapeSpec } from '../nemesis/kinds.ts';
import { makePlan } from './plan/make-plan.ts';
import { checkNodeLogs } from '../checkers/analyze/node-logs.ts';
import type { Plan } from './plan/plan.ts';
import { formatRepeatCommand } from './plan/plan-request.ts';
import { readSamples } from './run/read-samples.ts';
import { makeResults, type Results } from './run/results.ts';
import type { TestSetup } from './setup/test-setup.ts';
import type { StopSignals } from './run/stop-signals.ts';
import { listWarnings } from './plan/plan-warnings.ts';
import { listUntestedFaults } from './run/untested-faults.ts';
import { withoutClients } from '../cluster/roles/suite-roles.ts';

export interface FuzzRunOptions extends StopSignals {
  readonly store: string;
  /** The directory to record into. By default, a new one is created in the store. */
  readonly directory?: RunDirectory | undefined;
  /** When to leave the cluster running. `on-failure` means whenever the run is not valid. */
  readonly keep: 'never' | 'on-failure' | 'always';
  readonly allowMissingFaults: boolean;
  /** Whether the run is part of a batch, in which each kind of fault needs to take effect in only one run. */
  readonly several?: boolean | undefined;
  readonly check: CheckLimits;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  /** Stops the workload and the faults as soon as the history is invalid. */
  readonly stopOnViolation?: boolean | undefined;
  /** The plan to run. By default, one is built from the setup's request and the seed. */
  readonly plan?: Plan | undefined;
  /**
   * Records the actions of clients, faults and replicas in `trace.jsonl`. With `true`, a system that cannot be traced
   * is rejected.
   */
  readonly trace?: boolean | 'if possible' | undefined;
  /** Set if the run shares its cluster. It then calls `release` instead of stopping the system. */
  readonly shared?: Pick<RunnerOptions, 'createNemesis'> & {
    readonly checkFile: typeof checkFile;
    release(): Promise<void>;
  };
  /** Decides whether an invalid run of `--exact` is replayed. By default, it is unless `plan` is given. */
  readonly needsReplay?: (anomalies: readonly Anomaly[]) => boolean;
  /** Renders `throughput.svg`. */
  readonly draw?: ((run: ChartInput) => string) | undefined;
  /** Renders `report.html`. */
  readonly page?: ((run: PagedRun) => string) | undefined;
}

/** The input for a run's chart. */
export interface ChartInput {
  readonly plan: Plan;
  readonly history: History;
  /** The lines of `events.jsonl`, except for the status samples. */
  readonly samples: readonly Readonly<Record<string, unknown>>[];
}

/** The input for a run's report. */
export interface PagedRun extends ChartInput {
  readonly results: Results;
  readonly logs?: LogExcerpt | undefined;
}

/** Callbacks that report the progress of a run. */
export interface FuzzObserver extends RecordingObserver {
  onPlan?(plan: Plan, directory: RunDirectory, warnings: readonly string[]): void;
  onChecking?(): void;
  /** Called if the verdict is known before the cluster has been removed. */
  onVerdict?(verdict: Verdict): void;
}

export interface FuzzResult {
  readonly plan: Plan;
  readonly results: Results;
  readonly verdict: Verdict;
  readonly history: History;
  readonly directory: RunDirectory;
}

/**
 * Runs one seed and returns its result, whatever the verdict. Throws a `UserError` for problems that the user can fix.
 */
export async function fuzzRun(
  setup: TestSetup,
  seed: number,
  options: FuzzRunOptions,
  observer: FuzzObserver,
): Promise<FuzzResult> {
  const plan = options.plan ?? makePlan(setup.request, seed, setup.context);
  rejectMaskedPatterns(options.logPatterns);
  const { store } = options;
  const directory =
    options.directory ??
    (await createRun({ store, workload: plan.workload.name, seed, startedAt: new Date() }));
  await writePlan(directory, plan);
  const warnings = collectWarnings(plan, setup);
  // The faults of a suite are planned again once its clients are known, so its warnings appear only with the verdict.
  observer.onPlan?.(plan, directory, plan.flags?.suite ? [] : warnings);
  const startupSignal = AbortSignal.any([options.interrupt, options.abort]);
  const run = runName();
  // A simulated node writes the virtual time into each line itself, and a guest watches its own logs.
  const logWatcher =
    plan.sim === undefined && plan.exact === undefined ? new LogWatcher(directory) : undefined;
  const started = { name: run, setup, plan, warnings, directory, options, observer, logWatcher };
  if (plan.exact !== undefined) {
    const { recordInGuest } = await import('../extensions/exact/record-in-guest.ts');
    return conclude(await recordInGuest(started), started, undefined);
  }
  let system: System | undefined;
  try {
    system = await setup.open(plan, {
      run,
      logDir: directory.nodes,
      trace: options.trace ?? false,
      onPhase: (phase) => observer.onPhase?.(phase),
      signal: startupSignal,
    });
    const planned = options.plan === undefined ? await replan(started, system) : started;
    return await conclude(await recordRun(system, planned), planned, system);
  } catch (error) {
    await (options.shared?.release() ?? system?.stop());
    await logWatcher?.save().catch(() => {});
    await redactLogs(directory.nodes).catch(() => {});
    throw explainStartError(error, plan, setup.context, directory.nodes);
  }
}

interface Run extends RunToRecord {
  readonly name: string;
  readonly options: FuzzRunOptions;
  readonly observer: FuzzObserver;
}

function collectWarnings(plan: Plan, { context }: TestSetup): string[] {
  return [...(context.warnings ?? []), ...listWarnings(plan, context.subject)];
}

function writePlan(directory: RunDirectory, plan: Plan): Promise<void> {
  return writeAtomically(directory.plan, [`${JSON.stringify(plan, null, 2)}\n`]);
}

/** Plans the faults again if the services of the started cluster have other roles than its files suggested. */
async function replan(run: Run, { suite }: System): Promise<Run> {
  const { request, context, observeGroups } = run.setup;
  if (run.plan.faults.length === 0 || context.services === undefined) return run;
  const groups = await observeGroups?.(run.name);
  const clients = request.aim === undefined ? (suite?.clients ?? []) : [];
  const regrouped = groups === undefined ? context.services : { ...context.services, groups };
  const services = withoutClients(regrouped, clients);
  if (services === context.services) return run;
  const plan = makePlan(request, run.plan.seed, { ...context, services });
  await writePlan(run.directory, plan);
  const changes = [
    groups &&
      `the connections between the services show the groups ${formatGroups(groups)}, so the faults use those`,
    services !== regrouped &&
      `the clients of the suite (${clients.join(', ')}) lose links, but get no other faults unless --aim names them`,
  ].filter((change) => typeof change === 'string');
  return { ...run, plan, warnings: [...changes, ...collectWarnings(plan, run.setup)] };
}

/** Checks a recording, stops its system and writes the results. A guest has already stopped its own system. */
async function conclude(
  recorded: Recording,
  run: Run,
  system: System | undefined,
): Promise<FuzzResult> {
  const { plan, directory, options, observer } = run;
  const { runRecord, history, loopDelay, beganUs, attempts, traceHash } = recorded;
  observer.onChecking?.();
  // The logs are read while the nodes still run, because hermes' own shutdown of the cluster is not under test.
  const panics = await attempts.try("reading the nodes' logs", () => collectPanics(run, runRecord));
  const tails = logTails(directory.nodes);
  // Shrinking runs many stored plans, and needs only their verdicts.
  const explained = await attempts.try('searching for a schedule', async () =>
    options.plan === undefined ? system?.explain?.(history, options.interrupt) : undefined,
  );
  const stop = (): Promise<{ readonly left: readonly string[] } | undefined> =>
    attempts.try(
      'stopping the cluster',
      () => options.shared?.release().then(() => undefined) ?? system?.stop(),
    );
  const earlyStop = options.keep === 'never' ? stop() : undefined;
  const checked = await raceAbort(checkRecording(recorded, run), options.abort);
  const historyVerdict =
    checked.valid === false && explained !== undefined
      ? { ...checked, anomalies: checked.anomalies.with(0, explained) }
      : checked;
  const decide = (logs: readonly Verdict[]): Verdict =>
    decideVerdict(joinVerdicts([historyVerdict, ...logs]), recorded, panics ?? [], run);
  // Nodes may still write to their logs while they stop, so a verdict on the logs must wait for that.
  const early = (options.logPatterns ?? []).length === 0 ? decide([]) : undefined;
  if (early !== undefined) observer.onVerdict?.(early);
  await earlyStop;
  await attempts.try('timestamping the logs', () => run.logWatcher?.save());
  await attempts.try('masking secrets in the logs', () => redactLogs(directory.nodes));
  const logs = await checkNodeLogs(directory.history, options.logPatterns);
  const verdict = early ?? decide(logs);
  const { context } = run.setup;
  if (
    system &&
    (options.keep === 'always' || (options.keep === 'on-failure' && verdict.valid !== true))
  )
    await attempts.try('keeping the cluster', () => keep(system));
  const stopResult = await (earlyStop ?? stop());
  // A simulated run writes its trace as it goes.
  if ((options.trace ?? false) !== false && plan.sim === undefined) {
    await attempts.try('gathering the trace', async () =>
      run.setup.context.subject.gatherTrace?.(directory, { name: run.name, beganUs, history }),
    );
  }
  const { draw, page } = options;
  const needsSamples = draw !== undefined || page !== undefined;
  const samples = needsSamples ? await readSamples(directory.events).catch(() => []) : [];
  const chartInput: ChartInput = { plan, history, samples };
  const results = makeResults({
    plan,
    verdict,
    runRecord,
    events: history.events,
    // There is no event loop delay in virtual time.
    loopDelay: plan.sim === undefined ? loopDelay : { p50Ms: 0, p99Ms: 0, maxMs: 0 },
    traceHash,
    directory,
    again:
      options.plan === undefined
        ? formatRepeatCommand(
            run.setup.request,
            plan.seed,
            options,
            context.test?.savedOptions ?? context.test?.options,
          )
        : `hermes replay ${directory.dir}`,
    left: stopResult?.left ?? [],
    logs: isNotRecovered(verdict) ? tails : undefined,
    untested:
      verdict.valid === true
        ? listUntestedFaults(plan, runRecord.faults, context.capabilities)
        : undefined,
  });
  const exact = plan.exact && (await import('../extensions/exact/verify-run.ts'));
  const needsReplay =
    verdict.valid === false &&
    (options.needsReplay?.(verdict.anomalies) ?? options.plan === undefined);
  const verified = exact && { exact: await exact.verifyRun(run, needsReplay, attempts) };
  const finalResults = await writeRun({ ...results, ...verified }, chartInput, run, attempts);
  return { plan, results: finalResults, verdict, history, directory };
}

/** Combines the verdict of the checkers with what else happened in the run. */
function decideVerdict(
  checked: Verdict,
  { runRecord, history }: Recording,
  panics: readonly Panic[],
  { plan, options, setup: { context } }: Run,
): Verdict {
  const runVerdict = decideRunVerdict(checked, runRecord, {
    allowMissingFaults: options.allowMissingFaults || options.several === true,
    mustServe: mustServe(plan),
    panics,
    services: plan.services,
    outage: findLongOutage(plan, history.events, runRecord.faults),
    outlastMs: plan.outlastMs,
    // With one operation per key, the user relies on the faults alone.
    needsContention:
      context.workload.needsContention === true &&
      (plan.workload.opsPerKey > 1 || plan.faults.length === 0),
    canFailOver:
      (plan.services?.groups.flat() ?? plan.nodes).length > 1 &&
      context.subject.target.fixedLeader !== true,
  });
  // With --expect, the user names the guarantee, so it does not matter what the system promises.
  const promised =
    context.subject.target.detectsCorruption === true || plan.expect !== undefined
      ? runVerdict
      : beyondPromise(runVerdict, runRecord);
  return explainVerdict(
    excuseDistortedWaits(promised, runRecord, context.subject.target),
    plan,
    context,
  );
}

const NOT_RECOVERED: ReadonlySet<string> = new Set(['not-recovered', 'not-served']);

function isNotRecovered(verdict: Verdict): boolean {
  if (verdict.valid === 'unknown') return NOT_RECOVERED.has(verdict.reason);
  return !verdict.valid && verdict.anomalies.some(({ type }) => type === NO_RECOVERY);
}

async function collectPanics(
  { plan, setup, directory }: Run,
  { faults }: RunRecord,
): Promise<Panic[]> {
  const patterns =
    plan.panicPatterns === undefined
      ? (setup.context.panicPatterns ?? DEFAULT_PANIC_PATTERNS)
      : compilePatterns(plan.panicPatterns);
  const diskErrors = faults
    .filter(({ fault, startNs }) => startNs !== undefined && getShapeSpec(fault)?.mayCrash === true)
    .flatMap(({ nodes }) => nodes);
  const panics = await findPanics(directory.nodes, patterns, diskErrors);
  return panics.filter(({ node }) => !damagedNodes(faults).includes(node));
}

/**
 * Writes the chart, the report and the results. The notes of the returned results list any file that could not be
 * written.
 */
async function writeRun(
  initial: Results,
  chartInput: ChartInput,
  { directory, options: { draw, page } }: Run,
  attempts: BestEffort,
): Promise<Results> {
  const files: Record<string, string> = { ...initial.files };
  const results = (): Results => ({
    ...initial,
    files,
    notes: [...initial.notes, ...attempts.failed],
  });
  const write = async (name: 'throughput' | 'report' | 'results', text: () => string) => {
    files[name] = directory[name];
    const writeFile = async (): Promise<void> => writeAtomically(directory[name], [text()]);
    if (!(await attempts.succeeds(`writing ${directory[name]}`, writeFile))) delete files[name];
  };
  if (draw !== undefined) await write('throughput', () => draw(chartInput));
  if (page !== undefined) {
    const logs = await attempts.try("reading the nodes' logs", () =>
      readLogExcerpt(directory, chartInput, initial),
    );
    await write('report', () => page({ ...chartInput, results: results(), logs }));
  }
  await write('results', () => `${JSON.stringify(results(), null, 2)}\n`);
  return results();
}

async function keep(system: System): Promise<void> {
  if ('keep' in system && typeof system.keep === 'function')
    await (system.keep as () => Promise<void>)();
}

let runs = 0;

/**
 * Returns a unique name for a run's cluster. It is short because it becomes part of a socket path, whose length is
 * limited.
 */
export function runName(): string {
  runs += 1;
  return `fuzz-${process.pid.toString(36)}-${runs}`;
}
