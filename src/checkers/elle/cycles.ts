/**
 * Finds and classifies cycles within the strongly connected components by the kinds of their edges (Adya 1999). Cycles
 * without two consecutive rw edges, which snapshot isolation forbids, follow Cerone and Gotsman (2018). Every test is
 * exact and runs in polynomial time, so no class is missed because of a search heuristic.
 *
 * A *class* specifies which ww, wr and rw edges a cycle may have. Each class has three *extensions*: with dependency
 * edges only, with process edges added, and with real-time edges added as well.
 */
import { IntList } from '../../base/int-list.ts';
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { type Components, type Adjacency, components, buildAdjacency } from './components.ts';
import { CyclePaths, type CycleEdge } from './cycle-paths.ts';
import { Findings } from './findings.ts';
import { Edges, HUB, PROCESS, REALTIME, RW, WR, WW } from './edges.ts';
import { reachesAny } from './reach.ts';
import { type ComponentGraph, buildComponentGraph } from './component-graph.ts';

export const CLASSES = ['G0', 'G1c', 'G-single-item', 'G-nonadjacent-item', 'G2-item'] as const;
const EXTENSIONS = ['', '-process', '-realtime'] as const;

/** The edge kinds that each extension adds. */
const EXTRA = [0, PROCESS, PROCESS | REALTIME] as const;
const DEPENDENCIES = WW | WR | HUB;
const [G0, G1C, SINGLE, NONADJACENT, G2] = [0, 1, 2, 3, 4] as const;
/** The classes that each class implies, including itself. */
const IMPLIES = [[G0, G1C], [G1C], [SINGLE, NONADJACENT, G2], [NONADJACENT, G2], [G2]] as const;

export interface Cycle {
  /** The cycle's class and extension, such as `G1c-realtime`. */
  readonly type: string;
  readonly steps: readonly CycleEdge[];
}

/** The maximum number of candidate edges to try when looking for a short cycle. */
const TRIES = 50;

/** Finds the cycles. For each component, it reports only the classes that no other reported class implies. */
export function findCycles(
  txns: Txns,
  rows: Adjacency,
  large: readonly Int32Array[],
): Findings<Cycle> {
  if (large.length === 0) return new Findings();
  return new CycleSearch(buildComponentGraph(txns, rows, large)).report();
}

class CycleSearch {
  readonly #g: ComponentGraph;
  /** For each nontrivial component (a group), one bit per class and extension that has been reported or is implied. */
  readonly #known: Int32Array;
  readonly #cycles = new Findings<Cycle>();
  readonly #paths: CyclePaths;

  constructor(graph: ComponentGraph) {
    this.#g = graph;
    this.#known = new Int32Array(graph.groups);
    this.#paths = new CyclePaths(graph);
  }

  report(): Findings<Cycle> {
    const { rows, group, groups } = this.#g;
    // The components of a narrower mask are nested in those of a wider one, so start with the widest.
    const anyOf: Components[] = [];
    const dependent: Components[] = [];
    for (let x = EXTRA.length - 1; x >= 0; x--) {
      const mask = DEPENDENCIES | (EXTRA[x] as number);
      const wider = anyOf[x + 1];
      anyOf[x] =
        wider === undefined ? { of: group, count: groups } : components(rows, mask | RW, wider);
      dependent[x] = components(rows, mask, dependent[x + 1] ?? anyOf[x]);
    }
    for (let x = 0; x < EXTRA.length; x++) {
      const extra = EXTRA[x] as number;
      const inside = dependent[x] as Components;
      const writes = WW | HUB | extra;
      this.#findWithinComponent(G0, x, WW, writes, components(rows, writes, inside));
      this.#findWithinComponent(G1C, x, WR, DEPENDENCIES | extra, inside);
      this.#findSingle(x, DEPENDENCIES | extra, inside);
      this.#findNonadjacent(x, DEPENDENCIES | extra);
      this.#findWithinComponent(G2, x, RW, DEPENDENCIES | extra | RW, anyOf[x] as Components);
    }
    return this.#cycles;
  }

