/**
 * Judges a history of transactions: columns, inference, components, cycles, models. No search can time out, so the
 * same history gets the same verdict on every machine.
 */
import type { Anomaly } from '../verdict.ts';
import { type Cycle, findCycles } from './cycles.ts';
import { rowsOf, walkGraph } from './components.ts';
import { cycleAnomaly, findingAnomaly } from './evidence.ts';
import { Findings } from './findings.ts';
import { inferAppend } from './infer-append.ts';
import { inferRegister } from './infer-register.ts';
import type { Inference } from './inference.ts';
import { extensionsOf, forbiddenBy, partsOf, refutes } from './models.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { type SerialOrder, quickOrder } from './serial-order.ts';
import type { KeyAssumption } from './version-order.ts';

export interface Judged {
  readonly inference: Inference;
  /** All nodes of the graph; in topological order if it has no cycle. */
  readonly order: Int32Array;
  readonly cycles: Findings<Cycle>;
  /** Number of anomalies by their exact names; cycles are counted by component. */
  readonly found: ReadonlyMap<string, number>;
  /** Registers: result of the quick search for a serial order, if it was made before cycles were looked for. */
  readonly quick?: SerialOrder | undefined;
}

/** Finds all anomalies. `orderFirst`: a serial order is needed anyway, and if there is one there are no cycles. */
export function judge(
  txns: Txns,
  assume: readonly KeyAssumption[] = [],
  orderFirst = false,
): Judged {
  const inference = (txns.kind === 'list-append' ? inferAppend : inferRegister)(txns, assume);
  const { findings, writers } = inference;
  const hopeful = orderFirst && findings.counts.size === 0 && writers.twice === undefined;
  const quick =
    hopeful && txns.kind === 'rw-register' && assume.length === 0
      ? quickOrder(inference)
      : undefined;
  if (quick !== undefined && 'found' in quick)
    return { inference, order: quick.found, cycles: new Findings(), found: new Map(), quick };
  const rows = rowsOf(inference.edges);
  const { large, order } = walkGraph(txns, rows);
  const cycles = findCycles(txns, rows, large);
  const found = new Map([...inference.findings.counts, ...cycles.counts]);
  return { inference, order, cycles, found, quick };
}

/** The anomalies that the models asked for forbid, with their evidence. */
export function anomaliesAgainst(
  models: readonly string[],
  { inference, cycles }: Judged,
): readonly Anomaly[] {
  const forbidden = forbiddenBy(models);
  const { session, realtime } = extensionsOf(models);
  // If only real time was asked for, a cycle by processes is reported as one by real time.
  const nameOf = (type: string): string =>
    realtime && !session ? type.replace(/-process$/, '-realtime') : type;
  return mostTellingFirst([
    ...inference.findings.kept
      .filter(({ type }) => refutes(type, forbidden))
      .map((finding) => findingAnomaly(inference, finding)),
    ...cycles.kept
      .filter(({ type }) => refutes(type, forbidden))
      .map((cycle) => cycleAnomaly(inference, cycle, nameOf(cycle.type))),
  ]);
}

/** Anomalies, from the one that refutes most models to the one that refutes fewest. */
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

/** One anomaly of each type, then a second one of each, and so on: a report shows only the first few. */
function mostTellingFirst(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  const met = new Map<string, number>();
  return anomalies
    .map((anomaly) => {
      const turn = met.get(anomaly.type) ?? 0;
      met.set(anomaly.type, turn + 1);
      const [base, extension] = partsOf(anomaly.type);
      return { anomaly, turn, rank: SEVERITY.indexOf(base) + (extension === '' ? 0 : 100) };
    })
    .toSorted((a, b) => a.turn - b.turn || a.rank - b.rank)
    .map(({ anomaly }) => anomaly);
}
