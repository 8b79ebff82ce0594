/** Makes process order explicit for histories in which real-time order does not imply it. */
import { FAIL, OK, type Txns } from '../../history/columnar/txns.ts';
import { Edges, PROCESS } from './edges.ts';

/**
 * Returns a copy of the edges with an edge to each transaction from the last committed transaction of its process.
 * Returns `edges` itself unless `txns.untimed` or `txns.hasTies` is set.
 */
export function withProcessEdges({ untimed, hasTies, n, lane, type }: Txns, edges: Edges): Edges {
  if (untimed !== true && hasTies !== true) return edges;
  const all = new Edges(edges.nodes, edges.n + n);
  for (let e = 0; e < edges.n; e++)
    all.add(edges.from[e] as number, edges.to[e] as number, edges.kind[e] as number);
  const lastCommitted = new Map<number, number>();
  for (let t = 0; t < n; t++) {
    const previous = lastCommitted.get(lane[t] as number);
    if (previous !== undefined && type[t] !== FAIL) all.add(previous, t, PROCESS);
    if (type[t] === OK) lastCommitted.set(lane[t] as number, t);
  }
  return all;
}
