/** Crashes all nodes of a durable cluster at chosen moments of a scenario with dynamic membership. */
import type { NodeId } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { View } from '../protocols/membership.ts';
import type { MembershipState } from '../protocols/membership/state.ts';
import type { MembershipTiming } from '../protocols/membership/timing.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { DiskDamage } from './disk-damage.case.ts';
import type { Driver } from './driver.ts';
import { OPTIONS, RANDOMIZED_OPTIONS } from './hermes.case.ts';
import { type FaultType, drawMembership, isLost } from './membership.case.ts';
import { checkWorldHistory } from './replay.ts';
import type { Scenario } from './scenario.case.ts';
import { createDriver, healAndSettle, scheduleFaults } from './simulate.case.ts';
import { SimulatedClients } from './simulated-clients.case.ts';
import { World, type WorldOptions } from './world.ts';

/** The conditions in which a crash may be due. Each is tested after every step. */
const MOMENTS = {
  'any time': () => true,
  'a sync': (world) => world.hosts.some(({ up, disk }) => up && disk.lsn > disk.durableLsn),
  'a view change': (world) =>
    listRunning(world).some(({ acceptor, waiting }) => acceptor?.accepted || waiting),
  'a state transfer': (world) => listRunning(world).some(({ chosen }) => chosen.shadow.length > 0),
  'a sweep': (world) => listRunning(world).some(({ sweep }) => sweep?.heldSinceUs),
  'a checkpoint': (world) => world.hosts.some(({ up, disk }) => up && disk.isCompacting),
} satisfies Record<string, (world: World) => boolean>;

export type Moment = keyof typeof MOMENTS;

export interface CrashRun {
  readonly world: World;
  /** The conditions that held at each crash of all nodes. */
  readonly moments: readonly Moment[];
  /** The nodes that never returned. */
  readonly staysDown: readonly NodeId[];
  readonly damage: DiskDamage;
}

export interface CrashOptions {
  readonly bugs?: readonly string[];
  /** Whether the disks of a minority are damaged while their nodes are down. */
  readonly damages?: boolean;
  readonly world?: WorldOptions;
}

const getMembership = ({ state }: World['hosts'][number]): MembershipState =>
  (state as { readonly membership: MembershipState }).membership;

function listRunning(world: World): MembershipState[] {
  return world.hosts.filter(({ up }) => up).map(getMembership);
}

function drawDurable(
  protocol: Protocol,
  seed: number,
  { bugs = [], damages }: CrashOptions,
): Scenario {
  const rng = random(seed).split('durability');
  const sweeps = 'sweepBytes' in protocol.options && rng.chance(1, 2);
  const troubles = (['crash', 'stall', 'cut', 'leave'] as FaultType[]).filter(() =>
    rng.chance(1, 2),
  );
  const scenario = drawMembership(seed, {
    nodes: damages ? [3, 3, 3, 3, 4, 5, 5] : [1, 2, 3, 3, 3, 3, 4, 5, 5],
    // With chunks of one key, more than 32 keys are hashed in several steps.
    keys: damages && rng.chance(1, 8) ? [40, 60] : [1, 5],
    ...(sweeps && { sweeps, kinds: ['register'] }),
    drawnOptions: [...RANDOMIZED_OPTIONS, 'x2'].filter((name) => name in protocol.options),
    options: { durable: true, checkpointBytes: rng.pick([0, 0, 300, 1e6]) },
    troubles,
    bugs,
  });
  // A lone node has no links to cut.
  const isPossible = ({ kind }: Scenario['disturbances'][number]): boolean =>
    kind !== 'cut' || scenario.world.nodes > 1;
  return {
    ...scenario,
    disturbances: scenario.disturbances.filter(isPossible),
    // The slowest disks of the other scenarios would leave no time for updates between the crashes.
    fsyncUs: Math.ceil(rng.pick([0.02, 0.1, 0.5, 2]) * getTiming(scenario).heartbeatUs),
  };
}

function getTiming({ world }: Scenario): MembershipTiming {
  return world.timing as MembershipTiming;
}

