/**
 * Builds a graph whose cycles are exactly those that an isolation level forbids, from the dependencies that hold under
 * every order of the writes.
 *
 * Under snapshot isolation and prefix consistency, a transaction has a start node and a commit node. An rw edge leads
 * from a start to a commit, so no path contains two rw edges in a row. Under the other levels, each transaction is a
 * single node.
 */
import { IntList, minusOnes } from '../../base/int-list.ts';
import { OK, type Txns } from '../../history/columnar/txns.ts';
import type { CycleEdge } from './cycle-paths.ts';
import { HUB, PROCESS, REALTIME, RW, WR, WW } from './edges.ts';
import type { Inference } from './inference.ts';
import { type Level, needsSearch } from './levels.ts';
import { Precedence } from './precedence.ts';

/**
 * An ordered pair of writes to one key, each given as the index of its micro-operation. If `earlier` is −1, it stands
 * for the key's initial state.
 */
export type WriteOrder = readonly [earlier: number, later: number];

/** An edge of a cycle between transactions. */
export interface Step extends CycleEdge {
  /** The order of writes that the edge assumes. It is absent if the edge was inferred from the history. */
  readonly assumes?: WriteOrder;
}

/**
 * A proof that a history violates an isolation level: a list of forbidden cycles, at least one of which occurs under
 * every order of the writes.
 */
export type Refutation = readonly (readonly Step[])[];

/** The edge kind that connects a transaction's start node to its commit node. */
const EXECUTION = 0;
/**
 * The initial positions of the nodes in the topological order lie in the middle of the 32-bit range, so that nodes can
 * later move in either direction.
 */
const POSITION_RANGE = 2 ** 29;

export class LevelGraph {
  readonly precedence: Precedence;
  /**
   * The index of a transaction's commit node is the transaction's own index. Adding this offset gives its start node.
   */
  readonly startOffset: number;
  /**
   * Adding this offset to a transaction's index gives the node at which its incoming ww edges end. Under snapshot
   * isolation that is the start node, because writers of the same key must not overlap.
   */
  readonly writeOffset: number;
  readonly #txns: Txns;
  /**
   * The pair of writes whose order each edge assumes, stored as two entries per edge, starting at edge `#firstAssumed`.
   */
  readonly #assumed = new IntList(1024);
  readonly #firstAssumed: number;

  constructor(inference: Inference, level: Level) {
    const { txns, edges } = inference;
    const hasStartNodes = level.rule === 'snapshot' || level.rule === 'prefix';
    const nodes = edges.nodes + (level.order === 'realtime' ? txns.barrierFirst.length : 0);
    this.#txns = txns;
    this.startOffset = hasStartNodes ? nodes : 0;
    this.writeOffset = level.rule === 'snapshot' ? nodes : 0;
    const position = new Int32Array(nodes + (hasStartNodes ? txns.n : 0)).fill(2 * POSITION_RANGE);
    this.precedence = new Precedence(position, 2 * edges.n + 4 * txns.n);
    this.#estimatePositions(edges.nodes, nodes);
    if (hasStartNodes)
      for (let t = 0; t < txns.n; t++) this.precedence.link(nodes + t, t, EXECUTION);
    this.#linkDependencies(inference, level);
    if (level.order !== 'none') this.#linkProcesses(inference, level);
    if (level.order === 'realtime') this.#linkBarriers(inference);
    this.#firstAssumed = this.precedence.edges;
  }

