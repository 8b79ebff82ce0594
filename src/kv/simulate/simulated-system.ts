/** The simulated cluster that a plan asks for. */
import type { TraceEvent } from '../../base/trace-event.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../../harness/clients/workload.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { SimSystem } from '../sim/sim-system.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import { wireOf } from '../codec/wire-of.ts';

export interface SimulatedSystemOptions {
  /** The machines' invariants are checked after every this many steps; 0: never. Default 1. */
  readonly invariants?: number | undefined;
  readonly trace?: ((event: TraceEvent) => void) | undefined;
  /** True: keeps the steps of the world. */
  readonly record?: boolean | undefined;
  /** Called once, when the system is stopped. */
  readonly onStop?: (() => Promise<void>) | undefined;
}

/** Steps that run before this thread turns to its other work: a few ms. */
const STRETCH = 5_000;

/** Returns when all nodes serve. Throws a `UserError` for a plan that is not of a simulated run. */
export function simulatedSystem(
  plan: Plan,
  workload: Pick<Workload, 'elementBytes' | 'numbered'>,
  { invariants = 1, trace, record = false, onStop }: SimulatedSystemOptions = {},
): SimSystem {
  const protocol = loadProtocol(plan.protocol);
  if (protocol === undefined || plan.sim === undefined)
    throw new UserError(
      `this plan is one of the runtime "${plan.runtime}", for the system ${plan.system}.`,
      'The simulator runs our own replicas: --runtime sim.',
    );
  const system = new SimSystem({
    protocol,
    nodes: plan.nodes,
    seed: plan.seed,
    conditions: plan.sim,
    options: plan.options,
    ...(plan.mode !== undefined && { mode: plan.mode.name }),
    bugs: plan.bugs,
    timeScale: plan.timing.scale,
    clientTimeoutMs: plan.clients.timeoutMs,
    wire: wireOf(plan, workload),
    invariants,
    record,
    trace,
    onStop,
    stretch: STRETCH,
    breathe: () => new Promise((resolve) => setImmediate(resolve)),
  });
  system.ready();
  return system;
}
