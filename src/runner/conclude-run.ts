/** Checks a recorded run, stops its system and writes its results. */
import { raceAbort } from '../base/aborted.ts';
import { joinVerdicts } from '../checkers/check.ts';
import { findKnownFailures, revealUnknown } from '../checkers/known-failures.ts';
import type { Verdict } from '../checkers/verdict.ts';
import { writeAtomically } from '../history/write-atomically.ts';
import { describeOutage } from './requirements/required-service.ts';
import type { BestEffort } from './run/best-effort.ts';
import { checkRecording } from './run/verdict/check-recording.ts';
import type { RunContext } from './run/verdict/run-facts.ts';
import type { Recording } from './run/record-run.ts';
import { findLongOutage } from './run/outages/long-outage.ts';
import { collectPanics } from './run/verdict/review-logs.ts';
import { decideRunVerdict, mustServe } from './run/verdict/run-verdict.ts';
import { findUnpromisedDamage } from './run/verdict/damaged-nodes.ts';
import { ignoresFailedSyncs } from './run/verdict/failed-syncs.ts';
import { nameOwnStall } from './run/verdict/own-stall.ts';
import { suggestLeaderOnly } from './run/results/leader-only-hint.ts';
import { readLogExcerpt } from './run/logs/log-excerpt.ts';
import { explainVerdict } from './run/start/start-hints.ts';
import { redactLogs } from '../history/log-files.ts';
import { logTails } from './run/logs/run-logs.ts';
import { listFaultsUnderLoad } from './run/run-record.ts';
import { distortsWaits } from '../nemesis/kinds/clock.ts';
import { checkNodeLogs } from '../checkers/analyze/node-logs.ts';
import { formatRepeatCommand } from './plan/plan-request.ts';
import { listWorkloadEvents } from './clients/send.ts';
import { findDamage, mayExhaustSpace } from './run/verdict/payload-verdict.ts';
import { nameDiskOperations } from './run/verdict/name-disk-operations.ts';
import { readSamples } from './run/results/read-samples.ts';
import { makeResults, type Results } from './run/results/results.ts';
import { hasHandovers } from '../nemesis/fault.ts';
import { narrowPlan } from './plan/caveat.ts';
import { ruleOutFailover } from './run/results/rule-out-failover.ts';
import { declaresFailedSyncs, findModeTarget } from './plan/plan-context.ts';
import { isFailedRecovery } from './run/verdict/unknown-reasons.ts';
import { listShortfalls } from './run/results/load-shortfall.ts';
import { listUntestedFaults } from './run/results/untested-faults.ts';

import type { ChartInput, FuzzResult, StartedRun } from './fuzz-types.ts';
import type { OpenRun } from './run/run-extension.ts';
import { findEnumeration } from './plan/run-traits.ts';

/** `opened` is absent if an extension has performed the run elsewhere. */
export async function concludeRun(
  recorded: Recording,
  run: StartedRun,
  opened: OpenRun | undefined,
): Promise<FuzzResult> {
  const { plan, directory, options, observer } = run;
  const { runRecord, history, loopDelay, beganUs, attempts, traceHash } = recorded;
  observer.onChecking?.();
  // The logs are read while the nodes still run, because hermes' own shutdown of the cluster is not under test.
  const panics = await attempts.try("reading the nodes' logs", () => collectPanics(run, runRecord));
  const tails = logTails(directory.nodes);
  const target = findModeTarget(plan.mode?.name, run.setup.context);
  const failover = await ruleOutFailover(plan, runRecord, target, opened?.system.infos);
  // A server may print a long crash report after the line that names the cause.
  const spaceReports = mayExhaustSpace(plan)
    ? [...new Set(history.events.map(({ error }) => error)), logTails(directory.nodes, Infinity)]
    : undefined;
  // Shrinking runs many stored plans, and needs only their verdicts.
  const explained = await attempts.try('searching for an interleaving', async () =>
    options.plan === undefined
      ? opened?.extensions.find((each) => each.explain)?.explain?.(history, options.interrupt)
      : undefined,
  );
  const stop = (): Promise<{ readonly left: readonly string[] } | undefined> =>
    attempts.try('stopping the cluster', async () => opened?.stop());
  const earlyStop = options.keep === 'never' ? stop() : undefined;
  const checked = await raceAbort(checkRecording(recorded, run), options.abort);
  const historyVerdict =
    checked.valid === false && explained !== undefined
      ? { ...checked, anomalies: checked.anomalies.with(0, explained) }
      : checked;
  const decide = (logs: readonly Verdict[]): Verdict =>
    decideVerdict(joinVerdicts([historyVerdict, ...logs]), recorded, { panics, spaceReports }, run);
  // Nodes may still write to their logs while they stop, so a verdict on the logs must wait for that.
  const early = (options.logPatterns ?? []).length === 0 ? decide([]) : undefined;
  if (early !== undefined) observer.onVerdict?.(early);
  await earlyStop;
  await attempts.try('timestamping the logs', () => run.logWatcher?.save());
  await attempts.try('masking secrets in the logs', () => redactLogs(directory.nodes));
  const logs = await checkNodeLogs(directory.history, options.logPatterns);
  const verdict = early ?? decide(logs);
  const { context, extensions } = run.setup;
  if (
    opened &&
    (options.keep === 'always' || (options.keep === 'on-failure' && verdict.valid !== true))
  )
    await attempts.try('keeping the cluster', async () => opened.system.keep?.());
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
  // A stored plan has no request, and a suite paces its own commands.
  const isRequested = options.plan === undefined && plan.suite?.mode !== 'commands';
  const shortfalls = isRequested
    ? listShortfalls(run.setup.request, runRecord, listWorkloadEvents(history.events))
    : [];
  const outage = runRecord.longOutage && describeOutage(runRecord.longOutage);
  // Another finding may decide the verdict, and the summary must name the outage even then.
  if (outage && !(verdict.valid === 'unknown' && verdict.why.includes(outage)))
    shortfalls.push(outage);
  const results = makeResults({
    plan: narrowPlan(plan, failover),
    verdict,
    runRecord,
    shortfalls,
    events: history.events,
    workload: context.workload,
    loopDelay,
    traceHash,
    directory,
    again:
      options.plan === undefined
        ? formatRepeatCommand(
            run.setup.request,
            plan.seed,
            options,
            extensions.find((each) => each.impliedOptions)?.impliedOptions,
          )
        : `hermes replay ${directory.dir}`,
    left: stopResult?.left ?? [],
    logs: isFailedRecovery(verdict) ? tails : undefined,
    fixedLeader: target.fixedLeader,
    known: findKnownFailures(verdict, options.knownSignatures),
    servers: opened?.system.servers,
    untested:
      verdict.valid === true
        ? listUntestedFaults(plan, listFaultsUnderLoad(runRecord), context)
        : undefined,
  });
  const needsReplay =
    verdict.valid === false &&
    (options.needsReplay?.(verdict.anomalies) ?? options.plan === undefined);
  const added: Partial<Results> = {};
  for (const extension of extensions)
    Object.assign(
      added,
      await extension.addResults?.(run, {
        results,
        history,
        logTails: tails,
        needsReplay,
        attempts,
      }),
    );
  const finalResults = await writeRun({ ...results, ...added }, chartInput, run, attempts);
  return { plan, results: finalResults, verdict, history, directory };
}

