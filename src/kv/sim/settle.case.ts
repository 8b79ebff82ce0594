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
import { RELIABLE_LINK } from './network.case.ts';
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
  readonly quiescentStates?: readonly string[];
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
  const driver = new Driver(world, new Network(world.hosts.length, RELIABLE_LINK, random(0)));
  const lastStep = world.stepId + (options.maxSteps ?? 20_000);
  const runUntil = (done: () => boolean): void => {
    driver.run(world.atUs + options.withinUs, () => done() || world.stepId > lastStep);
  };
  const allCompleted = (): boolean => world.ledger.open.size === 0;
  const quiescentStates = new Set(options.quiescentStates ?? ['V']);
  const present = (): boolean => options.rejoins !== true || findIdleNode(world) === undefined;
  const silent = (): boolean => options.rejoins === true || world.inFlight.size === 0;
  runUntil(() => present() && allCompleted());
  for (let round = 0; round < ROUNDS && allCompleted(); round++) {
    if (round > 0 && findBusyKey(world, quiescentStates) === undefined) break;
    readEverything(world);
    runUntil(allCompleted);
    runUntil(() => present() && silent() && findBusyKey(world, quiescentStates) === undefined);
  }
  if (world.failure) return world.failure;
  const message =
    (options.rejoins ? findIdleNode(world) : undefined) ??
    findPendingRequest(world) ??
    findBusyKey(world, quiescentStates);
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
function findIdleNode(world: World): string | undefined {
  for (const host of world.hosts) {
    const { state } = nodeStatusOf(world, host);
    if (host.up && !QUIESCENT.has(state))
      return `${nodeName(host.id)} is ${state} after all faults were healed`;
  }
  return undefined;
}

/** The key counts that are totals rather than states. */
const TOTAL_COUNTS: ReadonlySet<string> = new Set(['all', 'present']);
const QUIESCENT: ReadonlySet<string> = new Set(['serving', 'left', 'lost']);

function nodeStatusOf(world: World, host: Host): MachineStatus {
  return world.protocol.machine.status(host.state, world.nowUs(host.id));
}

function findPendingRequest(world: World): string | undefined {
  for (const [id, { node, op }] of world.ledger.open)
    return `request ${id} (${op.f} k${op.key} at ${nodeName(node)}) has no response after all faults were healed`;
  return undefined;
}

function findBusyKey(world: World, quiescentStates: ReadonlySet<string>): string | undefined {
  for (const host of world.hosts) {
    if (!host.up) continue;
    const { keys, state } = nodeStatusOf(world, host);
    // Leftover state on a node that will never serve again is irrelevant.
    if (state === 'lost' || state === 'left') continue;
    for (const [state, count] of Object.entries(keys))
      if (count > 0 && !TOTAL_COUNTS.has(state) && !quiescentStates.has(state))
        return `${nodeName(host.id)} has ${count} key(s) in state ${state} after all faults were healed`;
  }
  return undefined;
}
