/**
 * The final phase of a run, in which all faults are healed and the cluster must quiesce.
 *
 * This checks liveness: every pending request must complete, as must a read of every key at every node, and then every
 * key must be quiescent everywhere.
 */
import type { MachineStatus } from '../protocols/status.ts';
import { nodeName } from '../../base/node-name.ts';
import { random } from '../../base/random.ts';
import { Driver } from './driver.ts';
import type { Host } from './host.ts';
import { CALM } from './network.case.ts';
import { Network } from './network.ts';
import { finalReads } from './requests.case.ts';
import { NO_DEADLINE } from './step.ts';
import type { Failure } from './watcher.ts';
import type { World } from './world.ts';

/** The first client id for the final reads. It must be below the process stride. */
const FINAL_CLIENT = 5000;

/**
 * A node that was read before the last update reached it may stay in a state that only a request resolves, so the reads
 * are repeated.
 */
const ROUNDS = 3;

export interface SettleOptions {
  /** The key states, as `status` counts them, that are quiescent. The default is `V`. */
  readonly restful?: readonly string[];
  /**
   * Whether the protocol readmits nodes and never goes idle. Every running node must then serve, or report why it never
   * will, before the final reads, and only serving nodes must quiesce.
   */
  readonly rejoins?: boolean;
  /** The time limit for each phase, in true µs. */
  readonly withinUs: number;
  /** The step limit for all phases together. */
  readonly maxSteps?: number;
}

/** Lets the world quiesce. Returns a liveness failure, or any other failure that occurs meanwhile. */
export function settle(world: World, options: SettleOptions): Failure | undefined {
  if (world.failure) return world.failure;
  const driver = new Driver(world, new Network(world.hosts.length, CALM, random(0)));
  const lastStep = world.stepId + (options.maxSteps ?? 20_000);
  const runUntil = (done: () => boolean): void => {
    driver.run(world.atUs + options.withinUs, () => done() || world.stepId > lastStep);
  };
  const answered = (): boolean => world.ledger.open.size === 0;
  const restful = new Set(options.restful ?? ['V']);
  const present = (): boolean => options.rejoins !== true || absent(world) === undefined;
  const silent = (): boolean => options.rejoins === true || world.inFlight.size === 0;
  runUntil(() => present() && answered());
  for (let round = 0; round < ROUNDS && answered(); round++) {
    if (round > 0 && unrest(world, restful) === undefined) break;
    readEverything(world);
    runUntil(answered);
    runUntil(() => present() && silent() && unrest(world, restful) === undefined);
  }
  if (world.failure) return world.failure;
  const message =
    (options.rejoins ? absent(world) : undefined) ?? unanswered(world) ?? unrest(world, restful);
  if (message === undefined) return undefined;
  return (world.failure = { kind: 'progress', name: 'progress', message, step: world.stepId });
}

function readEverything(world: World): void {
  const up = world.hosts.filter((host) => host.up).map((host) => host.id);
  finalReads(up, world.config.keys.length).forEach(({ node, op }, i) => {
    if (!world.failure) world.request(node, FINAL_CLIENT + i, op, NO_DEADLINE);
  });
}

/** Describes a running node that is not serving and has not reported a permanent reason. */
function absent(world: World): string | undefined {
  for (const host of world.hosts) {
    const { state } = statusOf(world, host);
    if (host.up && !AT_REST.has(state))
      return `${nodeName(host.id)} is ${state} after all faults were healed`;
  }
  return undefined;
}

/** The key counts that are totals rather than states. */
const NO_STATES: ReadonlySet<string> = new Set(['all', 'present']);
const AT_REST: ReadonlySet<string> = new Set(['serving', 'left', 'lost']);

function statusOf(world: World, host: Host): MachineStatus {
  return world.protocol.machine.status(host.state, world.nowUs(host.id));
}

function unanswered(world: World): string | undefined {
  for (const [id, { node, op }] of world.ledger.open)
    return `request ${id} (${op.f} k${op.key} at ${nodeName(node)}) has no response after all faults were healed`;
  return undefined;
}

function unrest(world: World, restful: ReadonlySet<string>): string | undefined {
  for (const host of world.hosts) {
    if (!host.up) continue;
    const { keys, state: standing } = statusOf(world, host);
    // Leftover state on a node that will never serve again is irrelevant.
    if (standing === 'lost' || standing === 'left') continue;
    for (const [state, count] of Object.entries(keys))
      if (count > 0 && !NO_STATES.has(state) && !restful.has(state))
        return `${nodeName(host.id)} has ${count} key(s) in state ${state} after all faults were healed`;
  }
  return undefined;
}
