/**
 * Decides when clients issue operations. Without faults they run without pauses (`max`). With faults they run in
 * bursts, in which each client issues 5 to 20 operations back to back on a few hot keys. A quarter of the bursts start
 * within 50 ms of the start or end of a fault, when protocols are most vulnerable, and at least one starts during each
 * fault. The rest are spread over the schedule. If there are too few operations, only some clients take part in each
 * burst, but they still cover all nodes.
 */
import type { Random } from '../../base/random.ts';
import type { Fault } from '../../nemesis/fault.ts';

/** The strategy for spreading a run's operations over time. */
export type Pacing = 'bursts' | 'handovers' | 'max' | { readonly opsPerSecond: number };

/** Returns the share of a schedule of unknown length that is over, and the time that is probably left. */
export type Estimate = () => { readonly share: number; readonly leftNs: number };

/** A burst of operations, which starts `atNs` after the first operation of the run. */
export interface Burst {
  readonly atNs: number;
  /** The number of operations for each client. */
  readonly counts: readonly number[];
  /** The delay of each client's start after `atNs`. */
  readonly delaysNs: readonly number[];
  /** The key pool slots of the hot keys. */
  readonly hotSlots: readonly number[];
}

const MIN_BURST_OPS = 5;
const MAX_BURST_OPS = 20;
const MEAN_BURST_OPS = (MIN_BURST_OPS + MAX_BURST_OPS) / 2;
const EDGE_WINDOW_NS = 50e6;
const MAX_HOT_KEYS = 3;
/**
 * The intervals over which the clients' start times are spread. In half of the bursts all clients start together. In
 * the rest they are staggered, so that some clients start when the first may already be blocked.
 */
const SPREADS_NS = [0, 0, 50e6, 250e6];

export interface BurstOptions {
  readonly clients: number;
  /** The number of nodes. Client w connects to node w mod nodes. */
  readonly nodes: number;
  readonly ops: number;
  readonly keys: number;
  /** If set, there are as many bursts as the operations allow, because the faults wait for them. */
  readonly isDense?: boolean;
  /** Picks a random key slot according to the key distribution. */
  pickSlot(random: Random): number;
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
  const least = options.isDense ? Math.floor(ops / (3 * nodes)) : 2 * faults.length;
  const count = Math.max(Math.ceil(ops / (MEAN_BURST_OPS * clients)), least, 1);
  const times = burstTimes(random.split('times'), faults, endNs, count);
  const participants = Math.min(
    clients,
    Math.max(nodes, Math.round(ops / (MEAN_BURST_OPS * times.length))),
  );
  let remainingOps = ops;
  return times.map((atNs, i) => {
    const burstRandom = random.split(`burst ${i}`);
    // Consecutive clients connect to different nodes, so any `nodes` consecutive clients cover all nodes.
    const first = burstRandom.below(clients);
    const takesPart = (client: number): boolean =>
      (client - first + clients) % clients < participants;
    const share = Math.ceil(remainingOps / (times.length - i) / participants);
    const counts = Array.from({ length: clients }, (_, client) => {
      if (!takesPart(client)) return 0;
      const sampled = burstRandom.between(MIN_BURST_OPS, MAX_BURST_OPS);
      const count = Math.min(
        remainingOps,
        i === times.length - 1 || options.isDense ? share : Math.min(sampled, 2 * share),
      );
      remainingOps -= count;
      return count;
    });
    const spreadNs = burstRandom.pick(SPREADS_NS);
    const delaysNs = counts.map(() => (burstRandom.below(1000) / 1000) * spreadNs);
    return { atNs, counts, delaysNs, hotSlots: pickHotSlots(burstRandom, options) };
  });
}

/**
 * Returns evenly spaced faults, as many as the operations can give bursts to. A schedule of handovers has so many that a
 * short load would otherwise end before the first one.
 */
export function sampleFaults(faults: readonly Fault[], ops: number, nodes: number): Fault[] {
  // Each fault gets two bursts, in which the clients of each node invoke at least two operations.
  const stride = Math.ceil(faults.length / Math.max(1, Math.floor(ops / (4 * nodes))));
  return faults.filter((_, i) => i % stride === Math.floor(stride / 2));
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
  const duringFaults = faults.map(
    ({ atNs, forNs }) => atNs + forNs * (random.between(5, 50) / 100),
  );
  const edges = faults.flatMap((fault) => [fault.atNs, fault.atNs + fault.forNs]);
  const edgeBursts = edges.length === 0 ? 0 : Math.ceil(count / 4);
  const order = random.shuffle(edges);
  const nearEdges = Array.from({ length: edgeBursts }, (_, i) =>
    Math.max(
      0,
      (order[i % order.length] as number) + random.between(-EDGE_WINDOW_NS, EDGE_WINDOW_NS),
    ),
  );
  const rest = Math.max(1, count - edgeBursts - duringFaults.length);
  const intervalNs = endNs / rest;
  const evenlySpaced = Array.from({ length: rest }, (_, i) =>
    i === 0 ? 0 : Math.floor(i * intervalNs + (random.below(1000) / 1000) * intervalNs),
  );
  return [...duringFaults, ...nearEdges, ...evenlySpaced].sort((a, b) => a - b);
}

function pickHotSlots(random: Random, options: BurstOptions): number[] {
  const limit = Math.max(MAX_HOT_KEYS, Math.ceil(options.clients / 3));
  const slotCount = Math.min(options.keys, random.between(1, limit));
  const slots = new Set<number>();
  for (let tries = 0; slots.size < slotCount && tries < 100; tries++)
    slots.add(options.pickSlot(random));
  return [...slots];
}
