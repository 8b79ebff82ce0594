/** Defines the partition fault and its shapes. */
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { throughLinks } from '../begin.ts';
import { cut, inOrder, minority, linkSelection, nodeSelection, randomPairs } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import type { Link, Selection } from '../selection.ts';
import { killOthers, restart } from './partition-restart.ts';

// A link that is listed in both directions is cut completely. On a link that is listed in one direction only, protocol
// messages are dropped but the connection stays open, provided that the link proxy is in use.
const cutLinks = throughLinks(({ links }, from, to) => ({
  frames: { kind: links.some(([a, b]) => a === to && b === from) ? 'cut' : 'mute' },
  packets: { type: 'cut' },
}));

export const partition: FaultKindSpec = {
  ...cutLinks,
  needs: 'cut',
  weight: 10,
  common: true,
  leaderOutage: 'stall',
  needsDurability: (shape) => shape === 'restart',
  colors: ['#c92a4b', '#ff8fa3'],
  costs: (shape) => (shape === 'restart' ? 'memory' : 'contact'),
  proof: { framesLost: 1, connectionsRefused: 1, bytesHeld: 1, packets: 1 },
  *begin(active, site, coordinator) {
    const startUs = site.nowUs();
    yield* cutLinks.begin(active, site, coordinator);
    if (active.fault.shape === 'restart') yield* killOthers(active, site, coordinator, startUs);
  },
  shapes: {
    halves: { draw: (random, nodes) => split(random, nodes, Math.floor(nodes.length / 2)) },
    one: { draw: (random, nodes) => split(random, nodes, 1) },
    majority: { draw: majority },
    'majorities-ring': { draw: majoritiesRing },
    bridge: { draw: bridge },
    leader: { draw: leader },
    'one-way': { draw: oneWay, mayBeIneffective: true },
    links: { draw: randomPairs },
    restart: { draw: restart, silences: true, onlyByName: true },
  },
};

/** Separates `size` nodes from the rest. The result's `nodes` is the smaller side. */
function split(random: Random, nodes: readonly NodeName[], size: number): Selection | undefined {
  if (size < 1 || size >= nodes.length) return undefined;
  const order = random.shuffle(nodes);
  const left = inOrder(order.slice(0, size), nodes);
  const right = inOrder(order.slice(size), nodes);
  return linkSelection(cut(left, right), left.length <= right.length ? left : right);
}

/** Separates a random minority from the majority. */
function majority(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  return nodes.length < 3
    ? undefined
    : split(random, nodes, random.between(1, minority(nodes.length)));
}

/**
 * Every node receives from exactly a majority, including itself, and no two nodes have the same majority. Links are cut
 * in both directions if a regular graph of that degree exists. For 3 or 7 nodes it does not (an odd number of nodes of
 * odd degree), so the nodes form a ring and each stops receiving from those that are too far away.
 */
function majoritiesRing(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  const n = nodes.length;
  if (n < 3) return undefined;
  const ring = random.shuffle(nodes);
  const degree = Math.floor(n / 2);
  const reach = Math.floor(degree / 2);
  const receives = (distance: number): boolean => {
    if (degree % 2 === 0) return distance <= reach || distance >= n - reach;
    if (n % 2 === 0) return distance <= reach || distance >= n - reach || distance === n / 2;
    return distance <= reach + 1 || distance >= n - reach;
  };
  const links = ring.flatMap((to, i) =>
    ring.flatMap((from, j): Link[] => (i === j || receives((j - i + n) % n) ? [] : [[from, to]])),
  );
  return linkSelection(links);
}

/** Splits the nodes into two halves that are connected only through one node. */
function bridge(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  if (nodes.length < 3) return undefined;
  const [middle, ...rest] = random.shuffle(nodes);
  const half = Math.floor(rest.length / 2);
  return linkSelection(
    cut(rest.slice(0, half), rest.slice(half)),
    middle === undefined ? [] : [middle],
  );
}

/** Isolates the node that is the leader when the fault starts. */
function leader(_: Random, nodes: readonly NodeName[]): Selection | undefined {
  return nodes.length < 2 ? undefined : nodeSelection('leader');
}

/**
 * Cuts the links from one group to another but not the reverse. Half of the time each group is a single node. Some
 * nodes may be in neither group.
 */
function oneWay(random: Random, nodes: readonly NodeName[]): Selection | undefined {
  if (nodes.length < 2) return undefined;
  const order = random.shuffle(nodes);
  const isSinglePair = random.chance(1, 2);
  const size = isSinglePair ? 1 : random.between(1, nodes.length - 1);
  const senders = order.slice(0, size);
  const receivers = order.slice(
    size,
    size + (isSinglePair ? 1 : random.between(1, nodes.length - size)),
  );
  return linkSelection(
    senders.flatMap((from) => receivers.map((to): Link => [from, to])),
    inOrder(senders, nodes),
  );
}