  #isUnreported(group: number, c: number, x: number): boolean {
    return (((this.#known[group] as number) >> (5 * x + c)) & 1) === 0;
  }

  /** Finds a class whose cycles have an edge of the given kind within one component of the mask. */
  #findWithinComponent(
    c: number,
    x: number,
    edgeKind: number,
    mask: number,
    { of }: Components,
  ): void {
    const candidates = new Map<number, number[]>();
    this.#eachEdge(edgeKind, (e, u, v) => {
      const group = this.#g.group[u] as number;
      if (of[u] === of[v] && this.#isUnreported(group, c, x)) this.#candidate(candidates, group, e);
    });
    this.#report(candidates, c, x, mask);
  }

  #findSingle(x: number, mask: number, { of, count }: Components): void {
    const { group, rows } = this.#g;
    const candidates = new Map<number, number[]>();
    const undecided: number[] = [];
    this.#eachEdge(RW, (e, u, v) => {
      const g = group[u] as number;
      if (!this.#isUnreported(g, SINGLE, x)) return;
      if (of[u] === of[v]) this.#candidate(candidates, g, e);
      else undecided.push(e);
    });
    const rest = undecided.filter((e) => !candidates.has(group[rows.to[e] as number] as number));
    if (rest.length > 0) {
      const sources = this.#paths.sources();
      const queries = rest.map((e) => ({
        id: e,
        group: group[rows.to[e] as number] as number,
        from: rows.to[e] as number,
        to: sources[e] as number,
      }));
      for (const { id, group: g } of reachesAny(rows, mask, { of, count }, queries, this.#g))
        this.#candidate(candidates, g, id);
    }
    this.#report(candidates, SINGLE, x, mask);
  }

  #findNonadjacent(x: number, mask: number): void {
    if (!this.#known.some((_, g) => this.#isUnreported(g, NONADJACENT, x))) return;
    const doubled = this.#doubled(mask, x);
    const { of } = components(doubled, -1);
    const candidates = new Map<number, number[]>();
    const { nodes } = this.#g.rows;
    this.#eachEdge(RW, (e, u, v) => {
      const group = this.#g.group[u] as number;
      if (of[u] === of[v + nodes] && this.#isUnreported(group, NONADJACENT, x))
        this.#candidate(candidates, group, e);
    });
    this.#report(candidates, NONADJACENT, x, mask | RW);
  }

  /**
   * Builds a graph with two copies of each node. The second copy is entered by an rw edge and has no outgoing rw edges.
   */
  #doubled(mask: number, x: number): Adjacency {
    const { nodes, start, to, kind } = this.#g.rows;
    const edges = new Edges(2 * nodes, 2 * to.length);
    for (let u = 0; u < nodes; u++) {
      if (!this.#isUnreported(this.#g.group[u] as number, NONADJACENT, x)) continue;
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

  #candidate(candidates: Map<number, number[]>, group: number, e: number): void {
    const list = getOrCreate(candidates, group, () => []);
    if (list.length < TRIES) list.push(e);
  }

  /** Reports a class for each group that has candidate edges, with the shortest cycle through one of them. */
  #report(
    candidates: ReadonlyMap<number, readonly number[]>,
    c: number,
    x: number,
    mask: number,
  ): void {
    const type = `${CLASSES[c]}${EXTENSIONS[x]}`;
    for (const [group, edges] of candidates) {
      for (const implied of IMPLIES[c] as readonly number[])
        for (let y = x; y < EXTRA.length; y++)
          (this.#known[group] as number) |= 1 << (5 * y + implied);
      const alternate = c === NONADJACENT;
      this.#cycles.add(type, () => ({ type, steps: this.#paths.shortest(edges, mask, alternate) }));
    }
  }

  readonly #byKind = new Map<number, Int32Array>();

  #eachEdge(edgeKind: number, take: (e: number, u: number, v: number) => void): void {
    const { to, kind } = this.#g.rows;
    let edges = this.#byKind.get(edgeKind);
    if (edges === undefined) {
      const list = new IntList();
      for (let e = 0; e < kind.length; e++) if (kind[e] === edgeKind) list.push(e);
      this.#byKind.set(edgeKind, (edges = list.view()));
    }
    const sources = this.#paths.sources();
    for (const e of edges) take(e, sources[e] as number, to[e] as number);
  }
}
