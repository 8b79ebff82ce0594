/**
 * Finds and classifies cycles within the strongly connected components by the kinds of their edges (Adya 1999). Cycles
 * without two consecutive rw edges, which snapshot isolation forbids, follow Cerone and Gotsman (2018). Every test is
 * exact and runs in polynomial time, so no class is missed because of a search heuristic.
 *
 * A *class* specifies which ww, wr and rw edges a cycle may have. Each class has three *extensions*: with dependency
 * edges only, with process edges added, and with real-time edges added as well.
 */
import { IntList } from '../../base/int-list.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { type Components, type Adjacency, components, buildAdjacency } from './components.ts';
import { CyclePaths, type CycleEdge } from './cycle-paths.ts';
import { Findings } from './findings.ts';
import { Edges, HUB, PROCESS, REALTIME, RW, WR, WW } from './edges.ts';
import type { Inference } from './inference.ts';
import { reachesAny } from './reach.ts';
import { type ComponentGraph, buildComponentGraph } from './component-graph.ts';

export const CLASSES = ['G0', 'G1c', 'G-single-item', 'G-nonadjacent-item', 'G2-item'] as const;
const EXTENSIONS = ['', '-process', '-realtime'] as const;

/** The edge kinds that are allowed in addition to dependencies, for plain, `-process` and `-realtime` cycles. */
const EXTRA_EDGE_KINDS = [0, PROCESS, PROCESS | REALTIME] as const;
const DEPENDENCIES = WW | WR | HUB;
const [G0, G1C, SINGLE, NONADJACENT, G2] = [0, 1, 2, 3, 4] as const;
/** The cycle classes (G0, G1c and so on) that each class implies, including itself. */
const IMPLIES = [[G0, G1C], [G1C], [SINGLE, NONADJACENT, G2], [NONADJACENT, G2], [G2]] as const;

export interface Cycle {
  /** The cycle's anomaly type, such as `G1c-realtime`. */
  readonly type: string;
  readonly steps: readonly CycleEdge[];
  /** The inference that explains the edges, if the cycle was found in a variant of the history. */
  inference?: Inference;
}

/** The maximum number of candidate edges to try when looking for a short cycle. */
const MAX_CANDIDATE_EDGES = 50;

/**
 * Finds the cycles in each strongly connected component. An anomaly type is omitted if another type that was reported
 * for the same component implies it.
 */
export function findCycles(
  txns: Txns,
  rows: Adjacency,
  cyclicComponents: readonly Int32Array[],
): Findings<Cycle> {
  if (cyclicComponents.length === 0) return new Findings();
  return new CycleSearch(buildComponentGraph(txns, rows, cyclicComponents)).report();
}

class CycleSearch {
  readonly #graph: ComponentGraph;
  /**
   * For each strongly connected component, a bit set of the anomaly types that have been reported or are implied by a
   * reported type.
   */
  readonly #reportedTypes: Int32Array;
  readonly #cycles = new Findings<Cycle>();
  readonly #paths: CyclePaths;

  constructor(graph: ComponentGraph) {
    this.#graph = graph;
    this.#reportedTypes = new Int32Array(graph.groups);
    this.#paths = new CyclePaths(graph);
  }

