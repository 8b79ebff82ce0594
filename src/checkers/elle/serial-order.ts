/**
 * A serial order of the transactions that happened: a topological order of all edges, real time included. It proves
 * strict serializability once `verify-serial-order.ts` has replayed it.
 */
import { IntList } from '../../base/int-list.ts';
import type { Inference } from './inference.ts';
import { orderPlaces } from './order-places.ts';
import { Precedence } from './precedence.ts';
import { RegisterBlocks } from './register-blocks.ts';
import { type Patience, chooseOrder } from './register-choice.ts';
import { RegisterOrder } from './register-order.ts';

/**
 * `found`: the numbers of the transactions in order. `missing`: there is no order (`none`), or none was found
 * (`unknown`); `near` is a transaction at which this showed.
 */
export type SerialOrder =
  | { readonly found: Int32Array }
  | { readonly missing: 'none' | 'unknown'; readonly near: number };

const PATIENCE: Patience = { closer: 100, near: 20, givesUp: 10_000 };

/**
 * Finds a serial order; the edges must have no cycle. Linear for lists: their reads show all versions, so any order
 * that fits the edges will do (`walked`, from the judgement). Linear for registers too, unless choices have to be
 * taken back. `quick`: the result of `quickOrder`, if it was called already.
 */
export function serialOrder(
  inference: Inference,
  walked: Int32Array,
  quick?: SerialOrder,
): SerialOrder {
  if (inference.txns.kind === 'list-append') return { found: those(inference, walked) };
  const first = quick ?? quickOrder(inference);
  return 'missing' in first && first.missing === 'unknown'
    ? chosenOrder(inference, true, PATIENCE)
    : first;
}

/** Keeps of all nodes the transactions that happened. */
function those({ txns, happened }: Inference, order: Int32Array): Int32Array {
  const found = new Int32Array(txns.n);
  let n = 0;
  for (let i = 0; i < order.length; i++) {
    const x = order[i] as number;
    if (x < txns.n && happened[x] === 1) found[n++] = x;
  }
  return found.subarray(0, n);
}

/**
 * Looks for an order of registers, and follows up what a choice forces only where it is stuck, which is enough for most
 * histories. If it finds one, the edges have no cycle.
 */
export function quickOrder(inference: Inference, patience = PATIENCE): SerialOrder {
  return chosenOrder(inference, false, patience);
}

function chosenOrder(inference: Inference, thorough: boolean, patience: Patience): SerialOrder {
  const graph = new Precedence(inference);
  const blocks = new RegisterBlocks(inference, graph);
  const order = new RegisterOrder(inference, graph, blocks, thorough);
  const chosen = order.begin() ? chooseOrder(order, blocks, inference.txns.key, patience) : 'none';
  const all = chosen === 'found' ? topological(graph) : undefined;
  return all === undefined
    ? {
        missing: chosen === 'none' ? 'none' : 'unknown',
        near: Math.min(graph.conflict, inference.txns.n - 1),
      }
    : { found: those(inference, all) };
}

/**
 * All nodes by their latest moments, which keeps real time, and of equal ones each behind those that come before it by
 * edges. Undefined: there is a cycle.
 */
function topological(graph: Precedence): Int32Array | undefined {
  const { late } = graph;
  const byTime = new Int32Array(late.length);
  orderPlaces(byTime, late, 0, late.length);
  const placing = new Placing(graph);
  for (let i = 0; i < byTime.length; i++) if (!placing.place(byTime[i] as number)) return undefined;
  return placing.order.view();
}

const [PENDING, PLACED] = [1, 2];

/** Places nodes one behind the other. */
class Placing {
  readonly order: IntList;
  readonly #graph: Precedence;
  /** Per node: `PENDING` while those before it are placed, `PLACED`, or 0. */
  readonly #state: Uint8Array;
  /** The nodes that are pending: each has to come before the one below it. */
  readonly #path = new IntList();

  constructor(graph: Precedence) {
    this.#graph = graph;
    this.order = new IntList(graph.late.length);
    this.#state = new Uint8Array(graph.late.length);
  }

  /** Places a node behind all that come before it by edges. False: one of them is the node itself. */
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

  /** A node that comes before this one by an edge and is not placed yet; −1: there is none. */
  #missing(node: number): number {
    const graph = this.#graph;
    for (let e = graph.firstIn(node); e >= 0; e = graph.nextIn(e)) {
      const before = graph.sourceOf(e);
      if (this.#state[before] !== PLACED) return before;
    }
    return -1;
  }
}