/** Runs the clients through up to four crashes of all nodes. In half of the runs, only a majority returns from the last. */
export function runTotalCrashes(
  protocol: Protocol,
  seed: number,
  options: CrashOptions = {},
): CrashRun {
  const drawn = drawDurable(protocol, seed, options);
  const scenario = { ...drawn, requests: 2 * drawn.requests };
  const { heartbeatUs, leaseUs, suspectUs } = getTiming(scenario);
  const rng = random(seed).split('total crashes');
  const world = new World(protocol, scenario.world, options.world);
  const driver = createDriver(world, scenario);
  const { syncing } = driver;
  const isShadow = (node: NodeId): boolean =>
    getMembership(world.hosts[node]!).chosen.shadow.some(({ id }) => id === node);
  // A sync that outlasts a view change shows whether that view has relied on it. A shadow's copy takes only a few.
  driver.syncing = (node) =>
    rng.chance(1, isShadow(node) ? 3 : 30)
      ? driver.at(world.atUs + rng.below(leaseUs), () => syncing(node))
      : syncing(node);
  const clients = new SimulatedClients(driver, scenario);
  const damage = new DiskDamage(world, rng.split('damage'));
  driver.event = (node, event) => damage.onEvent(node, event);
  const crash = (id: NodeId, isSynced?: boolean): void => {
    if (world.crash(id, isSynced) && options.damages) damage.onCrash(id);
  };
  const restart = (id: NodeId): void => damage.restart(id);
  scheduleFaults(driver, scenario, { crash, restart });
  const moments: Moment[] = [];
  const runFor = (us: number, stop = () => false): void =>
    driver.run(world.atUs + us, () => damage.isBeyondPromise || stop());
  for (let left = rng.between(1, 4); left > 0 && world.failure === undefined; left--) {
    // A short interval crashes the nodes again during their recovery.
    runFor(rng.pick([2, 10, 10]) * rng.between(heartbeatUs, suspectUs));
    const moment = rng.pick(Object.keys(MOMENTS) as Moment[]);
    let skipped = rng.below(20);
    runFor(10 * suspectUs, () => MOMENTS[moment](world) && skipped-- === 0);
    moments.push(...(Object.keys(MOMENTS) as Moment[]).filter((each) => MOMENTS[each](world)));
    const order = options.damages ? rng.shuffle(world.hosts) : world.hosts;
    for (const { id } of order) crash(id, rng.chance(1, 3));
    if (left > 1) scheduleRestarts(driver, damage, rng, rng.pick([heartbeatUs, 4 * suspectUs]));
  }
  // A node that has lost its vote regains it only from a majority of the others.
  const staysDown = rng.chance(1, 2) && !options.damages ? drawMissingMinority(world, rng) : [];
  if (staysDown.length === 0) {
    scheduleRestarts(driver, damage, rng, suspectUs);
    runFor(20 * suspectUs, () => clients.done);
  }
  if (damage.isBeyondPromise) return { world, moments, staysDown, damage };
  healAndSettle(world, { rejoins: true, maxSettleSteps: 400_000, staysDown });
  checkWorldHistory(world, {
    checkHistory: (history) =>
      isLost(world) ? 'the data is LOST' : OPTIONS.checkHistory?.(history, world),
  });
  return { world, moments, staysDown, damage };
}

function scheduleRestarts(driver: Driver, damage: DiskDamage, rng: Random, withinUs: number): void {
  const { world } = driver;
  for (const { id } of world.hosts)
    driver.at(world.atUs + rng.below(withinUs), () => damage.restart(id));
}

/** Draws a largest minority without which a full member of every view that may be the latest returns. */
function drawMissingMinority(world: World, rng: Random): NodeId[] {
  const states = world.hosts.map(getMembership);
  const epoch = Math.max(...states.map(({ chosen }) => chosen.epoch));
  const views = states
    .flatMap(({ chosen, acceptor }): View[] => [chosen, acceptor?.accepted?.value ?? chosen])
    .filter((view) => view.epoch >= epoch);
  const { acceptors, quorum } = states[0] as MembershipState;
  const ids = rng.shuffle(world.hosts.map(({ id }) => id));
  const missing = ids.slice(0, (ids.length - 1) >> 1);
  const returns = (id: NodeId): boolean => !missing.includes(id);
  const canRecover =
    acceptors.filter(returns).length >= quorum &&
    views.every(({ full }) => full.some(({ id }) => returns(id)));
  return canRecover ? missing : [];
}
