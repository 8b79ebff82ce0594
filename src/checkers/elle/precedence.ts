/**
 * A graph of precedence constraints that maintains a topological order while edges are added. The order is stored as an
 * integer position per node. Adding an edge that contradicts the order moves only the affected nodes. If the edge
 * closes a cycle, that cycle is returned. Removing edges leaves the order valid.
 */
import { Heap } from '../../base/heap.ts';
import { IntList, minusOnes } from '../../base/int-list.ts';

/** The incoming or the outgoing edges of a graph, stored as one linked list per node. */
class EdgeLists {
  /** The neighbor to which each edge leads, in the direction of these lists. */
  readonly target: IntList;
  readonly next: IntList;
  readonly head: Int32Array;

  constructor(nodes: number, capacity: number) {
    this.target = new IntList(capacity);
    this.next = new IntList(capacity);
    this.head = minusOnes(nodes);
  }

  push(node: number, target: number): void {
    this.next.push(this.head[node] as number);
    this.head[node] = this.target.push(target);
  }

  pop(node: number): void {
    this.head[node] = this.next.items[--this.next.length] as number;
    this.target.length--;
  }
}

export class Precedence {
  /**
   * The position of each node in the topological order. After `sort`, every edge leads to a node with a greater
   * position. Unrelated nodes may share a position.
   */
  readonly position: Int32Array;
  /** The kind of each edge, as defined in `edges.ts`. */
  readonly kinds: IntList;
  /** The nodes whose position has changed. The caller empties this list. */
  readonly moved = new IntList(1024);
  /** The number of edges visited so far, which measures work independently of the machine. */
  steps = 0;
  /**
   * The edges with an index below this number hold unconditionally, whereas later edges assume an order of writes.
   * Reported cycles prefer the unconditional edges.
   */
  facts = Infinity;
  readonly #out: EdgeLists;
  readonly #in: EdgeLists;
  /** The number of the last traversal that visited each node, which avoids clearing the array between traversals. */
  readonly #visited: Int32Array;
  #traversal = 0;
  /**
   * Temporary storage per node. `#shift` stores the node's proposed position, and `path` stores the edge by which it
   * reached the node.
   */
  readonly #scratch: Int32Array;
  readonly #priority: Int32Array;
  readonly #heap: Heap;
  readonly #shifted = new IntList();

  /** `position` holds the preferred position of each node, and `capacity` is the expected number of edges. */
  constructor(position: Int32Array, capacity: number) {
    const nodes = position.length;
    this.position = position;
    this.kinds = new IntList(capacity);
    this.#out = new EdgeLists(nodes, capacity);
    this.#in = new EdgeLists(nodes, capacity);
    this.#visited = new Int32Array(nodes);
    this.#scratch = new Int32Array(nodes);
    this.#priority = new Int32Array(nodes);
    this.#heap = new Heap(this.#priority);
  }

  get edges(): number {
    return this.kinds.length;
  }

  sourceOf(edge: number): number {
    return this.#in.target.items[edge] as number;
  }

  targetOf(edge: number): number {
    return this.#out.target.items[edge] as number;
  }

  /** Returns the first edge out of a node, or −1. `nextOut` iterates over the rest. */
  firstOut(node: number): number {
    return this.#out.head[node] as number;
  }

  nextOut(edge: number): number {
    return this.#out.next.items[edge] as number;
  }

  /** Adds an edge without updating the topological order, and returns its index. Call `sort` afterwards. */
  link(from: number, to: number, kind: number): number {
    this.#out.push(from, to);
    this.#in.push(to, from);
    return this.kinds.push(kind);
  }

  /** Removes the most recent edges until `count` remain. */
  truncate(count: number): void {
    for (let e = this.edges - 1; e >= count; e--) {
      const from = this.sourceOf(e);
      this.#in.pop(this.targetOf(e));
      this.#out.pop(from);
    }
    this.kinds.length = count;
  }

  /**
   * Sorts the graph topologically by moving each node before its successors. Returns the edges of a cycle if there is
   * one.
   */
  sort(): readonly number[] | undefined {
    const { position } = this;
    const head = this.#in.head;
    const next = this.#in.next.items;
    const source = this.#in.target.items;
    const unplacedSuccessors = this.#scratch.fill(0);
    for (let e = 0; e < this.edges; e++) (unplacedSuccessors[source[e] as number] as number)++;
    const ready = new IntList(position.length);
    for (let x = 0; x < position.length; x++) if (unplacedSuccessors[x] === 0) ready.push(x);
    let placedCount = 0;
    for (; ready.length > 0; placedCount++) {
      const y = ready.items[--ready.length] as number;
      for (let e = head[y] as number; e >= 0; e = next[e] as number) {
        const x = source[e] as number;
        position[x] = Math.min(position[x] as number, (position[y] as number) - 1);
        if (--(unplacedSuccessors[x] as number) === 0) ready.push(x);
      }
    }
    return placedCount === position.length ? undefined : this.#cycleAmong(unplacedSuccessors);
  }

