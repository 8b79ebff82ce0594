/**
 * A graph of ordering constraints between operations, which always includes their real-time order. A cycle shows that
 * no serial order satisfies all of the constraints.
 *
 * Nodes 0 to n − 1 are the operations. Other nodes are *junctions*, which order one group of operations before another
 * with a linear number of edges. The real-time order is not stored as edges: both searches derive it from the ranks.
 */
import { minusOnes } from '../../base/int-list.ts';
import { type Call, NEVER } from '../calls.ts';
import { NONE } from '../value-index.ts';

/** The states of a node in the depth-first search. */
const UNVISITED = 0;
const ON_PATH = 1;
const FINISHED = 2;

export class OrderGraph {
  readonly #calls: readonly Call[];
  /** The edges into a node form a linked list: `#firstEdge` is indexed by node, and the other two by edge. */
  readonly #firstEdge: Int32Array;
  readonly #nextEdge: Int32Array;
  readonly #source: Int32Array;
  #edges = 0;
  /** The operation that returns at each rank, or `NONE`. */
  readonly #returningAt: Int32Array;
  /** The search state of each node. A finished node has only finished predecessors, so it lies on no cycle. */
  readonly #state: Uint8Array;

  /**
   * `calls` must be in invocation order. The node of an operation is its index in `calls`. The graph has `junctions`
   * further nodes, and room for `edges` edges.
   */
  constructor(calls: readonly Call[], junctions: number, edges: number) {
    this.#calls = calls;
    this.#firstEdge = minusOnes(calls.length + junctions);
    this.#state = new Uint8Array(calls.length + junctions);
    this.#nextEdge = new Int32Array(edges);
    this.#source = new Int32Array(edges);
    // An operation that returns after the last invocation precedes nothing in real time.
    const returningAt = (this.#returningAt = minusOnes(calls.at(-1)?.call ?? 0));
    calls.forEach(({ ret }, operation) => {
      if (ret < returningAt.length) returningAt[ret] = operation;
    });
  }

  addEdge(from: number, to: number): void {
    const edge = this.#edges++;
    this.#nextEdge[edge] = this.#firstEdge[to] as number;
    this.#source[edge] = from;
    this.#firstEdge[to] = edge;
  }

  /** Returns the operations of a short cycle, each of which precedes the next, or undefined if the graph is acyclic. */
  findCycle(): Call[] | undefined {
    const start = this.#findOperationOnCycle();
    if (start === NONE) return undefined;
    // The operation that the search found may be inessential, so look for a shorter cycle through its neighbors.
    const first = this.#shortestCycleThrough(start);
    const others = first.length > 2 ? [...first.slice(1, 3), first.at(-1) as number] : [];
    const cycles = [first, ...others.map((node) => this.#shortestCycleThrough(node))];
    const shortest = cycles.reduce((best, cycle) => (cycle.length < best.length ? cycle : best));
    const earliest = shortest.indexOf(shortest.reduce((a, b) => Math.min(a, b)));
    return [...shortest.slice(earliest), ...shortest.slice(0, earliest)].map(
      (node) => this.#calls[node] as Call,
    );
  }

  /**
   * Returns an operation that lies on a cycle, or `NONE`. The operations are finished in the order of their returns, so
   * the real-time predecessors of everything that was invoked before the current return are already finished.
   */
  #findOperationOnCycle(): number {
    const pendingEdge = this.#firstEdge.slice();
    const path = new Int32Array(pendingEdge.length);
    let found = NONE;
    for (let rank = 0; rank < this.#returningAt.length && found === NONE; rank++) {
      const root = this.#returningAt[rank] as number;
      if (root !== NONE) found = this.#finish(root, rank, pendingEdge, path);
    }
    for (let root = 0; root < this.#calls.length && found === NONE; root++)
      found = this.#finish(root, NEVER, pendingEdge, path);
    return found;
  }

  /**
   * Finishes an operation that returns at rank `now` and its predecessors, by depth-first search. Returns an operation
   * on a cycle if that is impossible. Every cycle contains one, because junctions alone form no cycle.
   */
  #finish(root: number, now: number, pendingEdge: Int32Array, path: Int32Array): number {
    const state = this.#state;
    const calls = this.#calls;
    path[0] = root;
    for (let depth = state[root] === UNVISITED ? 1 : 0; depth > 0;) {
      const node = path[depth - 1] as number;
      let edge = pendingEdge[node] as number;
      while (edge !== NONE && state[this.#source[edge] as number] === FINISHED)
        edge = this.#nextEdge[edge] as number;
      pendingEdge[node] = edge;
      state[node] = edge === NONE ? FINISHED : ON_PATH;
      if (edge === NONE) {
        depth--;
        continue;
      }
      const next = this.#source[edge] as number;
      if (state[next] === ON_PATH) return this.#lastOperation(path.subarray(0, depth));
      if (next < calls.length && (calls[next] as Call).call > now) return root;
      path[depth++] = next;
    }
    return NONE;
  }

  #lastOperation(path: Int32Array): number {
    return path.findLast((node) => node < this.#calls.length) as number;
  }

  /**
   * Finds the cycle through `start` that has the fewest operations, by a backward breadth-first search. `start` must lie
   * on a cycle.
   */
  #shortestCycleThrough(start: number): number[] {
    const calls = this.#calls;
    // For each node that the search has reached, this is the next operation on the path from it to `start`.
    const successor = minusOnes(this.#state.length);
    const queue: number[] = [start];
    const stack: number[] = [];
    const reach = (node: number, operation: number): void => {
      if (node === NONE || successor[node] !== NONE || this.#state[node] === FINISHED) return;
      successor[node] = operation;
      (node < calls.length ? queue : stack).push(node);
    };
    let rank = 0;
    for (const operation of queue) {
      const { call } = calls[operation] as Call;
      if ((calls[start] as Call).ret < call) reach(start, operation);
      for (let node: number | undefined = operation; node !== undefined; node = stack.pop())
        for (
          let edge = this.#firstEdge[node] as number;
          edge !== NONE;
          edge = this.#nextEdge[edge] as number
        )
          reach(this.#source[edge] as number, operation);
      if (successor[start] !== NONE) return pathFrom(start, successor);
      for (; rank < call; rank++) reach(this.#returningAt[rank] as number, operation);
    }
    throw new Error('the operation does not lie on a cycle');
  }
}

/** Follows the successors around a cycle, and returns its nodes, beginning with `start`. */
function pathFrom(start: number, successor: Int32Array): number[] {
  const path = [start];
  for (let node = successor[start] as number; node !== start; node = successor[node] as number)
    path.push(node);
  return path;
}

/** Returns each operation of a cycle together with its successor. */
export function cycleEdges(cycle: readonly Call[]): (readonly [Call, Call])[] {
  return cycle.map((call, i) => [call, cycle[(i + 1) % cycle.length] as Call]);
}
