/** Decides whether a history satisfies an isolation level. */
import { indices, sortByKey } from '../../base/sort-indices.ts';
import type { Inference } from './inference.ts';
import { LevelGraph, type Refutation } from './level-graph.ts';
import { type Level, needsSearch } from './levels.ts';
import { chooseOrder } from './register-choice.ts';
import { checkVisibility } from './visibility.ts';

export type Decision =
  | {
      readonly outcome: 'proved';
      /**
       * The transaction indices in commit order. If transactions read from snapshots under the isolation level, `~t`
       * marks the point at which transaction t takes its snapshot. Causal consistency and weaker levels are proved
       * without an order.
       */
      readonly order?: Int32Array;
    }
  | { readonly outcome: 'refuted'; readonly cycles: Refutation }
  | { readonly outcome: 'budget' };

/** Returns the default step limit for deciding one isolation level, which is several times what real histories need. */
function defaultSteps({ txns }: Inference): number {
  return 10_000_000 + 250 * txns.f.length;
}

/**
 * Proves or refutes an isolation level. The dependencies must have been inferred without key assumptions such as
 * `linearizable-keys`, and inference must not have found an anomaly that the level forbids.
 */
export function decideLevel(
  inference: Inference,
  level: Level,
  maxSteps = defaultSteps(inference),
): Decision {
  const graph = new LevelGraph(inference, level);
  const cycle = graph.precedence.sort();
  if (cycle !== undefined) return { outcome: 'refuted', cycles: [graph.toSteps(cycle)] };
  const result = needsSearch(level)
    ? chooseOrder(inference, graph, maxSteps)
    : checkVisibility(inference, graph, level, maxSteps);
  if (result === 'budget') return { outcome: 'budget' };
  if (result !== 'found') return { outcome: 'refuted', cycles: result };
  return { outcome: 'proved', ...(needsSearch(level) && { order: commitOrder(inference, graph) }) };
}

function commitOrder(
  { txns, committed }: Inference,
  { precedence, startOffset }: LevelGraph,
): Int32Array {
  const entries = new Int32Array(2 * txns.n);
  const positions = new Int32Array(2 * txns.n);
  let count = 0;
  for (let t = 0; t < txns.n; t++) {
    if (committed[t] === 0) continue;
    entries[count] = t;
    positions[count++] = precedence.position[t] as number;
    if (startOffset === 0) continue;
    entries[count] = ~t;
    positions[count++] = precedence.position[startOffset + t] as number;
  }
  const order = sortByKey(indices(count), positions);
  for (let i = 0; i < count; i++) order[i] = entries[order[i] as number] as number;
  return order;
}