  /** Finds a cycle by following edges between the nodes that `sort` could not place, until a node repeats. */
  #cycleAmong(unplacedSuccessors: Int32Array): readonly number[] {
    const traversal = ++this.#traversal;
    for (let x = unplacedSuccessors.findIndex((successors) => successors > 0); ;) {
      let e = this.firstOut(x);
      while (unplacedSuccessors[this.targetOf(e)] === 0) e = this.nextOut(e);
      if (this.#visited[x] === traversal) return [e, ...this.path(this.targetOf(e), x, Infinity)];
      this.#visited[x] = traversal;
      x = this.targetOf(e);
    }
  }

  /**
   * Adds an edge and restores the topological order. If the new edge closes a cycle, returns the edges of that cycle.
   */
  add(from: number, to: number, kind: number): readonly number[] | undefined {
    const edge = this.link(from, to, kind);
    const bound = this.position[from] as number;
    if (bound < (this.position[to] as number)) return undefined;
    // Either the ancestors of `from` move back or the descendants of `to` move forward, whichever is cheaper.
    for (let limit = 8; ; limit *= 4) {
      let outcome = this.#shift(from, to, -1, limit);
      if (outcome === 'limit') outcome = this.#shift(to, from, 1, limit);
      if (outcome === 'moved') return undefined;
      if (outcome === 'cycle') return [edge, ...this.path(to, from, bound)];
    }
  }

  /**
   * Moves the node `origin` past the node `anchor` in the topological order, together with the descendants or ancestors
   * that must stay beyond it. The moved nodes keep their relative order. Nothing changes if `anchor` itself would have
   * to move, which indicates a cycle, or if more than `limit` steps are needed.
   */
  #shift(
    origin: number,
    anchor: number,
    direction: 1 | -1,
    limit: number,
  ): 'moved' | 'cycle' | 'limit' {
    const { position } = this;
    const lists = direction === 1 ? this.#out : this.#in;
    const head = lists.head;
    const next = lists.next.items;
    const target = lists.target.items;
    const visited = this.#visited;
    const priority = this.#priority;
    const heap = this.#heap;
    const shifted = this.#shifted;
    const traversal = ++this.#traversal;
    const end = this.steps + limit;
    heap.size = shifted.length = 0;
    heap.push(origin);
    // Positions are multiplied by the direction (1 or −1), so that the same code moves nodes forward and backward.
    let last = direction * (position[anchor] as number);
    while (heap.size > 0) {
      const x = heap.pop();
      last = Math.max(last + 1, direction * (position[x] as number));
      this.#scratch[x] = direction * last;
      shifted.push(x);
      for (let e = head[x] as number; e >= 0; e = next[e] as number) {
        const y = target[e] as number;
        if (y === anchor) return 'cycle';
        if (++this.steps > end) return 'limit';
        const current = direction * (position[y] as number);
        if (current > last || visited[y] === traversal) continue;
        visited[y] = traversal;
        priority[y] = current;
        heap.push(y);
      }
    }
    for (let i = 0; i < shifted.length; i++) {
      const x = shifted.items[i] as number;
      position[x] = this.#scratch[x] as number;
      this.moved.push(x);
    }
    return 'moved';
  }

  /**
   * Returns the edges of a path that is known to exist. It visits only nodes whose position is at most `bound`, and
   * follows only the edge kinds in `mask` if one is given.
   */
  path(from: number, to: number, bound: number, mask?: number): number[] {
    const visited = this.#visited;
    const via = this.#scratch;
    const traversal = ++this.#traversal;
    const queue: number[] = [];
    const visit = (node: number, edge: number): void => {
      if (visited[node] === traversal || (this.position[node] as number) > bound) return;
      visited[node] = traversal;
      via[node] = edge;
      queue.push(node);
    };
    visit(from, -1);
    // An edge that assumes an order of writes is followed only after all unconditional edges have been exhausted.
    const deferred: number[] = [];
    for (let i = 0; visited[to] !== traversal; i++) {
      if (i === queue.length) for (const e of deferred.splice(0)) visit(this.targetOf(e), e);
      for (let e = this.firstOut(queue[i] as number); e >= 0; e = this.nextOut(e), this.steps++)
        if (mask !== undefined && ((this.kinds.items[e] as number) & mask) === 0) continue;
        else if (e < this.facts) visit(this.targetOf(e), e);
        else deferred.push(e);
    }
    const path: number[] = [];
    for (let x = to; x !== from; x = this.sourceOf(via[x] as number)) path.push(via[x] as number);
    return path.reverse();
  }
}
