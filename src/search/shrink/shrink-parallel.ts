/**
 * The search for the smallest failing plan on real clusters. A run takes seconds and may pass by chance, so the search
 * proposes several candidates at a time, follows the evidence of the latest failure, and skips fine-grained reductions.
 */
import { sortByTime } from '../../checkers/analyze/verdict-document.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { clientsOf, type ExplicitPlan, keysOf, makeExplicit } from '../trials/explicit-plan.ts';
import {
  onlyEvidence,
  onlyKeys,
  until,
  withoutClients,
  withoutFaults,
  withoutIdleStart,
  withoutKeys,
  withoutNodes,
  withoutOperations,
} from './shrink-plan.ts';
import { ownsNodes } from '../../base/deployment-facts.ts';

/** A plan, with the history and the anomalies of a run in which it failed. */
export interface Failure<P extends Plan = ExplicitPlan> {
  readonly plan: P;
  readonly events: readonly HistoryEvent[];
  readonly anomalies: readonly Anomaly[];
}

/** Runs the candidates and returns the first failure, or undefined if they all pass or the search must stop. */
export type Race = (candidates: readonly ExplicitPlan[]) => Promise<Failure | undefined>;

/** A list is split into at most this many parts. Removing less than one part is not worth a run of a cluster. */
const MAX_PARTS = 8;
/** A shorter idle period at the start of a plan is not worth a run to remove it. */
const MIN_IDLE_NS = 100e6;
/** A fault stays active this long after the anomaly, in case the operations are slower in the next run. */
const FAULT_MARGIN_NS = 1e9;

/**
 * Returns the plans that the first anomaly of a run suggests, from the most to the least aggressive. The last one only
 * drops what came after the anomaly. The list is empty if no anomaly cites operations.
 */
export function followEvidence({ plan, events, anomalies }: Failure<Plan>): ExplicitPlan[] {
  const [first] = sortByTime(anomalies, events);
  if (first === undefined) return [];
  const { evidence, endNs } = first;
  // The evidence has the times at which the operations were invoked, so they are selected by those times.
  const { operations: planned = [], ...generated } = plan;
  const invoked = makeExplicit(generated, events);
  const cut = until(endNs)(invoked);
  const keys = new Set(evidence.map(({ key }) => key as number));
  // The planned times are then restored. Otherwise, the delays of each run would add up and separate racing operations.
  const queues = Map.groupBy(planned, ({ client }) => client);
  const times = new Map(invoked.operations.map((op) => [op, queues.get(op.client)?.shift()?.atNs]));
  const finish = (reduced: ExplicitPlan): ExplicitPlan => ({
    ...reduced,
    operations: reduced.operations.map((op) => ({ ...op, atNs: times.get(op) ?? op.atNs })),
    faults: reduced.faults.map((fault) => ({
      ...fault,
      forNs: Math.min(fault.forNs, endNs + FAULT_MARGIN_NS - fault.atNs),
    })),
  });
  const minimal = finish(onlyEvidence(evidence)(cut));
  const beginNs = evidence[0]?.time ?? 0;
  const faults = minimal.faults.filter(({ atNs, forNs }) => atNs + forNs >= beginNs);
  return [
    withoutIdleStart({ ...minimal, faults }),
    minimal,
    finish(onlyKeys(keys)(cut)),
    finish(cut),
  ];
}

/**
 * Whether the plan has no more operations than the evidence, which the checker has already minimized. A smaller plan
 * could fail only through the final reads, which makes the example less reliable and no shorter.
 */
function isOnlyEvidence({ plan, events, anomalies }: Failure): boolean {
  // An assertion cites every call on its key, because the checker cannot tell which of them matter.
  if (anomalies.some(({ type }) => type === 'assertion')) return false;
  const evidence = sortByTime(anomalies, events)[0]?.evidence ?? [];
  return plan.operations.length <= evidence.filter(({ type }) => type === 'invoke').length;
}

/** Returns the smallest failing plan that the search finds. */
export async function shrinkInParallel(first: Failure, race: Race): Promise<ExplicitPlan> {
  let best = first;
  const improve = async (candidates: readonly (ExplicitPlan | undefined)[]): Promise<boolean> => {
    const failure = await race(candidates.filter((plan) => plan !== undefined));
    best = failure ?? best;
    return failure !== undefined;
  };
  const without = async <T>(
    list: (plan: ExplicitPlan) => readonly T[],
    remove: (plan: ExplicitPlan, removed: ReadonlySet<T>) => ExplicitPlan | undefined,
  ): Promise<void> => {
    for (let parts = 1; parts <= MAX_PARTS;) {
      const units = list(best.plan);
      const size = Math.ceil(units.length / parts);
      const chunks = Map.groupBy(units, (_, i) => Math.floor(i / size)).values();
      if (await improve([...chunks].map((chunk) => remove(best.plan, new Set(chunk))))) continue;
      if (size <= 1) return;
      parts *= 2;
    }
  };
  const weight = ({ faults, operations }: ExplicitPlan): number =>
    faults.length + operations.length;
  const narrow = async (): Promise<void> => {
    const smaller = followEvidence(best).map((plan) =>
      weight(plan) < weight(best.plan) ? plan : undefined,
    );
    // The larger candidates fail more often and would always win, so the evidence alone is tried before them.
    if (!(await improve(smaller.slice(0, 2)))) await improve(smaller.slice(2));
  };
  await narrow();
  // Faults and nodes get one pass, because a plan with fewer operations rarely needs fewer of them.
  await without((plan) => plan.faults, withoutFaults);
  for (let before; before !== best;) {
    before = best;
    const shifted = withoutIdleStart(best.plan, MIN_IDLE_NS);
    if (shifted !== best.plan) await improve([shifted]);
    if (!isOnlyEvidence(best)) await without(keysOf, withoutKeys);
    if (!isOnlyEvidence(best)) await without(clientsOf, withoutClients);
    if (!isOnlyEvidence(best)) await without((plan) => plan.operations, withoutOperations);
    if (before !== best) await narrow();
  }
  // Removing a node renames the others, which would move them to other hosts.
  if (ownsNodes(best.plan) && best.plan.hosts === undefined)
    await without((plan) => plan.nodes, withoutNodes);
  return best.plan;
}
