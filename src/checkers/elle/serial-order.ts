/**
 * Finds a serial order of the committed transactions, as a topological order of all dependency and real-time edges.
 * Once `verify-serial-order.ts` has replayed it, it proves strict serializability.
 */
import { IntList } from '../../base/int-list.ts';
import type { Inference } from './inference.ts';
import { sortIndices } from './sort-indices.ts';
import { Precedence } from './precedence.ts';
import { RegisterBlocks } from './register-blocks.ts';
import { type SearchLimits, chooseOrder } from './register-choice.ts';
import { RegisterOrder } from './register-order.ts';

/**
 * `found` lists the transaction indices in order. `missing` is `none` if no order exists and `unknown` if the search
 * gave up, and `near` is the transaction at which that happened.
 */
export type SerialOrder =
  | { readonly found: Int32Array }
  | { readonly missing: 'none' | 'unknown'; readonly near: number };

const DEFAULT_LIMITS: SearchLimits = { propagateAfter: 100, radius: 20, maxBacktracks: 10_000 };

/**
 * Finds a serial order of an acyclic graph. For lists this takes linear time, because reads reveal all versions and the
 * topological order `walked` suffices. For registers it is also linear unless the search backtracks. `quick` is the
 * result of an earlier call to `quickOrder`, if any.
 */
export function serialOrder(
  inference: Inference,
  walked: Int32Array,
  quick?: SerialOrder,
): SerialOrder {
  if (inference.txns.kind === 'list-append') return { found: committedOnly(inference, walked) };
  const first = quick ?? quickOrder(inference);
  return 'missing' in first && first.missing === 'unknown'
    ? searchOrder(inference, true, DEFAULT_LIMITS)
    : first;
}

/** Filters an order of nodes down to the committed transactions. */
function committedOnly({ txns, committed }: Inference, order: Int32Array): Int32Array {
  const found = new Int32Array(txns.n);
  let n = 0;
  for (let i = 0; i < order.length; i++) {
    const x = order[i] as number;
    if (x < txns.n && committed[x] === 1) found[n++] = x;
  }
  return found.subarray(0, n);
}

/**
 * Searches for an order of a register history, using full propagation only where it gets stuck. This suffices for most
 * histories, and success implies that the graph is acyclic.
 */
export function quickOrder(inference: Inference, limits = DEFAULT_LIMITS): SerialOrder {
  return searchOrder(inference, false, limits);
}

function searchOrder(inference: Inference, thorough: boolean, limits: SearchLimits): SerialOrder {
  const graph = new Precedence(inference);
  const blocks = new RegisterBlocks(inference, graph);
  const order = new RegisterOrder(inference, graph, blocks, thorough);
  const chosen = order.begin() ? chooseOrder(order, blocks, inference.txns.key, limits) : 'none';
  const all = chosen === 'found' ? topological(graph) : undefined;
  return all === undefined
    ? {
        missing: chosen === 'none' ? 'none' : 'unknown',
        near: Math.min(graph.conflict, inference.txns.n - 1),
      }
    : { found: committedOnly(inference, all) };
}

/**
 * Sorts all nodes by their late bounds, which respects real time, and breaks ties by the edges. Returns undefined if
 * there is a cycle.
 */
function topological(graph: Precedence): Int32Array | undefined {
  const { late } = graph;
  const byTime = new Int32Array(late.length);
  sortIndices(byTime, late, 0, late.length);
  const sorter = new TopologicalSorter(graph);
  for (let i = 0; i < byTime.length; i++) if (!sorter.place(byTime[i] as number)) return undefined;
  return sorter.order.view();
}

const [PENDING, PLACED] = [1, 2];

/** Builds a topological order one node at a time. */
class TopologicalSorter {
  readonly order: IntList;
  readonly #graph: Precedence;
  /** The state of each node: 0, `PENDING` while its predecessors are being placed, or `PLACED`. */
  readonly #state: Uint8Array;
  /** The stack of pending nodes, each of which must precede the one below it. */
  readonly #path = new IntList();

  constructor(graph: Precedence) {
    this.#graph = graph;
    this.order = new IntList(graph.late.length);
    this.#state = new Uint8Array(graph.late.length);
  }

  /** Places a node after all its ancestors. Returns false if there is a cycle. */
  place(node: number): boolean {
    if (this.#state[node] !== PLACED) this.#path.push(node);
    while (this.#path.n > 0) {
      const x = this.#path.a[this.#path.n - 1] as number;
      const before = this.#missing(x);
      if (before >= 0) {
        if (this.#state[before] === PENDING) return false;
        this.#state[x] = PENDING;
        this.#path.push(before);
        continue;
      }
      this.#state[x] = PLACED;
      this.#path.n--;
      this.order.push(x);
    }
    return true;
  }

  /** Returns a predecessor of the node that has not been placed yet, or −1. */
  #missing(node: number): number {
    const graph = this.#graph;
    for (let e = graph.firstIn(node); e >= 0; e = graph.nextIn(e)) {
      const before = graph.sourceOf(e);
      if (this.#state[before] !== PLACED) return before;
    }
    return -1;
  }
}
