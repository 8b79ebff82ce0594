/**
 * Runs a plan in virtual time, in memory and in this thread, with the same clients, faults, recorder and checkers as a
 * real run. Equal plans produce identical results and traces.
 */
import type { TraceEvent } from '../../base/trace-event.ts';
import { checkHistory, joinVerdicts } from '../../checkers/check.ts';
import type { Limits, Verdict } from '../../checkers/verdict.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import type { History } from '../../history/event.ts';
import { recordInMemory } from '../../history/recorder.ts';
import type { Step } from '../sim/step.ts';
import type { Failure } from '../sim/watcher.ts';
import type { WorldConfig } from '../sim/world-config.ts';
import type { System } from '../../cluster/system.ts';
import { Runner } from '../../runner/run/runner.ts';
import type { RunRecord } from '../../runner/run/run-record.ts';
import { getCustomChecks } from '../../checkers/custom-checks.ts';
import { buildHeader } from '../../runner/plan/history-header.ts';
import { decideRunVerdict, mustServe } from '../../runner/run/verdict/run-verdict.ts';
import { logVerdicts, compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { findLongOutage } from '../../runner/run/outages/long-outage.ts';
import { RunClock } from '../../runner/run/run-clock.ts';
import { simulatedSystem } from './simulated-system.ts';
import { loadWorkload } from '../../runner/setup/user-modules.ts';
import { applyCheckFlags } from '../../runner/setup/workload-checks.ts';

export interface SimulateOptions {
  /** The workload. By default, the one that the plan names is loaded. */
  readonly workload?: Workload;
  /** The number of steps between invariant checks, or 0 to disable them. The default is 1. */
  readonly invariants?: number;
  /** Receives the trace events of replicas and clients. Without it, no trace is built. */
  readonly trace?: (event: TraceEvent) => void;
  /** Whether to record every choice in `steps`. */
  readonly record?: boolean;
  /** Whether to check the history. The default is true. */
  readonly check?: boolean;
  /** Whether anomalies need their signatures, which only the slower search for evidence determines. */
  readonly needsSignatures?: boolean;
  readonly limits?: Limits;
  readonly allowMissingFaults?: boolean;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  /** Stops the simulation within a few thousand steps; `simulatePlan` then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

export interface SimulationResult {
  readonly plan: Plan;
  readonly runRecord: RunRecord;
  readonly history: History;
  readonly verdict: Verdict;
  /** The invariant violation or exception, and the step in which it occurred. */
  readonly failure: Failure | undefined;
  /** A hash that is equal for equal plans on every platform, with or without tracing. */
  readonly traceHash: string;
  readonly figures: SimulationMetrics;
  /** The configuration of the simulated cluster, with which `replay` can repeat the recorded steps. */
  readonly world: WorldConfig;
  readonly steps: readonly Step[];
}

export interface SimulationMetrics {
  /** The number of messages delivered. */
  readonly messages: number;
  /** The number of simulation steps, which include state machine inputs, message losses and crashes. */
  readonly steps: number;
  /** The number of operations that clients invoked. */
  readonly operations: number;
  /** The number of operations that changed data. */
  readonly updates: number;
  /** The virtual time from the first operation to the last final read. */
  readonly simulatedNs: number;
}

/** The step limit for the history check, which suffices for thousands of operations. */
const LIMITS: Limits = { steps: 5_000_000 };

/** Simulates a plan and checks its history. Throws a `UserError` if the plan is not for a simulated run. */
export async function simulatePlan(
  plan: Plan,
  options: SimulateOptions = {},
): Promise<SimulationResult> {
  const workload = options.workload ?? (await restoreWorkload(plan));
  const system = simulatedSystem(plan, workload, options);
  const clock = new RunClock(system);
  const recorder = recordInMemory({
    header: buildHeader(plan, workload),
    nowNs: () => clock.nowNs(),
  });
  const runner = new Runner({ plan, system, workload, clock, recorder });
  const runRecord = await runUntilAborted(runner, system, options.signal);
  const { history } = recorder;
  const { world, messages, traceHash } = system;
  const nodeLogs = system.allNodes.map((node) => ({ node, lines: system.getLog(node) }));
  const logs = logVerdicts(nodeLogs, compilePatterns(options.logPatterns));
  return {
    plan,
    runRecord,
    history,
    verdict: decideRunVerdict(
      joinVerdicts([checkIfEnabled(history, workload, options), ...logs]),
      runRecord,
      {
        allowMissingFaults: options.allowMissingFaults ?? true,
        owedFaults: plan.owedFaults,
        mustServe: mustServe(plan),
        outage: findLongOutage(plan, history.events, runRecord.faults),
      },
    ),
    failure: world.failure,
    traceHash,
    figures: {
      messages,
      steps: world.stepId,
      operations: runRecord.tally.invoked,
      updates: runRecord.updates?.succeeded ?? 0,
      simulatedNs: runRecord.durationNs,
    },
    world: world.config,
    steps: world.steps,
  };
}

async function restoreWorkload({ workload, checkFlags = {} }: Plan): Promise<Workload> {
  const loaded = await loadWorkload(workload.module ?? workload.name);
  return (await applyCheckFlags(loaded, checkFlags)).value;
}

/**
 * Runs the test until it ends or the signal aborts. An abort stops the cluster directly, because `Runner.interrupt`
 * needs virtual time to pass.
 */
async function runUntilAborted(
  runner: Runner,
  system: System,
  signal?: AbortSignal,
): Promise<RunRecord> {
  signal?.throwIfAborted();
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const abort = (): void => {
    system.finish();
    reject(signal?.reason);
  };
  signal?.addEventListener('abort', abort, { once: true });
  try {
    return await Promise.race([runner.run(), aborted]);
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}

function checkIfEnabled(
  history: History,
  workload: Workload,
  { check = true, limits = LIMITS, needsSignatures = false }: SimulateOptions,
): Verdict {
  if (!check) return { valid: true, checker: 'none', operations: 0, keys: 0 };
  const options = { ...getCustomChecks(workload), limits };
  const verdict = checkHistory(history, { ...options, verdictOnly: true });
  return needsSignatures && verdict.valid === false ? checkHistory(history, options) : verdict;
}
