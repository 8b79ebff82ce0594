/**
 * Stores the inferred dependency edges in growable columns. A *hub* is an auxiliary node that connects m sources to n
 * targets with m + n edges instead of m·n.
 */
import { firstWhere } from '../../base/first-where.ts';

/** Write-write: the later transaction wrote a newer version of a key than the earlier one. */
export const WW = 1;
/** Write-read: the later transaction read what the earlier one wrote. */
export const WR = 2;
/** Read-write: the later transaction overwrote what the earlier one read. */
export const RW = 4;
/** Process order: both transactions belong to the same process. */
export const PROCESS = 8;
/** Real-time order: the earlier transaction completed before the later one was invoked. */
export const REALTIME = 16;
/**
 * An edge that leaves a hub, which is an auxiliary node between many sources and many targets. Every search may follow
 * it, and it counts as the kind of the edge that entered the hub.
 */
export const HUB = 32;

export class Edges {
  from: Int32Array;
  to: Int32Array;
  kind: Uint8Array;
  n = 0;
  /** The number of nodes, counting both transactions and auxiliary hub nodes. */
  nodes: number;

  /** `expected` is the estimated number of edges. */
  constructor(transactions: number, expected = 1024) {
    this.nodes = transactions;
    this.from = new Int32Array(expected);
    this.to = new Int32Array(expected);
    this.kind = new Uint8Array(expected);
  }

  /** Adds an edge, ignoring self-loops. */
  add(from: number, to: number, kind: number): void {
    if (from === to) return;
    const { n } = this;
    if (n === this.from.length) this.#grow();
    this.from[n] = from;
    this.to[n] = to;
    this.kind[n] = kind;
    this.n = n + 1;
  }

  #grow(): void {
    const capacity = 2 * this.n + 1024;
    const from = new Int32Array(capacity);
    const to = new Int32Array(capacity);
    const kind = new Uint8Array(capacity);
    from.set(this.from);
    to.set(this.to);
    kind.set(this.kind);
    [this.from, this.to, this.kind] = [from, to, kind];
  }
}

/**
 * `connectAll` adds direct edges for at most this many sources that are also targets. Above that, it uses chains of
 * auxiliary nodes.
 */
const MAX_DIRECT_SOURCES = 4;

/**
 * Connects every source to every target other than itself, using a number of edges that is linear in the number of
 * nodes. Sources that are not targets point to one hub, which points to all targets. Sources that are also targets get
 * direct edges if there are few of them. Otherwise they point into two chains of hubs, one reaching all later targets
 * and the other all earlier ones. `targets` must be strictly ascending.
 */
export function connectAll(
  edges: Edges,
  kind: number,
  sources: ArrayLike<number>,
  targets: ArrayLike<number>,
): void {
  const [targetSources, otherSources] = partitionSources(sources, targets);
  const m = targets.length;
  if (otherSources.length * m <= otherSources.length + m)
    for (const t of otherSources)
      for (let i = 0; i < m; i++) edges.add(t, targets[i] as number, kind);
  else {
    const hub = edges.nodes++;
    for (const t of otherSources) edges.add(t, hub, kind);
    for (let i = 0; i < m; i++) edges.add(hub, targets[i] as number, HUB);
  }
  if (targetSources.length <= MAX_DIRECT_SOURCES)
    for (const index of targetSources)
      for (let i = 0; i < m; i++) edges.add(targets[index] as number, targets[i] as number, kind);
  else addHubChains(edges, kind, targetSources, targets);
}

/** Partitions the sources into those that are also targets, given as indices into `targets`, and the rest. */
function partitionSources(
  sources: ArrayLike<number>,
  targets: ArrayLike<number>,
): readonly [inside: number[], outside: number[]] {
  const targetSources: number[] = [];
  const otherSources: number[] = [];
  for (let e = 0; e < sources.length; e++) {
    const t = sources[e] as number;
    const index = firstWhere(targets.length, (i) => (targets[i] as number) >= t);
    if (targets[index] === t) targetSources.push(index);
    else otherSources.push(t);
  }
  return [targetSources, otherSources];
}

function addHubChains(
  edges: Edges,
  kind: number,
  targetSources: readonly number[],
  targets: ArrayLike<number>,
): void {
  const m = targets.length;
  const ascendingChain = edges.nodes;
  const descendingChain = ascendingChain + m;
  edges.nodes += 2 * m;
  for (let i = 0; i < m; i++) {
    edges.add(ascendingChain + i, targets[i] as number, HUB);
    edges.add(descendingChain + i, targets[i] as number, HUB);
    if (i + 1 < m) edges.add(ascendingChain + i, ascendingChain + i + 1, HUB);
    if (i > 0) edges.add(descendingChain + i, descendingChain + i - 1, HUB);
  }
  for (const index of targetSources) {
    const t = targets[index] as number;
    if (index + 1 < m) edges.add(t, ascendingChain + index + 1, kind);
    if (index > 0) edges.add(t, descendingChain + index - 1, kind);
  }
}
