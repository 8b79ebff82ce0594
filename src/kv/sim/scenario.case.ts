/**
 * Generates a scenario from a seed: a cluster, its clients and its faults.
 *
 * This is swarm testing. Each seed also chooses which fault types occur, their intensity and the protocol options,
 * because a mix of everything hides bugs that a few features together would expose. Each aspect uses its own random
 * stream.
 */
import type { NodeId } from '../../base/operation.ts';
import { random, type Random } from '../../base/random.ts';
import type { Timing } from '../protocols/machine.ts';
import type { LossyLinkModel } from './network.case.ts';
import type { Ratio } from '../../runner/plan/sim-conditions.ts';
import type { Mix } from './requests.case.ts';
import { drawViews } from './scripted-views.case.ts';
import { NO_DEADLINE } from './step.ts';
import type { KeyKind, WorldConfig } from './world-config.ts';
import type { ClockModel } from '../../runner/plan/sim-conditions.ts';

/** A fault that starts at `atUs` and is healed after `forUs` µs of true time. */
export type ScenarioFault = { readonly atUs: number; readonly forUs: number } & (
  | { readonly kind: 'cut'; readonly links: readonly (readonly [NodeId, NodeId])[] }
  | { readonly kind: 'stall'; readonly node: NodeId }
  | {
      readonly kind: 'crash';
      readonly node: NodeId;
      /** Whether the sync in progress completed before the crash. */
      readonly synced?: boolean;
      /** Whether the node restarts with an empty disk. */
      readonly empty?: boolean;
    }
  /** An admin command has nothing to heal, so `forUs` is 0. */
  | { readonly kind: 'admin'; readonly node: NodeId; readonly words: readonly string[] }
);

export interface Scenario {
  readonly seed: number;
  readonly world: WorldConfig;
  readonly clients: number;
  /** Client w connects to node w mod `homes`, so a small value concentrates the load. */
  readonly homes: number;
  /** The total number of requests from all clients. */
  readonly requests: number;
  readonly mix: Mix;
  /** The maximum think time between a response and the next request, in µs. */
  readonly thinkUs: number;
  /** The timeout of a request, in µs. */
  readonly deadlineUs: number;
  /**
   * How long a rejected client waits before it tries the next node, in which case the rejected request does not count
   * towards `requests`. If absent, the client waits one round trip and the request counts.
   */
  readonly backOffUs?: number;
  /** The time in µs after which a waiting client disconnects, or 0 if it never does. */
  readonly patienceUs: number;
  /** The time at which faults and clients stop. By default, they stop when all requests have been issued. */
  readonly endUs?: number;
  /** The maximum duration of an fsync, in µs. The default is 500. */
  readonly fsyncUs?: number;
  /** The model of each link, at index `from · nodes + to`. */
  readonly links: readonly LossyLinkModel[];
  readonly disturbances: readonly ScenarioFault[];
}

/** Constraints on the scenario. Everything that is not specified is drawn at random. */
export interface ScenarioLimits {
  readonly nodes?: readonly number[];
  readonly requests?: readonly [min: number, max: number];
  readonly keys?: readonly [min: number, max: number];
  readonly kinds?: readonly KeyKind[];
  readonly clients?: readonly [min: number, max: number];
  /** The boolean protocol options to randomize. */
  readonly drawnOptions?: readonly string[];
  /** The options with fixed values. */
  readonly options?: Readonly<Record<string, boolean | number>>;
  readonly bugs?: readonly string[];
  /** Whether nodes may crash and lose their memory. The default is false. */
  readonly crashes?: boolean;
  /** Whether nodes are removed by view changes (see `withScript`). */
  readonly views?: boolean;
  /** Whether requests and clients may time out, which by default they do in one run out of four. */
  readonly deadlines?: boolean;
}

/** Generates the scenario for a seed within the limits. */
export function drawScenario(seed: number, limits: ScenarioLimits = {}): Scenario {
  const rng = random(seed);
  const nodes = rng.split('nodes').pick(limits.nodes ?? [3, 5]);
  const scale = rng.split('scale').pick([100, 1000, 5000]);
  const links = drawLinks(rng.split('links'), nodes, scale);
  const requests = within(rng.split('requests'), limits.requests ?? [10, 60]);
  const lengthUs = requests * scale * 2;
  const clocks = drawClocks(rng.split('clocks'), nodes);
  const bounds = drawBounds(rng.split('bounds'), scale, limits.deadlines ?? true);
  return {
    seed,
    world: {
      nodes,
      timing: drawTiming(rng.split('timing'), scale),
      options: {
        ...drawOptions(rng.split('options'), limits.drawnOptions ?? []),
        ...limits.options,
      },
      bugs: limits.bugs ?? [],
      seed: rng.split('machines').below(1_000_000),
      keys: drawKeys(rng.split('keys'), limits),
      ...(clocks && { clocks }),
    },
    clients: within(rng.split('clients'), limits.clients ?? [2, 8]),
    homes: rng.split('homes').pick([nodes, nodes, 2]),
    requests,
    mix: drawMix(rng.split('mix')),
    thinkUs: rng.split('think').pick([0, scale, 10 * scale]),
    ...bounds,
    links,
    disturbances: [
      ...drawCuts(rng.split('cuts'), nodes, lengthUs),
      ...drawStops(rng.split('stalls'), nodes, lengthUs, 'stall'),
      ...(limits.crashes ? drawStops(rng.split('crashes'), nodes, lengthUs, 'crash') : []),
      ...(limits.views ? drawViews(rng.split('views'), nodes, lengthUs) : []),
    ],
  };
}