  report(): Findings<Cycle> {
    const { rows, group, groups } = this.#graph;
    // Allowing fewer edge kinds can only split a component, so the components for the most edge kinds are computed
    // first and then refined.
    const componentsWithRw: Components[] = [];
    const componentsWithoutRw: Components[] = [];
    for (let x = EXTRA_EDGE_KINDS.length - 1; x >= 0; x--) {
      const mask = DEPENDENCIES | (EXTRA_EDGE_KINDS[x] as number);
      const enclosingComponents = componentsWithRw[x + 1];
      componentsWithRw[x] =
        enclosingComponents === undefined
          ? { of: group, count: groups }
          : components(rows, mask | RW, enclosingComponents);
      componentsWithoutRw[x] = components(
        rows,
        mask,
        componentsWithoutRw[x + 1] ?? componentsWithRw[x],
      );
    }
    for (let x = 0; x < EXTRA_EDGE_KINDS.length; x++) {
      const extraKinds = EXTRA_EDGE_KINDS[x] as number;
      const currentComponents = componentsWithoutRw[x] as Components;
      const writeMask = WW | HUB | extraKinds;
      this.#findWithinComponent(
        G0,
        x,
        WW,
        writeMask,
        components(rows, writeMask, currentComponents),
      );
      this.#findWithinComponent(G1C, x, WR, DEPENDENCIES | extraKinds, currentComponents);
      this.#findSingle(x, DEPENDENCIES | extraKinds, currentComponents);
      this.#findNonadjacent(x, DEPENDENCIES | extraKinds);
      this.#findWithinComponent(
        G2,
        x,
        RW,
        DEPENDENCIES | extraKinds | RW,
        componentsWithRw[x] as Components,
      );
    }
    return this.#cycles;
  }

  #isUnreported(group: number, c: number, x: number): boolean {
    return (((this.#reportedTypes[group] as number) >> (5 * x + c)) & 1) === 0;
  }

  /**
   * Reports cycles of class `c` by finding an edge of kind `edgeKind` whose endpoints lie in the same strongly
   * connected component.
   */
  #findWithinComponent(
    c: number,
    x: number,
    edgeKind: number,
    mask: number,
    { of }: Components,
  ): void {
    const candidates = new Map<number, number[]>();
    this.#eachEdge(edgeKind, (e, u, v) => {
      const group = this.#graph.group[u] as number;
      if (of[u] === of[v] && this.#isUnreported(group, c, x))
        this.#addCandidate(candidates, group, e);
    });
    this.#report(candidates, c, x, mask);
  }

  #findSingle(x: number, mask: number, { of, count }: Components): void {
    const { group, rows } = this.#graph;
    const candidates = new Map<number, number[]>();
    const undecidedEdges: number[] = [];
    this.#eachEdge(RW, (e, u, v) => {
      const g = group[u] as number;
      if (!this.#isUnreported(g, SINGLE, x)) return;
      if (of[u] === of[v]) this.#addCandidate(candidates, g, e);
      else undecidedEdges.push(e);
    });
    const edgesToQuery = undecidedEdges.filter(
      (e) => !candidates.has(group[rows.to[e] as number] as number),
    );
    if (edgesToQuery.length > 0) {
      const sources = this.#paths.sources();
      const queries = edgesToQuery.map((e) => ({
        id: e,
        group: group[rows.to[e] as number] as number,
        from: rows.to[e] as number,
        to: sources[e] as number,
      }));
      for (const { id, group: g } of reachesAny(rows, mask, { of, count }, queries, this.#graph))
        this.#addCandidate(candidates, g, id);
    }
    this.#report(candidates, SINGLE, x, mask);
  }

  #findNonadjacent(x: number, mask: number): void {
    if (!this.#reportedTypes.some((_, g) => this.#isUnreported(g, NONADJACENT, x))) return;
    const doubledGraph = this.#buildDoubledGraph(mask, x);
    const { of } = components(doubledGraph, -1);
    const candidates = new Map<number, number[]>();
    const { nodes } = this.#graph.rows;
    this.#eachEdge(RW, (e, u, v) => {
      const group = this.#graph.group[u] as number;
      if (of[u] === of[v + nodes] && this.#isUnreported(group, NONADJACENT, x))
        this.#addCandidate(candidates, group, e);
    });
    this.#report(candidates, NONADJACENT, x, mask | RW);
  }

  /**
   * Builds a graph with two copies of each node. The second copy is entered by an rw edge and has no outgoing rw edges.
   */
  #buildDoubledGraph(mask: number, x: number): Adjacency {
    const { nodes, start, to, kind } = this.#graph.rows;
    const edges = new Edges(2 * nodes, 2 * to.length);
    for (let u = 0; u < nodes; u++) {
      if (!this.#isUnreported(this.#graph.group[u] as number, NONADJACENT, x)) continue;
      for (let e = start[u] as number; e < (start[u + 1] as number); e++) {
        const v = to[e] as number;
        const k = kind[e] as number;
        if (k === RW) edges.add(u, v + nodes, k);
        else if ((k & mask) !== 0) {
          edges.add(u, v, k);
          edges.add(u + nodes, k === HUB ? v + nodes : v, k);
        }
      }
    }
    return buildAdjacency(edges);
  }

  #addCandidate(candidates: Map<number, number[]>, group: number, e: number): void {
    const list = candidates.getOrInsertComputed(group, () => []);
    if (list.length < MAX_CANDIDATE_EDGES) list.push(e);
  }

  /**
   * Reports an anomaly of class `c` for each component that has candidate edges, using the shortest cycle through one
   * of those edges.
   */
  #report(
    candidates: ReadonlyMap<number, readonly number[]>,
    c: number,
    x: number,
    mask: number,
  ): void {
    const type = `${CLASSES[c]}${EXTENSIONS[x]}`;
    for (const [group, edges] of candidates) {
      for (const implied of IMPLIES[c] as readonly number[])
        for (let y = x; y < EXTRA_EDGE_KINDS.length; y++)
          (this.#reportedTypes[group] as number) |= 1 << (5 * y + implied);
      const alternate = c === NONADJACENT;
      this.#cycles.add(type, () => ({ type, steps: this.#paths.shortest(edges, mask, alternate) }));
    }
  }

  readonly #byKind = new Map<number, Int32Array>();

  #eachEdge(edgeKind: number, visit: (e: number, u: number, v: number) => void): void {
    const { to, kind } = this.#graph.rows;
    let edges = this.#byKind.get(edgeKind);
    if (edges === undefined) {
      const list = new IntList();
      for (let e = 0; e < kind.length; e++) if (kind[e] === edgeKind) list.push(e);
      this.#byKind.set(edgeKind, (edges = list.view()));
    }
    const sources = this.#paths.sources();
    for (const e of edges) visit(e, sources[e] as number, to[e] as number);
  }
}
