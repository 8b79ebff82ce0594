/**
 * Numbers a node's additional ports. They follow the client ports of all nodes, so that every port is unique in the
 * cluster and has the same number inside and outside its network.
 */

/** Returns the number of consecutive ports that a cluster needs. */
export function countPorts(nodes: number, names: readonly string[] = []): number {
  return nodes * (1 + names.length);
}

/** Returns the named ports of the node with this client port. `nodes` is the cluster's initial size. */
export function namedPorts(
  names: readonly string[] | undefined,
  clientPort: number,
  nodes: number,
): Readonly<Record<string, number>> {
  const numbered = (names ?? []).map((name, k) => [name, clientPort + nodes * (k + 1)] as const);
  return Object.fromEntries(numbered);
}
