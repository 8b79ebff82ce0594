/** Builds the simulated cluster that a plan describes. */
import type { TraceEvent } from '../../base/trace-event.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import { restoreOptions } from '../protocols/protocol.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { scaleLimits } from '../sim/link-limits.ts';
import { SimSystem } from '../sim/sim-system.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { encodingForPlan } from '../codec/plan-encoding.ts';

export interface SimulatedSystemOptions {
  /** The number of steps between invariant checks, or 0 to disable them. The default is 1. */
  readonly invariants?: number | undefined;
  readonly trace?: ((event: TraceEvent) => void) | undefined;
  /** Whether to record the simulation's steps, so that they can be replayed and shrunk. */
  readonly record?: boolean | undefined;
  /** Called once when the system is stopped. */
  readonly onStop?: (() => Promise<void>) | undefined;
}

/** The number of simulation steps between yields to the event loop. That many steps take a few milliseconds. */
const STEPS_PER_SLICE = 5_000;

/**
 * Starts the simulated cluster for a plan and runs it until all nodes are serving. Throws a `UserError` if the plan is
 * not for a simulated run.
 */
export function simulatedSystem(
  plan: Plan,
  workload: Pick<Workload, 'elementBytes' | 'numbered'>,
  { invariants = 1, trace, record = false, onStop }: SimulatedSystemOptions = {},
): SimSystem {
  const protocol = loadProtocol(plan.protocol);
  if (protocol === undefined || plan.sim === undefined)
    throw new UserError(
      `Cannot simulate this plan: it is for ${plan.system} on the runtime "${plan.runtime}".`,
      'The simulator runs only the built-in store, with --runtime sim.',
    );
  const limits =
    plan.sim.limits && scaleLimits(plan.sim.limits, plan.workload.valueBytes, plan.options);
  const batching = limits && 'batchBytes' in protocol.options && { batchBytes: limits.batchBytes };
  const system = new SimSystem({
    protocol,
    nodes: plan.nodes,
    seed: plan.seed,
    conditions: { ...plan.sim, ...(limits && { limits }) },
    regions: plan.regions,
    options: { ...batching, ...restoreOptions(protocol, plan.options, plan.revision) },
    ...(plan.mode !== undefined && { mode: plan.mode.name }),
    bugs: plan.bugs,
    timeScale: plan.timing.scale,
    clientTimeoutMs: plan.clients.timeoutMs,
    encoding: encodingForPlan(plan, workload),
    invariants,
    record,
    trace,
    onStop,
    stepsPerSlice: STEPS_PER_SLICE,
    yieldToEventLoop: () => new Promise((resolve) => setImmediate(resolve)),
  });
  system.ready();
  return system;
}
