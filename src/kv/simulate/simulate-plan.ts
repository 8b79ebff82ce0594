/**
 * Runs a plan in virtual time, in this thread and in memory, with the clients, faults, recorder and checkers of real
 * runs. Equal plans give equal results, to the last byte of their traces.
 */
import type { TraceEvent } from '../../base/trace-event.ts';
import { checkHistory, joinVerdicts } from '../../checkers/check.ts';
import type { Limits, Verdict } from '../../checkers/verdict.ts';
import type { Workload } from '../../harness/clients/workload.ts';
import type { History } from '../../history/event.ts';
import { recordInMemory } from '../../history/recorder.ts';
import type { Step } from '../sim/step.ts';
import type { Failure } from '../sim/watcher.ts';
import type { WorldConfig } from '../sim/world-config.ts';
import type { System } from '../../harness/target.ts';
import { Drive } from '../../harness/runner/drive.ts';
import type { Driven } from '../../harness/runner/driven.ts';
import { headerOf } from '../../harness/runner/history-header.ts';
import { judge } from '../../harness/runner/judge.ts';
import { logVerdicts, patternsOf } from '../../checkers/analyze/log-patterns.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import { RunClock } from '../../harness/runner/run-clock.ts';
import { simulatedSystem } from './simulated-system.ts';
import { loadWorkload } from '../../harness/plan/user-modules.ts';

export interface SimulateOptions {
  /** Absent: the one that the plan names is loaded. */
  readonly workload?: Workload;
  /** The machines' invariants are checked after every this many steps; 0: never. Default 1. */
  readonly invariants?: number;
  /** Gets what replicas and clients do; absent: no time is spent on it. */
  readonly trace?: (event: TraceEvent) => void;
  /** True: `steps` holds every choice that was made. */
  readonly record?: boolean;
  /** False: the history is not judged. */
  readonly check?: boolean;
  readonly limits?: Limits;
  readonly allowMissingFaults?: boolean;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  /** Stops the simulation within a few thousand steps; `simulatePlan` then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

export interface Simulated {
  readonly plan: Plan;
  readonly driven: Driven;
  readonly history: History;
  readonly verdict: Verdict;
  /** The invariant that broke, or the machine that threw, and at which step. */
  readonly failure: Failure | undefined;
  /** Equal for equal plans, on every machine, with and without a trace. */
  readonly traceHash: string;
  readonly figures: SimulatedFigures;
  /** The simulated world and, with `record`, its steps: `replay` takes them again. */
  readonly world: WorldConfig;
  readonly steps: readonly Step[];
}

export interface SimulatedFigures {
  /** Messages handed to machines. */
  readonly messages: number;
  /** Inputs given to machines, and other steps of the world. */
  readonly steps: number;
  /** Operations that clients invoked. */
  readonly operations: number;
  /** Virtual time from the first operation to the last look. */
  readonly simulatedNs: number;
}

/** Steps that a check may take: enough for histories of thousands of operations. */
const LIMITS: Limits = { steps: 5_000_000 };

/** Throws a `UserError` for a plan that is not of a simulated run. */
export async function simulatePlan(plan: Plan, options: SimulateOptions = {}): Promise<Simulated> {
  const { module, name } = plan.workload;
  const workload = options.workload ?? (await loadWorkload(module ?? name)).value;
  const system = simulatedSystem(plan, workload, options);
  const clock = new RunClock(system);
  const recorder = recordInMemory({
    header: headerOf(plan, workload),
    nowNs: () => clock.nowNs(),
  });
  const drive = new Drive({ plan, system, workload, clock, recorder });
  const driven = await runUntilAborted(drive, system, options.signal);
  const { history } = recorder;
  const { world, messages, traceHash } = system;
  const nodeLogs = system.allNodes.map((node) => ({ node, lines: system.logOf(node) }));
  const logs = logVerdicts(nodeLogs, patternsOf(options.logPatterns));
  return {
    plan,
    driven,
    history,
    verdict: judge(joinVerdicts([checkedOf(history, options), ...logs]), driven, {
      allowMissingFaults: options.allowMissingFaults ?? true,
      mustServe: true,
    }),
    failure: world.failure,
    traceHash,
    figures: {
      messages,
      steps: world.stepId,
      operations: driven.tally.invoked,
      simulatedNs: driven.durationNs,
    },
    world: world.config,
    steps: world.steps,
  };
}

/** The system is stopped directly, because `Drive.interrupt` needs virtual time to pass. */
async function runUntilAborted(
  drive: Drive,
  system: System,
  signal?: AbortSignal,
): Promise<Driven> {
  signal?.throwIfAborted();
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const abort = (): void => {
    system.finish();
    reject(signal?.reason);
  };
  signal?.addEventListener('abort', abort, { once: true });
  try {
    return await Promise.race([drive.run(), aborted]);
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}

function checkedOf(history: History, { check = true, limits = LIMITS }: SimulateOptions): Verdict {
  if (check) return checkHistory(history, { limits, verdictOnly: true });
  return { valid: true, checker: 'none', operations: 0, keys: 0 };
}
