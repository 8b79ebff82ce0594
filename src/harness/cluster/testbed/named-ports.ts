/**
 * Ports of a node beside the one for clients. Their numbers follow those of all nodes' client ports, so that
 * no two nodes of a cluster share one and a number means the same node inside and outside of its network.
 */

/** How many ports a cluster takes in a row. */
export function portsInAll(nodes: number, names: readonly string[] = []): number {
  return nodes * (1 + names.length);
}

/** The ports by name, of the node with this client port. `nodes`: how many nodes the cluster had at its start. */
export function namedPorts(
  names: readonly string[] | undefined,
  clientPort: number,
  nodes: number,
): Readonly<Record<string, number>> {
  const numbered = (names ?? []).map((name, k) => [name, clientPort + nodes * (k + 1)] as const);
  return Object.fromEntries(numbered);
}