function within(random: Random, [low, high]: readonly [number, number]): number {
  return random.between(low, high);
}

function drawLinks(random: Random, nodes: number, scale: number): LossyLinkModel[] {
  const ratio = (steps: readonly number[]): Ratio => [random.pick(steps), 100];
  const base: LossyLinkModel = {
    minUs: Math.floor(scale / 10),
    spanUs: random.pick([1, scale, 5 * scale]),
    slow: ratio([0, 5, 20, 50]),
    slowFactor: random.pick([3, 10, 40]),
    loss: ratio([0, 0, 5, 20, 40]),
    repeat: ratio([0, 0, 10, 30]),
    ordered: random.chance(1, 5),
  };
  const uneven = random.chance(1, 2);
  return Array.from({ length: nodes * nodes }, () =>
    uneven ? { ...base, minUs: base.minUs * random.pick([1, 1, 3, 15, 60]) } : base,
  );
}

/** Draws timeouts relative to the one-way delay `scale`, from far too aggressive to generous. */
function drawTiming(random: Random, scale: number): Timing {
  return {
    retransmitUs: scale * random.pick([2, 5, 20, 100]),
    replayUs: scale * random.pick([1, 3, 10, 60]),
    heartbeatUs: scale * 25,
    leaseUs: scale * 200,
    suspectUs: scale * 250,
    stepUs: scale * 50,
    stableUs: scale * 1000,
    roundTripUs: scale * random.pick([1, 4]),
  };
}

function drawOptions(random: Random, names: readonly string[]): Record<string, boolean> {
  const options: Record<string, boolean> = {};
  for (const name of names) if (random.chance(2, 3)) options[name] = random.chance(1, 2);
  return options;
}

function drawKeys(random: Random, limits: ScenarioLimits): KeyKind[] {
  const kinds = limits.kinds ?? ['register', 'register', 'register', 'counter', 'list'];
  const count = within(random, limits.keys ?? [1, 3]);
  return Array.from({ length: count }, () => random.pick(kinds));
}

function drawMix(random: Random): Mix {
  const weight = (): number => random.pick([0, 1, 4]);
  return {
    read: random.pick([1, 2, 6]),
    write: random.pick([0, 2, 4, 8]),
    cas: weight(),
    setnx: random.pick([0, 0, 1]),
    getset: random.pick([1, 2, 6]),
    delete: random.pick([0, 0, 1]),
  };
}

function drawBounds(
  random: Random,
  scale: number,
  deadlines: boolean,
): { deadlineUs: number; patienceUs: number } {
  const bounded = deadlines && random.chance(1, 4);
  return {
    deadlineUs: bounded ? scale * random.pick([20, 100, 400]) : NO_DEADLINE,
    patienceUs: bounded && random.chance(1, 2) ? scale * random.pick([30, 150]) : 0,
  };
}

function drawClocks(random: Random, nodes: number): ClockModel[] | undefined {
  if (random.chance(1, 2)) return undefined;
  return Array.from({ length: nodes }, () => ({
    offsetUs: random.below(1_000_000_000),
    ppm: random.between(-2000, 2000),
  }));
}

function drawCuts(random: Random, nodes: number, lengthUs: number): ScenarioFault[] {
  const count = random.pick([0, 0, 1, 3]);
  return Array.from({ length: count }, () => ({
    ...drawSpan(random, lengthUs),
    kind: 'cut' as const,
    links: drawCut(random, nodes),
  }));
}

/** Draws a partition into two halves, one direction of it, or a single link. */
function drawCut(random: Random, nodes: number): (readonly [NodeId, NodeId])[] {
  const ids = random.shuffle(Array.from({ length: nodes }, (_, id) => id));
  const shape = random.pick(['halves', 'one-way', 'link'] as const);
  if (shape === 'link') return [[ids[0] as NodeId, ids[1] as NodeId]];
  const size = random.between(1, nodes - 1);
  const one = ids.slice(0, size);
  const other = ids.slice(size);
  const forth = one.flatMap((a) => other.map((b) => [a, b] as const));
  return shape === 'one-way' ? forth : [...forth, ...forth.map(([a, b]) => [b, a] as const)];
}

function drawStops(
  random: Random,
  nodes: number,
  lengthUs: number,
  kind: 'stall' | 'crash',
): ScenarioFault[] {
  const count = random.pick([0, 0, 1, 2]);
  return Array.from({ length: count }, () => ({
    ...drawSpan(random, lengthUs),
    kind,
    node: random.below(nodes),
  }));
}

function drawSpan(random: Random, lengthUs: number): { atUs: number; forUs: number } {
  return { atUs: random.below(lengthUs), forUs: random.between(1, Math.ceil(lengthUs / 2)) };
}
