/** Runs one seeded scenario: its clients and faults, then quiescence, then the history check. */
import { MEMBERSHIP_TIMING } from '../protocols/membership/timing.ts';
import type { NodeId } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { Timing } from '../protocols/machine.ts';
import { Driver } from './driver.ts';
import { LossyNetwork } from './network.case.ts';
import { checkWorldHistory, type HistoryCheck, type ReplayOptions } from './replay.ts';
import type { ScenarioFault, Scenario } from './scenario.case.ts';
import { settle } from './settle.case.ts';
import { SimulatedClients } from './simulated-clients.case.ts';
import type { Failure } from './watcher.ts';
import { World, type WorldOptions } from './world.ts';

export interface RunOptions extends WorldOptions {
  readonly checkHistory?: HistoryCheck;
  /** The quiescent key states; see `settle`. */
  readonly quiescentStates?: readonly string[];
  /** Whether to heal and quiesce after the last request. The default is true. */
  readonly settle?: boolean;
  /** The step limit for quiescence; see `settle`. */
  readonly maxSettleSteps?: number;
  /** Whether nodes rejoin automatically; see `settle`. */
  readonly rejoins?: boolean;
  /** The nodes that are not restarted when the faults are healed. */
  readonly staysDown?: readonly NodeId[];
  /** Does what a membership service eventually would, before the cluster must quiesce. */
  readonly heal?: (world: World) => void;
}

export interface Run {
  readonly world: World;
  readonly failure: Failure | undefined;
  /** The number of messages delivered before healing. */
  readonly delivered: number;
}

/** Runs a scenario. The same scenario always produces the same steps. */
export function simulate(protocol: Protocol, scenario: Scenario, options: RunOptions = {}): Run {
  const world = new World(protocol, scenario.world, options);
  const driver = createDriver(world, scenario);
  const clients = new SimulatedClients(driver, scenario);
  scheduleFaults(driver, scenario);
  driver.run(scenario.endUs ?? longestUs(scenario), () => clients.done);
  healAndSettle(world, options);
  checkWorldHistory(world, options);
  return { world, failure: world.failure, delivered: driver.delivered };
}

/** Attaches a driver with the scenario's network and disks. */
export function createDriver(world: World, scenario: Scenario): Driver<LossyNetwork> {
  return new Driver(world, createNetwork(scenario), createFsyncLatency(scenario));
}

/** The operations on the processes of the nodes. */
type Processes = Record<'crash' | 'restart', (node: NodeId, flag?: boolean) => unknown>;

export function scheduleFaults(
  driver: Driver<LossyNetwork>,
  scenario: Scenario,
  processes: Processes = driver.world,
): void {
  for (const fault of scenario.disturbances) injectFault(driver, fault, processes);
}

/** Converts run options into the equivalent replay options. */
export function toReplayOptions<O extends RunOptions>(options: O): O & ReplayOptions {
  return { ...options, quiesce: (world) => healAndSettle(world, options) };
}

/** Heals all faults and lets the world quiesce. */
export function healAndSettle(world: World, options: RunOptions): void {
  for (const { id, up } of world.hosts)
    if (!up && !options.staysDown?.includes(id)) world.restart(id);
  if (!world.failure) options.heal?.(world);
  if (options.settle !== false)
    settle(world, {
      withinUs: quiescenceTimeoutUs(world.config.timing),
      ...(options.rejoins && { rejoins: true, withinUs: rejoinTimeoutUs(world.config.timing) }),
      ...(options.quiescentStates && { quiescentStates: options.quiescentStates }),
      ...(options.maxSettleSteps && { maxSteps: options.maxSettleSteps }),
    });
}

/** Returns the time in µs within which a healed system must quiesce. */
function quiescenceTimeoutUs(timing: Timing): number {
  return 200 * (waitsUs(timing) + (timing['roundTripUs'] ?? 0));
}

/** Returns the total time in µs that a request may wait when membership is fixed. */
function waitsUs(timing: Timing): number {
  const waits = Object.entries(timing).filter(
    ([name]) => !(name in MEMBERSHIP_TIMING) && name !== 'roundTripUs',
  );
  return waits.reduce((sum, [, us]) => sum + us, 0);
}

/** Returns the time in µs within which removed nodes must rejoin and the cluster must quiesce. */
function rejoinTimeoutUs(timing: Timing): number {
  const { suspectUs = 0, leaseUs = 0, stepUs = 0, stableUs = 0 } = timing;
  return quiescenceTimeoutUs(timing) + 20 * (suspectUs + leaseUs + stepUs + stableUs);
}

function longestUs(scenario: Scenario): number {
  const { timing } = scenario.world;
  return scenario.requests * 20 * (waitsUs(timing) + scenario.thinkUs);
}

function createNetwork({ world, links, seed }: Scenario): LossyNetwork {
  return new LossyNetwork(world.nodes, links, random(seed).split('network'));
}

function createFsyncLatency({ seed, fsyncUs }: Scenario): (() => number) | undefined {
  if (fsyncUs === undefined) return undefined;
  const rng = random(seed).split('fsync');
  return () => 1 + rng.below(fsyncUs);
}

function injectFault(
  driver: Driver<LossyNetwork>,
  fault: ScenarioFault,
  processes: Processes,
): void {
  const { world, network } = driver;
  const untilUs = fault.atUs + fault.forUs;
  switch (fault.kind) {
    case 'cut':
      driver.at(fault.atUs, () => fault.links.forEach(([from, to]) => network.cut(from, to)));
      driver.at(untilUs, () => fault.links.forEach(([from, to]) => network.heal(from, to)));
      break;
    case 'stall':
      driver.at(fault.atUs, () => driver.stall(fault.node, untilUs));
      break;
    case 'crash':
      driver.at(fault.atUs, () => processes.crash(fault.node, fault.synced));
      driver.at(untilUs, () => processes.restart(fault.node, fault.empty));
      break;
    case 'admin':
      driver.at(fault.atUs, () => world.admin(fault.node, fault.words));
      break;
  }
}
