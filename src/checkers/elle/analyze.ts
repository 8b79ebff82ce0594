/**
 * Analyzes a transactional history by inferring dependencies, finding components and classifying cycles. No step can
 * time out, so a history gets the same verdict on every machine.
 */
import { IntList } from '../../base/int-list.ts';
import type { Anomaly, Limits } from '../verdict.ts';
import { type Cycle, findCycles } from './cycles.ts';
import { buildAdjacency, walkGraph } from './components.ts';
import { type Decision, decideLevel } from './decide-level.ts';
import { cycleAnomaly, findingAnomaly } from './evidence.ts';
import { Findings } from './findings.ts';
import { inferAppend } from './infer-append.ts';
import { inferRegister } from './infer-register.ts';
import type { Inference } from './inference.ts';
import { STRICT } from './levels.ts';
import { requiredExtensions, forbiddenBy, splitAnomalyName, refutes } from './models.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { withProcessEdges } from './process-edges.ts';
import type { KeyAssumption } from './version-order.ts';
import { confirmWriteCycles } from './write-cycles.ts';

export interface TxnAnalysis {
  readonly inference: Inference;
  readonly cycles: Findings<Cycle>;
  /**
   * The number of anomalies of each type, not counting implied types. Cycles are counted once per strongly connected
   * component.
   */
  readonly found: ReadonlyMap<string, number>;
  /** Whether strict serializability was proved or refuted, if the analysis has already tried to decide it. */
  readonly strict?: Decision | undefined;
}

/**
 * Finds all anomalies that Elle's rules detect. If `orderFirst` is given, a register history is first searched for a
 * strict serial order within those limits, because such an order rules out all cycles.
 */
export function analyzeTxns(
  txns: Txns,
  assumptions: readonly KeyAssumption[] = [],
  orderFirst?: Limits,
): TxnAnalysis {
  const isList = txns.kind === 'list-append';
  const infer = isList ? inferAppend : inferRegister;
  const inference = infer(txns, assumptions);
  const { findings, writers, committed } = inference;
  const mayBeSerial = findings.counts.size === 0 && writers.duplicate === undefined;
  const strictDecision =
    orderFirst && mayBeSerial && !isList && assumptions.length === 0
      ? decideLevel(inference, STRICT, orderFirst.steps)
      : undefined;
  if (strictDecision?.outcome === 'proved')
    return { inference, cycles: new Findings(), found: new Map(), strict: strictDecision };
  const { cycles: candidates, order } = searchGraph(inference);
  const cycles = confirmWriteCycles(txns, candidates, (variant) => {
    const variantInference = infer(variant, assumptions);
    const variantCycles = searchGraph(variantInference).cycles;
    for (const cycle of variantCycles.kept) cycle.inference = variantInference;
    return variantCycles;
  });
  const anomalyCounts = new Map([...findings.counts, ...cycles.counts]);
  if (!isList || anomalyCounts.size > 0)
    return { inference, cycles, found: anomalyCounts, strict: strictDecision };
  // List reads reveal the order of the versions, so any topological order of the graph is a strict serial order.
  const serialOrder = new IntList(txns.n);
  for (const node of order) if (committed[node] === 1) serialOrder.push(node);
  return {
    inference,
    cycles,
    found: anomalyCounts,
    strict: { outcome: 'proved', order: serialOrder.view() },
  };
}

/** Returns the cycles of the dependency graph, and an order of its nodes that is topological if there are none. */
function searchGraph({ txns, edges }: Inference): { cycles: Findings<Cycle>; order: Int32Array } {
  const adjacency = buildAdjacency(withProcessEdges(txns, edges));
  const { large: cyclicComponents, order } = walkGraph(txns, adjacency);
  return { cycles: findCycles(txns, adjacency, cyclicComponents), order };
}

/** Returns the anomalies that the given models forbid, with their evidence. */
export function anomaliesAgainst(
  models: readonly string[],
  { inference, cycles }: TxnAnalysis,
): readonly Anomaly[] {
  const forbidden = forbiddenBy(models);
  const { session, realtime } = requiredExtensions(models);
  // If only a real-time model was requested, report a process cycle as a real-time cycle, provided that there are times.
  const nameOf = (type: string): string =>
    realtime && !session && inference.txns.untimed !== true
      ? type.replace(/-process$/, '-realtime')
      : type;
  return sortBySeverity([
    ...inference.findings.kept
      .filter(({ type }) => refutes(type, forbidden))
      .map((finding) => findingAnomaly(inference, finding)),
    ...cycles.kept
      .filter(({ type }) => refutes(type, forbidden))
      .map((cycle) => cycleAnomaly(cycle.inference ?? inference, cycle, nameOf(cycle.type))),
  ]);
}

/** The anomaly types, from the one that violates the most models to the one that violates the fewest. */
export const SEVERITY: readonly string[] = [
  'cyclic-versions',
  'duplicate-elements',
  'G0',
  'G1a',
  'garbage-read',
  'dirty-update',
  'G1b',
  'G1c',
  'incompatible-order',
  'future-read',
  'internal',
  'lost-update',
  'G-single-item',
  'G-nonadjacent-item',
  'G2-item',
  'no-serial-order',
];

/** Interleaves the anomalies by type in order of severity, because a report shows only the first few. */
function sortBySeverity(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  const counts = new Map<string, number>();
  return anomalies
    .map((anomaly) => {
      const occurrence = counts.get(anomaly.type) ?? 0;
      counts.set(anomaly.type, occurrence + 1);
      const [base, extension] = splitAnomalyName(anomaly.type);
      return {
        anomaly,
        turn: occurrence,
        rank: SEVERITY.indexOf(base) + (extension === '' ? 0 : 100),
      };
    })
    .toSorted((a, b) => a.turn - b.turn || a.rank - b.rank)
    .map(({ anomaly }) => anomaly);
}
