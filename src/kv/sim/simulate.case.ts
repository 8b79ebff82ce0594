/** Runs one seeded scenario: its clients and faults, then quiescence, then the history check. */
import { MEMBERSHIP_TIMING } from '../protocols/membership/timing.ts';
import { random } from '../../base/random.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { Timing } from '../protocols/machine.ts';
import { Driver } from './driver.ts';
import { LossyNetwork } from './network.case.ts';
import { judge, type Judge, type ReplayOptions } from './replay.ts';
import type { Disturbance, Scenario } from './scenario.case.ts';
import { settle } from './settle.case.ts';
import { SimulatedClients } from './simulated-clients.case.ts';
import type { Failure } from './watcher.ts';
import { World, type WorldOptions } from './world.ts';

export interface RunOptions extends WorldOptions {
  readonly judge?: Judge;
  /** The quiescent key states; see `settle`. */
  readonly restful?: readonly string[];
  /** Whether to heal and quiesce after the last request. The default is true. */
  readonly settle?: boolean;
  /** The step limit for quiescence; see `settle`. */
  readonly maxSettleSteps?: number;
  /** Whether nodes rejoin automatically; see `settle`. */
  readonly rejoins?: boolean;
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
  const driver = new Driver(world, networkOf(scenario), fsyncOf(scenario));
  const clients = new SimulatedClients(driver, scenario);
  for (const disturbance of scenario.disturbances) disturb(driver, disturbance);
  driver.run(scenario.endUs ?? longestUs(scenario), () => clients.done);
  comeToRest(world, options);
  judge(world, options);
  return { world, failure: world.failure, delivered: driver.delivered };
}

/** Converts run options into the equivalent replay options. */
export function againWith<O extends RunOptions>(options: O): O & ReplayOptions {
  return { ...options, comeToRest: (world) => comeToRest(world, options) };
}

/** Heals all faults and lets the world quiesce. */
function comeToRest(world: World, options: RunOptions): void {
  for (const host of world.hosts) if (!host.up) world.restart(host.id);
  if (!world.failure) options.heal?.(world);
  if (options.settle !== false)
    settle(world, {
      withinUs: patience(world.config.timing),
      ...(options.rejoins && { rejoins: true, withinUs: absence(world.config.timing) }),
      ...(options.restful && { restful: options.restful }),
      ...(options.maxSettleSteps && { maxSteps: options.maxSettleSteps }),
    });
}

/** Returns the time in µs within which a healed system must quiesce. */
function patience(timing: Timing): number {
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
function absence(timing: Timing): number {
  const { suspectUs = 0, leaseUs = 0, stepUs = 0, stableUs = 0 } = timing;
  return patience(timing) + 20 * (suspectUs + leaseUs + stepUs + stableUs);
}

function longestUs(scenario: Scenario): number {
  const { timing } = scenario.world;
  return scenario.requests * 20 * (waitsUs(timing) + scenario.thinkUs);
}

function networkOf({ world, links, seed }: Scenario): LossyNetwork {
  return new LossyNetwork(world.nodes, links, random(seed).split('network'));
}

function fsyncOf({ seed, fsyncUs }: Scenario): (() => number) | undefined {
  if (fsyncUs === undefined) return undefined;
  const chance = random(seed).split('fsync');
  return () => 1 + chance.below(fsyncUs);
}

function disturb(driver: Driver<LossyNetwork>, what: Disturbance): void {
  const { world, network } = driver;
  const untilUs = what.atUs + what.forUs;
  switch (what.kind) {
    case 'cut':
      driver.at(what.atUs, () => what.links.forEach(([from, to]) => network.cut(from, to)));
      driver.at(untilUs, () => what.links.forEach(([from, to]) => network.heal(from, to)));
      break;
    case 'stall':
      driver.at(what.atUs, () => driver.stall(what.node, untilUs));
      break;
    case 'crash':
      driver.at(what.atUs, () => world.crash(what.node, what.synced));
      driver.at(untilUs, () => world.restart(what.node, what.empty));
      break;
    case 'admin':
      driver.at(what.atUs, () => world.admin(what.node, what.words));
      break;
  }
}
