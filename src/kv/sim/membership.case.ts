/**
 * Generates scenarios with dynamic membership. It extends `scenario.case.ts` with faults timed around lease and
 * suspicion timeouts, and with nodes that leave, rejoin or are added.
 */
import type { MembershipTiming } from '../protocols/membership/timing.ts';
import { random, type Random } from '../../base/random.ts';
import type { NodeId, NodeRef } from '../../base/operation.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import type { Timing } from '../protocols/machine.ts';
import { OPTIONS } from './hermes.case.ts';
import {
  type ScenarioFault,
  drawScenario,
  type Scenario,
  type ScenarioLimits,
} from './scenario.case.ts';
import type { RunOptions } from './simulate.case.ts';
import type { World } from './world.ts';

export const RELIABLE = hermes;

/** The fault types. Each run uses a random subset of them. */
export type FaultType = 'crash' | 'stall' | 'cut' | 'leave' | 'disk';
const FAULT_TYPES: readonly FaultType[] = ['crash', 'stall', 'cut', 'leave', 'disk'];

export interface MembershipLimits extends Omit<ScenarioLimits, 'views' | 'crashes'> {
  readonly troubles?: readonly FaultType[];
  /** Whether the clients often delete keys, and a single deleted key makes a sweep due. */
  readonly sweeps?: boolean;
}

/** Generates the scenario for a seed. */
export function drawMembership(seed: number, limits: MembershipLimits = {}): Scenario {
  const base = drawScenario(seed, { requests: [30, 90], deadlines: false, ...limits });
  const rng = random(seed).split('membership');
  const unitUs = (base.world.timing as MembershipTiming).heartbeatUs / 25;
  const timing = drawTiming(rng.split('timing'), base.world.timing, unitUs);
  const { nodes } = base.world;
  const thinkUs = rng.split('think').pick([1, 4, 12]) * Math.ceil(timing.heartbeatUs / 4);
  const lengthUs = Math.ceil((base.requests * thinkUs) / base.clients) + 20 * timing.heartbeatUs;
  const newcomers = rng.split('newcomers').chance(1, 5) && nodes > 3 ? 1 : 0;
  return {
    ...base,
    world: {
      ...base.world,
      timing,
      options: {
        // With such slow disks, a durable store completes few updates. `total-crashes.case.ts` tests that.
        durable: false,
        ...base.world.options,
        chunkKeys: rng.split('chunks').pick([1, 1, 2, 512]),
        ...(limits.sweeps && { sweepBytes: Number.EPSILON }),
      },
      ...(newcomers > 0 && { acceptors: nodes - newcomers }),
    },
    ...(limits.sweeps && { mix: { ...base.mix, delete: base.mix.write + base.mix.getset } }),
    thinkUs,
    endUs: Math.min(2 * lengthUs, 200 * timing.heartbeatUs),
    deadlineUs: rng.split('deadline').pick([2, 20]) * timing.suspectUs,
    backOffUs: Math.ceil(timing.heartbeatUs / 2),
    // The fsync latency ranges from negligible to longer than the suspicion timeout.
    fsyncUs: rng.split('fsync').pick([1, 1, 1, 4, 16]) * timing.heartbeatUs,
    disturbances: drawFaults(rng.split('troubles'), {
      nodes,
      acceptors: nodes - newcomers,
      timing,
      lengthUs,
      troubles: limits.troubles ?? FAULT_TYPES,
    }),
  };
}

/**
 * Draws the heartbeat interval relative to the one-way delay `unitUs`, and the lease and suspicion timeouts relative to
 * each other.
 */
function drawTiming(random: Random, base: Timing, unitUs: number): MembershipTiming {
  const heartbeatUs = random.pick([4, 10]) * unitUs;
  const leaseUs = random.pick([4, 8]) * heartbeatUs;
  return {
    ...base,
    heartbeatUs,
    leaseUs,
    suspectUs: Math.ceil(leaseUs * random.pick([0.6, 1, 1.3])),
    stepUs: 2 * heartbeatUs,
    stableUs: random.pick([1, 5]) * heartbeatUs,
  };
}

interface Times {
  readonly nodes: number;
  readonly acceptors: number;
  readonly timing: MembershipTiming;
  readonly lengthUs: number;
  readonly troubles: readonly FaultType[];
}

function drawFaults(random: Random, times: Times): ScenarioFault[] {
  return times.troubles.flatMap((kind) => {
    const count = random.pick([0, 0, 1, 2, 4]);
    return Array.from({ length: count }, () => DRAW[kind](random, times)).flat();
  });
}

