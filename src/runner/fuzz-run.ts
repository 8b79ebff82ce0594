/** Runs one seed from its plan to its verdict. */
import { dirname, resolve } from 'node:path';
import { redactLogs } from '../history/log-files.ts';
import { createRun } from '../history/store.ts';
import { writeWithPaths } from '../history/project-paths.ts';
import { recordRun } from './run/record-run.ts';
import { LogWatcher } from './run/logs/log-times.ts';
import { explainStartError } from './run/start/start-hints.ts';
import { rejectMaskedPatterns, truncateLogs } from './run/logs/run-logs.ts';
import { formatGroups } from '../nemesis/groups.ts';
import { makePlan } from './plan/make-plan.ts';
import type { Plan } from './plan/plan.ts';
import { formatFlags } from './plan/plan-request.ts';
import { rememberPublicValues } from './plan/public-values.ts';
import type { TestSetup } from './setup/test-setup.ts';
import { detectFailover } from './setup/detect-failover.ts';
import { warnOfBugFlags } from './plan/plan-bugs.ts';
import { listWarnings } from './plan/plan-warnings.ts';
import { warnOfIgnoredWords } from './plan/nemesis-words.ts';

import { listWeaknesses } from './requirements/requirement.ts';
import { concludeRun } from './conclude-run.ts';
import { findSettingsFallback } from './server-settings-fallback.ts';
import { tryDefaults } from './try-defaults.ts';
import type { FuzzObserver, FuzzResult, FuzzRunOptions, StartedRun } from './fuzz-types.ts';
import type { OpenRun } from './run/run-extension.ts';
import { findWait, isHandover } from '../nemesis/timing-access.ts';

/**
 * Runs one seed and returns its result, whatever the verdict. Throws a `UserError` for problems that the user can fix.
 */
export async function fuzzRun(
  setup: TestSetup,
  seed: number,
  options: FuzzRunOptions,
  observer: FuzzObserver,
): Promise<FuzzResult> {
  const run = await startRun(setup, seed, options, observer);
  const elsewhere = await setup.extensions.find((each) => each.record)?.record?.(run);
  if (elsewhere !== undefined) return concludeRun(elsewhere, run, undefined);
  try {
    const outcome = await withSystem(run, async (opened) => {
      const withServerSettings = await tryDefaults(opened.system, run);
      if (withServerSettings !== undefined) return { withServerSettings };
      const replanned = options.plan === undefined ? await replan(run, opened) : run;
      const planned = await raiseTimeout(replanned, opened);
      const recording = await recordRun(opened, planned);
      const result = await concludeRun(recording, planned, opened);
      return { ...result, detectedFailoverMs: planned.detectedFailoverMs };
    });
    return 'withServerSettings' in outcome ? startAgain(run, outcome.withServerSettings) : outcome;
  } catch (error) {
    const fallback = await findSettingsFallback(error, run);
    if ('error' in fallback) throw explainStartError(fallback.error, run.plan, setup.context);
    return fuzzRun(fallback.setup, seed, options, observer);
  }
}

/** The new cluster gets its own directory if possible, so that the logs of the trial remain. */
async function startAgain(run: StartedRun, setup: TestSetup): Promise<FuzzResult> {
  const { plan, directory, options, observer } = run;
  observer.onPhase?.('starting again with the settings of the seed', setup.context.defaultsProblem);
  if (options.directory === undefined) await redactLogs(directory.nodes);
  else truncateLogs(directory.nodes);
  return fuzzRun(setup, plan.seed, options, observer);
}

/** Plans the run, and creates its directory. */
async function startRun(
  setup: TestSetup,
  seed: number,
  options: FuzzRunOptions,
  observer: FuzzObserver,
): Promise<StartedRun> {
  const plan = options.plan ?? makePlan(setup.request, seed, setup.context);
  rejectMaskedPatterns(options.logPatterns);
  const { store } = options;
  const directory =
    options.directory ??
    (await createRun({ store, workload: plan.workload.name, seed, startedAt: new Date() }));
  const command = formatFlags(setup.request, options);
  rememberPublicValues(plan, command, dirname(resolve(directory.dir)));
  await writeWithPaths(directory.plan, plan);
  const warnings = collectWarnings(plan, setup, options);
  const { extensions } = setup;
  observer.onPlan?.(plan, directory, extensions.some((each) => each.findsClients) ? [] : warnings);
  // A simulated node writes the virtual time into each line itself, and a run elsewhere watches its own logs.
  const isLocal = plan.sim === undefined && !extensions.some((each) => each.record);
  const logWatcher = isLocal ? new LogWatcher(directory) : undefined;
  return { name: runName(), setup, plan, warnings, directory, options, observer, logWatcher };
}

