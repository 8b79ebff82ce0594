/** Searches for the heaviest set of mutually connected nodes. */

/** The maximum number of sets that the search examines before it returns the best one so far. */
const MAX_CANDIDATE_SETS = 20_000;

export interface CliqueRules<T> {
  readonly weigh: (node: T) => number;
  readonly isConnected: (a: T, b: T) => boolean;
  /** A set counts only if it has such a node. */
  readonly isRequired: (node: T) => boolean;
}

/** Heavier nodes are tried first, so a search that is cut short still finds a usable set. Ties go to earlier nodes. */
export function findHeaviestClique<T>(
  nodes: readonly T[],
  { weigh, isConnected, isRequired }: CliqueRules<T>,
): T[] {
  const candidates = nodes
    .map((node) => ({ node, weight: weigh(node) }))
    .toSorted((a, b) => b.weight - a.weight);
  let best = { set: [] as T[], weight: 0 };
  let budget = MAX_CANDIDATE_SETS;
  const extend = (set: T[], setWeight: number, rest: typeof candidates): void => {
    if (setWeight > best.weight && set.some(isRequired)) best = { set, weight: setWeight };
    let boundWeight = rest.reduce((sum, { weight }) => sum + weight, setWeight);
    for (const [i, { node, weight }] of rest.entries()) {
      if (boundWeight <= best.weight || --budget < 0) return;
      if (set.every((other) => isConnected(node, other)))
        extend([...set, node], setWeight + weight, rest.slice(i + 1));
      boundWeight -= weight;
    }
  };
  extend([], 0, candidates);
  return best.set;
}
