/**
 * Decides when clients issue operations. Without faults they run without pauses (`max`). With faults they run in
 * bursts, in which each client issues 5 to 20 operations back to back on a few hot keys. A quarter of the bursts start
 * within 50 ms of the start or end of a fault, when protocols are most vulnerable, and at least one starts during each
 * fault. The rest are spread over the schedule. If there are too few operations, only some clients take part in each
 * burst, but they still cover all nodes.
 */
import type { Random } from '../../base/random.ts';
import type { Fault } from '../nemesis/fault.ts';

/** The strategy for spreading a run's operations over time. */
export type Pacing = 'bursts' | 'max' | { readonly opsPerSecond: number };

/** A burst of operations, which starts `atNs` after the first operation of the run. */
export interface Burst {
  readonly atNs: number;
  /** The number of operations for each client. */
  readonly counts: readonly number[];
  /** The delay of each client's start after `atNs`. */
  readonly latesNs: readonly number[];
  /** The key pool slots of the hot keys. */
  readonly places: readonly number[];
}

const FEWEST = 5;
const MOST = 20;
const MEAN = (FEWEST + MOST) / 2;
const NEAR_NS = 50e6;
const MOST_HOT = 3;
/**
 * In half of the bursts all clients start together. In the rest they are staggered, so that some start when the first
 * may already be blocked.
 */
const SPREADS_NS = [0, 0, 50e6, 250e6];

export interface BurstOptions {
  readonly clients: number;
  /** The number of nodes. Client w connects to node w mod nodes. */
  readonly nodes: number;
  readonly ops: number;
  readonly keys: number;
  /** Picks a random key slot according to the key distribution. */
  drawPlace(random: Random): number;
}

/**
 * Distributes `ops` operations over a schedule and returns the bursts in time order. The same seed gives the same
 * bursts.
 */
export function planBursts(
  random: Random,
  faults: readonly Fault[],
  endNs: number,
  options: BurstOptions,
): Burst[] {
  const { clients, nodes, ops } = options;
  const count = Math.max(Math.ceil(ops / (MEAN * clients)), 2 * faults.length, 1);
  const times = burstTimes(random.split('times'), faults, endNs, count);
  const crowd = Math.min(clients, Math.max(nodes, Math.round(ops / (MEAN * times.length))));
  let left = ops;
  return times.map((atNs, i) => {
    const own = random.split(`burst ${i}`);
    // Consecutive clients connect to different nodes, so any `nodes` consecutive clients cover all nodes.
    const first = own.below(clients);
    const takesPart = (client: number): boolean => (client - first + clients) % clients < crowd;
    const share = Math.ceil(left / (times.length - i) / crowd);
    const counts = Array.from({ length: clients }, (_, client) => {
      if (!takesPart(client)) return 0;
      const drawn = own.between(FEWEST, MOST);
      const count = Math.min(left, i === times.length - 1 ? share : Math.min(drawn, 2 * share));
      left -= count;
      return count;
    });
    const spreadNs = own.pick(SPREADS_NS);
    const latesNs = counts.map(() => (own.below(1000) / 1000) * spreadNs);
    return { atNs, counts, latesNs, places: hotPlaces(own, options) };
  });
}

/**
 * Places one burst inside each fault, a quarter of them near the start or end of a fault, and the rest evenly over the
 * schedule.
 */
function burstTimes(
  random: Random,
  faults: readonly Fault[],
  endNs: number,
  count: number,
): number[] {
  const within = faults.map(({ atNs, forNs }) => atNs + forNs * (random.between(5, 50) / 100));
  const edges = faults.flatMap((fault) => [fault.atNs, fault.atNs + fault.forNs]);
  const near = edges.length === 0 ? 0 : Math.ceil(count / 4);
  const order = random.shuffle(edges);
  const atEdges = Array.from({ length: near }, (_, i) =>
    Math.max(0, (order[i % order.length] as number) + random.between(-NEAR_NS, NEAR_NS)),
  );
  const rest = Math.max(1, count - near - within.length);
  const stretch = endNs / rest;
  const between = Array.from({ length: rest }, (_, i) =>
    i === 0 ? 0 : Math.floor(i * stretch + (random.below(1000) / 1000) * stretch),
  );
  return [...within, ...atEdges, ...between].sort((a, b) => a - b);
}

function hotPlaces(random: Random, options: BurstOptions): number[] {
  const most = Math.max(MOST_HOT, Math.ceil(options.clients / 3));
  const wanted = Math.min(options.keys, random.between(1, most));
  const places = new Set<number>();
  for (let tries = 0; places.size < wanted && tries < 100; tries++)
    places.add(options.drawPlace(random));
  return [...places];
}