  /**
   * Sets the initial topological order by assuming that each transaction started when it was invoked and committed when
   * it completed. If the history has no times, each process is assumed to run at a constant rate. The estimate affects
   * only the speed of the search.
   */
  #estimatePositions(firstBarrier: number, nodes: number): void {
    const { n, type, lane, invoked, completed, barrierFirst, processes, untimed } = this.#txns;
    const { position } = this.precedence;
    const events = completed.reduce((last, event) => Math.max(last, event), invoked[n - 1] ?? 0);
    const at = (fraction: number): number => POSITION_RANGE * (1 + fraction);
    const total = new Int32Array(processes.length);
    const done = new Int32Array(processes.length);
    for (let t = 0; t < n; t++) (total[lane[t] as number] as number)++;
    for (let t = 0; t < n; t++) {
      const p = lane[t] as number;
      const [start, commit, scale] =
        untimed === true
          ? [(done[p] as number)++, done[p] as number, total[p] as number]
          : [invoked[t] as number, completed[t] as number, events + 1];
      if (this.startOffset > 0) position[this.startOffset + t] = at(start / scale);
      if (type[t] === OK) position[t] = at(commit / scale);
    }
    for (let b = firstBarrier; b < nodes; b++)
      position[b] = at(
        (invoked[barrierFirst[b - firstBarrier] as number] as number) / (events + 1),
      );
  }

  #linkDependencies({ txns: { n }, edges }: Inference, level: Level): void {
    const { precedence, startOffset, writeOffset } = this;
    // Causal consistency and weaker levels forbid only certain rw edges, which `visibility.ts` handles separately.
    const mask = needsSearch(level) ? WW | WR | RW | HUB : WW | WR;
    const isRealtime = level.order === 'realtime';
    for (let e = 0; e < edges.n; e++) {
      const from = edges.from[e] as number;
      const to = edges.to[e] as number;
      const kind = edges.kind[e] as number;
      if ((kind & mask) === 0) continue;
      if (isRealtime && from < n && to < n && this.completedBefore(from, to)) continue;
      const targetOffset = kind === WR ? startOffset : kind === WW ? writeOffset : 0;
      precedence.link(kind === RW ? startOffset + from : from, targetOffset + to, kind);
    }
  }

  #linkProcesses({ txns: { n, type, lane, processes }, committed }: Inference, level: Level): void {
    const last = minusOnes(processes.length);
    for (let t = 0; t < n; t++) {
      if (committed[t] === 0) continue;
      const previous = last[lane[t] as number] as number;
      // An indeterminate transaction may take effect after later transactions of its process.
      if (type[t] === OK) last[lane[t] as number] = t;
      if (previous < 0 || (level.order === 'realtime' && this.completedBefore(previous, t)))
        continue;
      this.precedence.link(previous, this.startOffset + t, PROCESS);
    }
  }

  /** Encodes real-time order with a chain of auxiliary barrier nodes, which `components.ts` describes. */
  #linkBarriers({ txns: { n, barrierOf, barrierFirst }, edges, committed }: Inference): void {
    const { precedence } = this;
    for (let t = 0, b = -1; t < n; t++) {
      if (barrierFirst[b + 1] === t && ++b > 0)
        precedence.link(edges.nodes + b - 1, edges.nodes + b, HUB);
      if (b >= 0 && committed[t] === 1) precedence.link(edges.nodes + b, this.startOffset + t, HUB);
      if ((barrierOf[t] as number) >= 0)
        precedence.link(t, edges.nodes + (barrierOf[t] as number), REALTIME);
    }
  }

  /** Returns whether transaction `a` committed before `b` was invoked. */
  completedBefore(a: number, b: number): boolean {
    const { type, completed, invoked } = this.#txns;
    return type[a] === OK && (completed[a] as number) < (invoked[b] as number);
  }

  /** Returns the transaction that a node belongs to, or −1 for an auxiliary node (a hub or a real-time barrier). */
  txnOf(node: number): number {
    if (node < this.#txns.n) return node;
    return this.startOffset > 0 && node >= this.startOffset ? node - this.startOffset : -1;
  }

  /** Records that the next edge added to the graph exists only if the write `earlier` precedes the write `later`. */
  assumeForNextEdge(earlier: number, later: number): void {
    this.#assumed.length = 2 * (this.precedence.edges - this.#firstAssumed);
    this.#assumed.push(earlier);
    this.#assumed.push(later);
  }

  /** Converts the edges of a cycle or path to steps between transactions, omitting the auxiliary nodes. */
  toSteps(edges: readonly number[]): Step[] {
    const { precedence } = this;
    const first = edges.findIndex((e) => precedence.kinds.items[e] !== HUB);
    const steps: Step[] = [];
    for (const e of [...edges.slice(first), ...edges.slice(0, first)]) {
      const kind = precedence.kinds.items[e] as number;
      if (kind === EXECUTION) continue;
      const to = this.txnOf(precedence.targetOf(e));
      const last = steps.at(-1);
      // Process order and real-time order are transitive, so consecutive edges of either kind are merged into one step.
      const extendsLastStep = kind === HUB || (kind >= PROCESS && kind === last?.kind);
      if (extendsLastStep) steps.push({ ...(steps.pop() as Step), to });
      else
        steps.push({ from: this.txnOf(precedence.sourceOf(e)), to, kind, ...this.#assumption(e) });
    }
    return steps;
  }

  #assumption(edge: number): Pick<Step, 'assumes'> {
    const at = 2 * (edge - this.#firstAssumed);
    return at < 0
      ? {}
      : { assumes: [this.#assumed.items[at] as number, this.#assumed.items[at + 1] as number] };
  }
}