/** Combines the verdict of the checkers with what else happened in the run, and adds hints and evidence to its text. */
function decideVerdict(
  checked: Verdict,
  { runRecord, history, loopDelay }: Recording,
  fromLogs: Pick<RunContext, 'panics' | 'spaceReports'>,
  { plan, options, setup: { context, extensions, unmet } }: StartedRun,
): Verdict {
  const runVerdict = decideRunVerdict(checked, runRecord, {
    isSystematic: (findEnumeration(plan, context) ?? 'also') !== 'also',
    owedFaults: plan.owedFaults,
    allowMissingFaults: options.allowMissingFaults || options.several === true,
    standsAlone: options.several !== true && options.plan === undefined,
    mustServe: mustServe(plan),
    ...fromLogs,
    services: plan.services,
    outage: findLongOutage(
      plan,
      listWorkloadEvents(history.events),
      listFaultsUnderLoad(runRecord),
    ),
    outlastMs: plan.outlastMs,
    // With one operation per key, the user relies on the faults alone.
    needsContention:
      context.workload.needsContention === true &&
      (plan.workload.opsPerKey > 1 || plan.faults.length === 0),
    hasHandovers: hasHandovers(plan.faults),
    schedule: plan,
    unmet,
    canFailOver:
      (plan.services?.groups.flat() ?? plan.nodes).length > 1 &&
      findModeTarget(plan.mode?.name, context).fixedLeader !== true,
    // With --expect, the user names the guarantee, so it does not matter what the system promises.
    unpromisedDamage:
      plan.expect === undefined
        ? findUnpromisedDamage(runRecord, context.subject.target)
        : undefined,
    trustsCache:
      !declaresFailedSyncs(plan.mode?.name, context) &&
      plan.expect === undefined &&
      !ignoresFailedSyncs(runRecord.faults, plan.nodes),
    distortsWaits: distortsWaits(context.subject.target),
    damagedValue: plan.workload.payloads || runRecord.bulkBytes ? findDamage(history) : undefined,
  });
  const amended = extensions.reduce(
    (inner, each) => each.amendVerdict?.(inner, history) ?? inner,
    runVerdict,
  );
  const revealed = revealUnknown(amended, options.knownSignatures);
  const hinted = explainVerdict(suggestLeaderOnly(revealed, plan, runRecord), plan, context);
  const verdict = nameOwnStall(nameDiskOperations(hinted, runRecord, history), loopDelay.maxMs);
  if (verdict.valid !== true) return verdict;
  return { ...verdict, succeeded: history.events.filter(({ type }) => type === 'ok').length };
}

/**
 * Writes the chart, the report and the results. The notes of the returned results list any file that could not be
 * written.
 */
async function writeRun(
  initial: Results,
  chartInput: ChartInput,
  { directory, options: { draw, page } }: StartedRun,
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
  if (draw !== undefined)
    await write('throughput', () => draw({ ...chartInput, anomalies: initial.anomalies }));
  if (page !== undefined) {
    const logs = await attempts.try("reading the nodes' logs", () =>
      readLogExcerpt(directory, chartInput, initial),
    );
    await write('report', () => page({ ...chartInput, results: results(), logs }));
  }
  await write('results', () => `${JSON.stringify(results(), null, 2)}\n`);
  return results();
}
