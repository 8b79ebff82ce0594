/**
 * Chooses the nodes and links that a fault affects. The functions are pure, because the random generator is an
 * argument.
 */
import type { NodeName } from '../base/operation.ts';
import type { Random } from '../base/random.ts';
import type { FaultShapeSpec } from './kind.ts';
import type { Selector, Link, Params, Selection } from './selection.ts';

/** Returns all links between two groups of nodes, in both directions. */
export function cut(left: readonly NodeName[], right: readonly NodeName[]): Link[] {
  return left.flatMap((a) =>
    right.flatMap((b): Link[] => [
      [a, b],
      [b, a],
    ]),
  );
}

export function linkSelection(links: readonly Link[], nodes: readonly NodeName[] = []): Selection {
  return { nodes, links, params: {} };
}

export function nodeSelection(nodes: Selection['nodes'], params: Params = {}): Selection {
  return { nodes, links: [], params };
}

export function inOrder(subset: readonly NodeName[], all: readonly NodeName[]): NodeName[] {
  return all.filter((node) => subset.includes(node));
}

/** Returns how many of `n` nodes can fail while the rest still form a majority. */
export const minority = (n: number): number => Math.floor((n - 1) / 2);

/** Selects the links between random pairs of nodes, in both directions. */
export const randomPairs: Selector = (random, nodes) => {
  const pairs = random.shuffle(allPairs(nodes));
  if (pairs.length === 0) return undefined;
  const count = random.between(1, Math.max(1, Math.floor(pairs.length / 2)));
  return linkSelection(pairs.slice(0, count).flatMap(([a, b]) => cut([a], [b])));
};

function allPairs(nodes: readonly NodeName[]): Link[] {
  return nodes.flatMap((a, i) => nodes.slice(i + 1).map((b): Link => [a, b]));
}

export const allLinks = (nodes: readonly NodeName[]): Link[] =>
  allPairs(nodes).flatMap(([a, b]) => cut([a], [b]));

function pickSome(random: Random, count: number, nodes: readonly NodeName[]): NodeName[] {
  return inOrder(random.shuffle(nodes).slice(0, count), nodes);
}

/** Selects as many random nodes as `size` returns. */
function randomNodes(size: (random: Random, n: number) => number): Selector {
  return (random, nodes) => {
    const count = size(random, nodes.length);
    return count < 1 || count > nodes.length
      ? undefined
      : nodeSelection(pickSome(random, count, nodes));
  };
}

export const GROUPS = {
  one: randomNodes(() => 1),
  minority: randomNodes((random, n) => (minority(n) < 1 ? 0 : random.between(1, minority(n)))),
  majority: randomNodes((random, n) =>
    random.between(Math.floor(n / 2) + 1, Math.max(Math.floor(n / 2) + 1, n - 1)),
  ),
  all: randomNodes((_, n) => n),
};

/** Returns one shape per group size. Each selects a group and passes it through `change`. */
export function perGroup(
  change: (random: Random, group: Selection) => Selection,
): Readonly<Record<keyof typeof GROUPS, FaultShapeSpec>> {
  const shape = (group: Selector): FaultShapeSpec => ({
    draw: (random, nodes) => {
      const selection = group(random, nodes);
      return selection && change(random, selection);
    },
  });
  return {
    one: shape(GROUPS.one),
    minority: shape(GROUPS.minority),
    majority: shape(GROUPS.majority),
    all: shape(GROUPS.all),
  };
}

/** Selects random nodes and their parameters. At least half of the time it selects a single node. */
export function onRandomNodes(params: (random: Random) => Params): Selector {
  return (random, nodes) => {
    const count = random.chance(1, 2) ? 1 : random.between(1, nodes.length);
    return nodeSelection(pickSome(random, count, nodes), params(random));
  };
}

/** Selects links and their parameters: all links, all links of one node, or some individual directions. */
export function onRandomLinks(
  params: (random: Random, links: readonly Link[], nodes: readonly NodeName[]) => Params,
): Selector {
  return (random, nodes) => {
    const links = randomLinks(random, nodes);
    return links.length === 0
      ? undefined
      : { nodes: [], links, params: params(random, links, nodes) };
  };
}

/** Selects all links, the links of one node, or random directed links. Returns none if there is only one node. */
function randomLinks(random: Random, nodes: readonly NodeName[]): Link[] {
  const all = allLinks(nodes);
  const choice = random.below(4);
  if (choice < 2 || all.length === 0) return all;
  if (choice === 2) {
    const node = random.pick(nodes);
    return all.filter(([a, b]) => a === node || b === node);
  }
  return random.shuffle(all).slice(0, random.between(1, Math.max(1, Math.ceil(all.length / 2))));
}

/**
 * Picks a one-way delay of 5 to 120 ms. Half are below 20 ms, because slow messages expose fewer races. Delays of up to
 * 1 s occur only if all links share one node, because a lease runs from its request and a majority this slow would lose
 * its leases.
 */
export function randomDelay(
  random: Random,
  links: readonly Link[],
  nodes: readonly NodeName[],
): Params {
  const allowLongDelay = random.chance(1, 4);
  const delayMs =
    allowLongDelay && shareOneNode(links, nodes)
      ? random.between(120, 1000)
      : randomDelayMs(random);
  return { delayMs, jitterMs: random.between(0, Math.min(delayMs, 60)) };
}

export function randomDelayMs(random: Random): number {
  return random.chance(1, 2) ? random.between(5, 20) : random.between(20, 120);
}

function shareOneNode(links: readonly Link[], nodes: readonly NodeName[]): boolean {
  const toleratedFailures = minority(nodes.length);
  if (toleratedFailures < 1) return false;
  const commonNodes = nodes.filter((node) => links.every(([a, b]) => a === node || b === node));
  return commonNodes.length > 0;
}
