/**
 * Searches for an order of each key's writes under which a level's graph has no cycle. The constraints are those of
 * Cobra (Tan et al., 2020) and PolySI (Huang et al., 2023): of any two blocks of a key, one must precede the other. A
 * block is a version together with its readers.
 *
 * There are quadratically many constraints, so the search considers only those that the current order violates. An
 * order that reachability rules out closes a cycle at once, which forces the opposite order. If the cycle depends on
 * earlier choices, the search learns a clause and backtracks.
 */
import { IntList } from '../../base/int-list.ts';
import { Choices, type Clause } from './choices.ts';
import type { Inference } from './inference.ts';
import type { LevelGraph, Refutation } from './level-graph.ts';
import { RegisterOrder } from './register-order.ts';

/**
 * Searches for a valid commit order. Returns `found` if the graph's topological order is now such an order, `budget` if
 * the search exceeded `maxSteps`, and a refutation if no such order exists. The graph must already be sorted.
 */
export function chooseOrder(
  inference: Inference,
  graph: LevelGraph,
  maxSteps: number,
): 'found' | 'budget' | Refutation {
  const { precedence } = graph;
  const order = new RegisterOrder(inference, graph);
  const choices = new Choices(inference.txns.f.length);
  /**
   * The number of edges that the graph had before each assigned literal was applied. Backtracking truncates the graph
   * to one of these sizes.
   */
  const edgesBefore = new IntList(1024);
  const apply = (literal: number): Clause | undefined => {
    edgesBefore.push(precedence.edges);
    const edges = order.order(choices.earlierOf(literal), choices.laterOf(literal));
    if (edges === undefined) return choices.propagate(literal);
    const cycle = graph.toSteps(edges);
    const negations = cycle.flatMap(({ assumes }) =>
      assumes ? choices.literalFor(assumes) ^ 1 : [],
    );
    return { literals: [...new Set(negations)], cycle };
  };
  while (precedence.steps + choices.steps <= maxSteps) {
    if (choices.decisions.length === 0) precedence.facts = precedence.edges;
    if (edgesBefore.length === choices.trail.length) {
      const overlap = order.findOverlap();
      if (overlap === undefined) return 'found';
      choices.decide(choices.literalFor(overlap));
    }
    const conflict = apply(choices.trail.items[edgesBefore.length] as number);
    if (conflict === undefined) continue;
    if (choices.decisions.length === 0) return choices.refutation(conflict);
    edgesBefore.length = choices.learn(conflict);
    precedence.truncate(edgesBefore.items[edgesBefore.length] as number);
  }
  return 'budget';
}