/** Starts the system for `use`, and stops it unless `use` has done so. */
async function withSystem<T>(run: StartedRun, use: (opened: OpenRun) => Promise<T>): Promise<T> {
  const { setup, plan, directory, options, observer } = run;
  let opened: OpenRun | undefined;
  let stopping: ReturnType<OpenRun['stop']> | undefined;
  const stopOnce: OpenRun['stop'] = async () => {
    await options.shared?.release();
    return options.shared === undefined && opened !== undefined ? opened.stop() : { left: [] };
  };
  const stop: OpenRun['stop'] = () => (stopping ??= stopOnce());
  try {
    opened = await setup.open(plan, {
      run: run.name,
      logDir: directory.nodes,
      trace: options.trace ?? false,
      onPhase: (phase, detail) => observer.onPhase?.(phase, detail),
      signal: AbortSignal.any([options.interrupt, options.abort]),
    });
    return await use({ ...opened, stop });
  } catch (error) {
    await stop();
    await run.logWatcher?.save().catch(() => {});
    await redactLogs(directory.nodes).catch(() => {});
    throw error;
  } finally {
    if (stopping === undefined) await stop();
  }
}

function collectWarnings(
  plan: Plan,
  { request, context, unmet = [] }: TestSetup,
  options: FuzzRunOptions,
): string[] {
  const { warnings = [], subject } = context;
  const ofFlags =
    options.plan === undefined
      ? [...warnOfBugFlags(request, subject), ...warnOfIgnoredWords(request)]
      : [];
  return [...warnings, ...listWeaknesses(unmet), ...listWarnings(plan, subject), ...ofFlags];
}

/** Plans the faults again if the services of the started cluster have other roles, or another quorum or failover, than its files suggested. */
async function replan(run: StartedRun, { system, extensions }: OpenRun): Promise<StartedRun> {
  const { request, context, observeGroups } = run.setup;
  if (run.plan.faults.length === 0 || context.services === undefined) return run;
  const groups = await observeGroups?.(run.name);
  let services = groups === undefined ? context.services : { ...context.services, groups };
  const notes = [
    groups &&
      `the connections between the services show the groups ${formatGroups(groups)}, so the faults use those`,
  ];
  for (const extension of extensions) {
    const revision = extension.reviseRoles?.(services);
    services = revision?.roles ?? services;
    notes.push(revision?.note);
  }
  const detected = await detectFailover(context, system);
  if (services === context.services && Object.keys(detected).length === 0) return run;
  const setup = { ...run.setup, context: { ...context, services, ...detected } };
  const plan = makePlan(request, run.plan.seed, setup.context);
  await writeWithPaths(run.directory.plan, plan);
  if (
    detected.dynamicQuorum &&
    plan.faults.some(
      (fault) => isHandover(fault) || findWait(fault, 'settled') || findWait(fault, 'recovered'),
    )
  )
    notes.push('the quorum follows the membership, so all nodes rejoin between faults');
  const changes = notes.filter((note) => note !== undefined);
  const warnings = [...changes, ...collectWarnings(plan, setup, run.options)];
  return { ...run, plan, warnings, detectedFailoverMs: detected.failoverMs };
}

/** Changes the stored plan too, so that a replay waits at least as long. */
async function raiseTimeout(run: StartedRun, { system, extensions }: OpenRun): Promise<StartedRun> {
  const timeoutMs = Math.max(0, ...extensions.map((each) => each.clientTimeoutMs ?? 0));
  if (timeoutMs <= run.plan.clients.timeoutMs) return run;
  const plan = { ...run.plan, clients: { ...run.plan.clients, timeoutMs } };
  system.setClientTimeout?.(timeoutMs);
  await writeWithPaths(run.directory.plan, plan);
  return { ...run, plan };
}

let runs = 0;

/**
 * Returns a unique name for a run's cluster. It is short because it becomes part of a socket path, whose length is
 * limited. The leading zero makes the names of disk operations treat the process id as a number, even if it has only letters.
 */
export function runName(): string {
  runs += 1;
  return `fuzz-0${process.pid.toString(36)}-${runs}`;
}