const DRAW: Readonly<Record<FaultType, (random: Random, times: Times) => ScenarioFault[]>> = {
  crash: (random, times) => [
    {
      kind: 'crash',
      node: random.below(times.nodes),
      synced: random.chance(1, 2),
      ...drawInterval(random, times),
    },
  ],
  /** Disk losses affect only a fixed minority of the acceptors, those with the highest ids. */
  disk(random, times) {
    const minority = Math.floor((times.acceptors - 1) / 2);
    if (minority === 0) return [];
    const node = times.acceptors - 1 - random.below(minority);
    const when = drawInterval(random, times);
    const repairs = [1, 2, 4].map((waits): ScenarioFault => {
      const atUs = when.atUs + when.forUs + waits * times.timing.suspectUs;
      return { kind: 'admin', node, atUs, forUs: 0, words: ['MEND'] };
    });
    return [{ kind: 'crash', node, empty: true, ...when }, ...(random.chance(1, 2) ? repairs : [])];
  },
  stall: (random, times) => [
    { kind: 'stall', node: random.below(times.nodes), ...drawInterval(random, times) },
  ],
  cut: (random, times) => [
    { kind: 'cut', links: drawShape(random, times.nodes), ...drawInterval(random, times) },
  ],
  leave(random, times) {
    const node = random.below(times.nodes);
    const { atUs, forUs } = drawInterval(random, times);
    const order = (words: readonly string[], when: number): ScenarioFault => ({
      kind: 'admin',
      node,
      atUs: when,
      forUs: 0,
      words,
    });
    const leaves = order(['LEAVE'], atUs);
    return random.chance(3, 4) ? [leaves, order(['JOIN'], atUs + forUs)] : [leaves];
  },
};

/**
 * Draws a start after the first view, and a duration near a few heartbeats, a lease, a suspicion timeout, or much
 * longer.
 */
function drawInterval(
  random: Random,
  { timing, lengthUs }: Times,
): { atUs: number; forUs: number } {
  const { heartbeatUs, leaseUs, suspectUs } = timing;
  const about = random.pick([heartbeatUs, leaseUs, leaseUs, suspectUs, suspectUs, 5 * suspectUs]);
  return {
    atUs: 3 * heartbeatUs + random.below(lengthUs),
    forUs: Math.ceil(about / 2) + random.below(about),
  };
}

type Link = readonly [NodeId, NodeId];

/**
 * Draws the links to cut, in one or both directions: around a node, between halves, for a pair, or all but a bridge.
 */
function drawShape(random: Random, nodes: number): readonly Link[] {
  const ids = random.shuffle(Array.from({ length: nodes }, (_, id) => id));
  const size = random.pick([1, Math.floor(nodes / 2), Math.ceil(nodes / 2)]);
  const shape = random.pick(['halves', 'halves', 'out', 'in', 'pair', 'one', 'bridge'] as const);
  const [first, second] = ids as [NodeId, NodeId];
  const half = ids.slice(0, size);
  const rest = ids.slice(size);
  switch (shape) {
    case 'pair':
      return both([first], [second]);
    case 'one':
      return [[first, second]];
    case 'out':
      return between(half, rest);
    case 'in':
      return between(rest, half);
    case 'halves':
      return both(half, rest);
    case 'bridge':
      return both(half, rest.slice(1));
  }
}

function between(from: readonly NodeId[], to: readonly NodeId[]): readonly Link[] {
  return from.flatMap((a) => to.map((b) => [a, b] as const));
}

function both(one: readonly NodeId[], other: readonly NodeId[]): readonly Link[] {
  return [...between(one, other), ...between(other, one)];
}

interface Member {
  readonly membership: { readonly chosen: { readonly full: readonly NodeRef[]; epoch: number } };
}

/** Returns the latest view that any running node knows. */
export function finalView(world: World): { readonly full: readonly NodeRef[]; epoch: number } {
  return world.hosts
    .filter((host) => host.up)
    .map((host) => (host.state as Member).membership.chosen)
    .reduce((a, b) => (b.epoch > a.epoch ? b : a));
}

/** Reports whether some node has declared the data lost. */
export function isLost(world: World): boolean {
  return world.hosts.some(({ id, up, state }) => {
    const status = world.protocol.machine.status(state, world.nowUs(id));
    return up && status.state === 'lost';
  });
}

/** A run may end in LOST only if faults destroyed the memory of every full member of the latest view. */
function checkLossIsJustified(world: World): string | undefined {
  if (!isLost(world)) return undefined;
  const view = finalView(world);
  const alive = view.full.find(
    (ref) => !world.crashed.some((gone) => gone.id === ref.id && gone.inc === ref.inc),
  );
  return alive && `LOST in epoch ${view.epoch}, but n${alive.id + 1} did not crash`;
}

/** The options for checking these runs. */
export const RELIABLE_OPTIONS: RunOptions = {
  rejoins: true,
  maxSettleSteps: 200_000,
  checkHistory: (history, world) =>
    checkLossIsJustified(world) ?? OPTIONS.checkHistory?.(history, world),
};
