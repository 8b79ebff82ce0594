/**
 * Decides the levels below prefix consistency in polynomial time (Biswas and Enea, 2019). Each level defines which
 * transactions are *visible* to a read. A visible transaction that wrote the key must have done so before the version
 * that the read returned. The level holds if these forced orders form no cycle with the other dependencies.
 */
import { IntList } from '../../base/int-list.ts';
import { OK, READ, type Txns, WRITE, observedList } from '../../history/columnar/txns.ts';
import { causalWrites } from './causal-writes.ts';
import { directlyVisibleWrites } from './direct-writes.ts';
import { PROCESS, RW, WR, WW } from './edges.ts';
import { type Inference, lastBefore } from './inference.ts';
import type { LevelGraph, Refutation, Step } from './level-graph.ts';
import type { Level } from './levels.ts';
import { INITIAL, type OnVisible, observedWrites } from './observed-writes.ts';

/**
 * Decides causal consistency or a weaker isolation level. Returns `found` if the level holds, `budget` if the check
 * exceeded `maxSteps`, and a refutation otherwise. The graph must already be sorted topologically.
 */
export function checkVisibility(
  inference: Inference,
  graph: LevelGraph,
  level: Level,
  maxSteps: number,
): 'found' | 'budget' | Refutation {
  const { txns } = inference;
  const { precedence } = graph;
  const missedWriteStep =
    level.rule === 'monotonic' && level.order === 'process' && findMissedOwnWrite(inference);
  if (missedWriteStep) return [[missedWriteStep]];
  const forcedOrders = new ForcedOrders(inference, graph, level);
  const onVisible: OnVisible = (read, write) => forcedOrders.add(read, write);
  if (level.rule !== 'causal') {
    directlyVisibleWrites(inference, forcedOrders.observed, level, onVisible);
    return forcedOrders.findRefutation() ?? 'found';
  }
  // `causalWrites` looks only a limited distance ahead in the topological order. New edges change that order, so it is
  // called again with a larger margin until the order is stable.
  // Process order keeps the number of causal chains low, so one call with an unlimited margin is cheaper in that case.
  for (let margin = level.order === 'process' ? txns.n : 0; ; margin = 8 * margin + 16) {
    forcedOrders.contradictions = 0;
    causalWrites(txns, forcedOrders.observed, precedence, { margin, maxSteps }, onVisible);
    const refutation = forcedOrders.findRefutation();
    if (refutation !== undefined) return refutation;
    if (precedence.steps > maxSteps) return 'budget';
    if (forcedOrders.contradictions === 0 || margin >= txns.n) return 'found';
  }
}

/**
 * Adds a ww edge whenever a write is visible to a read and must therefore precede the version that was read. The read
 * behind each edge is recorded for explanations.
 */
class ForcedOrders {
  readonly observed: Int32Array;
  /** The number of added ww edges that contradicted the graph's topological order when they were added. */
  contradictions = 0;
  readonly #txns: Txns;
  readonly #graph: LevelGraph;
  readonly #level: Level;
  /** For each added ww edge, the read that required it and the write that was visible to that read. */
  readonly #reads = new IntList(1024);
  readonly #writes = new IntList(1024);
  /** A read of the initial state to which a write is visible. No order of the writes can explain it. */
  #initialRead: readonly [read: number, write: number] | undefined;

  constructor(inference: Inference, graph: LevelGraph, level: Level) {
    this.observed = observedWrites(inference);
    this.#txns = inference.txns;
    this.#graph = graph;
    this.#level = level;
    graph.precedence.facts = graph.precedence.edges;
  }

  add(read: number, write: number): void {
    const { of } = this.#txns;
    const { precedence } = this.#graph;
    const observedWrite = this.observed[read] as number;
    if (of[write] === of[read]) return;
    if (observedWrite === INITIAL) this.#initialRead ??= [read, write];
    if (observedWrite === INITIAL || of[observedWrite] === of[write]) return;
    const earlier = of[write] as number;
    const later = of[observedWrite] as number;
    if ((precedence.position[earlier] as number) >= (precedence.position[later] as number))
      this.contradictions++;
    this.#graph.assumeForNextEdge(write, observedWrite);
    precedence.link(earlier, later, WW);
    this.#reads.push(read);
    this.#writes.push(write);
  }

  /**
   * Sorts the graph topologically. Returns a refutation of the isolation level if the graph has a cycle or if a read of
   * the initial state missed a visible write.
   */
  findRefutation(): Refutation | undefined {
    if (this.#initialRead !== undefined) return [this.#cycleIfOverwritten(...this.#initialRead)];
    const { precedence } = this.#graph;
    const cycle = precedence.sort();
    if (cycle === undefined) return undefined;
    const reasons = cycle
      .map((edge) => edge - precedence.facts)
      .filter((i) => i >= 0)
      .map((i) =>
        this.#cycleIfOverwritten(this.#reads.items[i] as number, this.#writes.items[i] as number),
      );
    return [...reasons, this.#graph.toSteps(cycle)];
  }

  /** Returns the cycle that occurs if a visible write follows the version that the read returned. */
  #cycleIfOverwritten(read: number, write: number): Step[] {
    const { of, first, end } = this.#txns;
    const graph = this.#graph;
    const reader = of[read] as number;
    const writer = of[write] as number;
    const rwStep: Step = {
      from: reader,
      to: writer,
      kind: RW,
      assumes: [this.observed[read] as number, write],
    };
    if (this.#level.rule === 'causal')
      return [
        ...graph.toSteps(graph.precedence.path(writer, reader, Infinity, WR | PROCESS)),
        rwStep,
      ];
    const isRead = this.observed
      .subarray(first[reader], end[reader])
      .some((observedWrite) => of[observedWrite] === writer);
    return [{ from: writer, to: reader, kind: isRead ? WR : PROCESS }, rwStep];
  }
}

/**
 * Finds a read that does not return its own transaction's latest write. Biswas and Enea rule this out at every level,
 * whereas Elle's `internal` anomaly, which also covers non-repeatable reads, violates only read atomic and above.
 */
function findMissedOwnWrite(inference: Inference): Step | undefined {
  const { txns } = inference;
  const { f, v, of, type } = txns;
  for (let m = 0; m < f.length; m++) {
    const t = of[m] as number;
    const ownWrite = f[m] === READ && type[t] === OK ? lastBefore(inference, m, WRITE) : -1;
    if (
      ownWrite >= 0 &&
      v[ownWrite] !== (txns.kind === 'list-append' ? observedList(txns, m).at(-1) : v[m])
    )
      return { from: t, to: t, kind: RW, assumes: [INITIAL, ownWrite] };
  }
  return undefined;
}
