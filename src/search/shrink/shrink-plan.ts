/**
 * Minimizes a failing plan by repeatedly removing faults, operations, keys, clients and nodes for as long as it still
 * fails. The search in this file tries one candidate at a time until none is left, which suits simulated runs. Real
 * clusters use the same reductions through `shrink-parallel.ts`.
 */
import { reductions } from '../../base/reductions.ts';
import type { NodeName } from '../../base/operation.ts';
import type { PlannedOperation } from '../../runner/clients/pacers.ts';
import { type Fault, withFixedTimes } from '../../nemesis/fault.ts';
import { isHandover, isInEpisode } from '../../nemesis/timing-access.ts';
import type { HistoryEvent, NemesisEvent } from '../../history/event.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import {
  clientsOf,
  type ExplicitPlan,
  keysOf,
  sizeOf,
  withOperations,
} from '../trials/explicit-plan.ts';
import { withRecordedFinalPartitions } from '../trials/recorded-final-partitions.ts';

export interface ShrinkPlanOptions {
  /** Returns the plan or a variant of it that fails like the original, or undefined if it passes. */
  readonly attempt: (plan: ExplicitPlan) => Promise<ExplicitPlan | undefined>;
  /** Reductions of the plan that are likely to preserve the failure. They are tried first, in order. */
  readonly hints?: readonly ((plan: ExplicitPlan) => ExplicitPlan)[];
  /** Called after each candidate plan has run. `smaller` is true if it became the smallest failing plan. */
  readonly onTry?: (best: ExplicitPlan, smaller: boolean) => void;
  /** Returns whether to stop shrinking and keep the smallest plan so far. */
  readonly over: () => boolean;
}

/**
 * Gives the faults of an adaptive plan, or of one whose faults wait for the system, the times at which they occurred. They would otherwise
 * move whenever operations are removed.
 */
export function withRecordedFaults(plan: Plan, nemesis: readonly NemesisEvent[]): Plan {
  const {
    adaptive,
    coverage: _,
    sequences: __,
    minOps: ___,
    omittedActions: ____,
    omittedPhases: _____,
    outageLimitMs: ______,
    ...rest
  } = withRecordedFinalPartitions(plan, nemesis);
  const isAdaptive = adaptive !== undefined && plan.sim === undefined;
  const waits =
    plan.faults.some(
      (each) => isHandover(each) || isInEpisode(each) || each.end.type === 'failover',
    ) || nemesis.some(({ value }) => value['held'] === true);
  if (!isAdaptive && !waits) return plan;
  const faults = plan.faults.flatMap((fault): Fault[] => {
    const { id, forNs } = fault;
    const [start, stop] = nemesis.filter(({ value }) => value.id === id);
    if (start === undefined) return [];
    // The fault of an episode may have been moved to the leader.
    const { nodes, links } = isInEpisode(fault) ? start.value : fault;
    const endNs = Number(stop?.value['endedNs'] ?? start.time + forNs);
    return [withFixedTimes({ ...fault, nodes, links }, start.time, endNs - start.time)];
  });
  return { ...rest, faults: faults.sort((a, b) => a.atNs - b.atNs) };
}

/** Returns a reduction that removes all operations and faults after `endNs`, the time of the last evidence. */
export function until(endNs: number): (plan: ExplicitPlan) => ExplicitPlan {
  return (plan) => ({
    ...filterOperations(plan, ({ atNs }) => atNs <= endNs),
    faults: plan.faults.filter(({ atNs }) => atNs <= endNs),
  });
}

/** Returns a reduction that keeps only the operations in the evidence of the anomaly. */
export function onlyEvidence(
  evidence: readonly HistoryEvent[],
): (plan: ExplicitPlan) => ExplicitPlan {
  const times = new Set(evidence.map(({ time }) => time));
  return (plan) => {
    const reducedPlan = filterOperations(plan, ({ atNs }) => times.has(atNs));
    // The evidence may consist only of final reads, which are not part of the plan.
    return reducedPlan.ops === 0 ? plan : reducedPlan;
  };
}

/** Returns a reduction that keeps only the operations on the given keys. */
export function onlyKeys(keys: ReadonlySet<number>): (plan: ExplicitPlan) => ExplicitPlan {
  return (plan) => filterOperations(plan, ({ key }) => keys.has(key));
}

/** Returns the smallest failing plan that the search finds. `first` must fail. */
export async function shrinkPlan(
  first: ExplicitPlan,
  options: ShrinkPlanOptions,
): Promise<ExplicitPlan> {
  const search = new PlanSearch(first, options);
  for (const hint of options.hints ?? []) await search.tryHint(hint);
  for (let before = ''; before !== JSON.stringify(sizeOf(search.best));) {
    before = JSON.stringify(sizeOf(search.best));
    await search.without((plan) => plan.faults, withoutFaults);
    await search.without((plan) => plan.operations, withoutOperations);
    await search.without(keysOf, withoutKeys);
    await search.without(clientsOf, withoutClients);
    await search.without((plan) => plan.nodes, withoutNodes);
    await search.removeIdleStart();
  }
  await search.simplifyConditions();
  return search.best;
}

class PlanSearch {
  best: ExplicitPlan;
  readonly #options: ShrinkPlanOptions;

  constructor(first: ExplicitPlan, options: ShrinkPlanOptions) {
    this.best = first;
    this.#options = options;
  }

  async tryHint(hint: (plan: ExplicitPlan) => ExplicitPlan): Promise<void> {
    const candidate = hint(this.best);
    if (JSON.stringify(sizeOf(candidate)) !== JSON.stringify(sizeOf(this.best)))
      await this.#try(candidate);
  }

  /** Removes as many units (faults, operations, keys, …) as possible. */
  async without<T>(
    units: (plan: ExplicitPlan) => readonly T[],
    remove: (plan: ExplicitPlan, removed: ReadonlySet<T>) => ExplicitPlan | undefined,
  ): Promise<void> {
    const candidates = reductions(() => units(this.best));
    for (let next = candidates.next(); !next.done;) {
      const candidate = remove(this.best, new Set(next.value));
      next = candidates.next(candidate !== undefined && (await this.#try(candidate)));
    }
  }

  async removeIdleStart(): Promise<void> {
    const shifted = withoutIdleStart(this.best);
    if (shifted !== this.best) await this.#try(shifted);
  }

  /** Removes clock errors and slow messages from a simulated plan, unless the failure needs them. */
  async simplifyConditions(): Promise<void> {
    const { sim } = this.best;
    if (sim === undefined) return;
    const clocks = sim.clocks.map(() => ({ offsetUs: 0, ppm: 0 }));
    await this.#try({ ...this.best, sim: { ...sim, clocks } });
    const withoutSlowMessages = {
      ...(this.best.sim ?? sim),
      link: { ...sim.link, slow: [0, 100] as const },
    };
    await this.#try({ ...this.best, sim: withoutSlowMessages });
  }

  async #try(candidate: ExplicitPlan): Promise<boolean> {
    if (this.#options.over()) return false;
    const failing = await this.#options.attempt(candidate);
    this.best = failing ?? this.best;
    this.#options.onTry?.(this.best, failing !== undefined);
    return failing !== undefined;
  }
}

/** Shifts all events earlier to remove the idle time at the start. Returns the same plan if that is below `minNs`. */
export function withoutIdleStart(plan: ExplicitPlan, minNs = 1e6): ExplicitPlan {
  const { operations, faults } = plan;
  const first = [...operations, ...faults].reduce((min, { atNs }) => Math.min(min, atNs), Infinity);
  if (!Number.isFinite(first) || first < minNs) return plan;
  return {
    ...plan,
    operations: operations.map((op) => ({ ...op, atNs: op.atNs - first })),
    faults: faults.map((fault) => ({ ...fault, atNs: fault.atNs - first })),
  };
}

export function withoutFaults(plan: ExplicitPlan, removed: ReadonlySet<Fault>): ExplicitPlan {
  return { ...plan, faults: plan.faults.filter((fault) => !removed.has(fault)) };
}

export function withoutOperations(
  plan: ExplicitPlan,
  removed: ReadonlySet<PlannedOperation>,
): ExplicitPlan {
  return filterOperations(plan, (op) => !removed.has(op));
}

function filterOperations(
  plan: ExplicitPlan,
  shouldKeep: (op: PlannedOperation) => boolean,
): ExplicitPlan {
  return withOperations(plan, plan.operations.filter(shouldKeep));
}

export function withoutKeys(plan: ExplicitPlan, removed: ReadonlySet<number>): ExplicitPlan {
  return filterOperations(plan, ({ key }) => !removed.has(key));
}

/**
 * Removes clients and renumbers the rest so that they keep their nodes. A client's node is its number modulo the node
 * count.
 */
export function withoutClients(plan: ExplicitPlan, removed: ReadonlySet<number>): ExplicitPlan {
  const remainingClients = clientsOf(plan).filter((client) => !removed.has(client));
  return renumberClients(plan, plan.nodes, (client) => remainingClients.includes(client));
}

/** Removes nodes, with their clients and faults. Returns undefined if fewer than two nodes would remain. */
export function withoutNodes(
  plan: ExplicitPlan,
  removed: ReadonlySet<NodeName>,
): ExplicitPlan | undefined {
  const remainingNodes = plan.nodes.filter((node) => !removed.has(node));
  if (remainingNodes.length < 2) return undefined;
  const names = new Map(remainingNodes.map((node, i) => [node, plan.nodes[i] as NodeName]));
  const nodes = plan.nodes.slice(0, remainingNodes.length);
  const at = (client: number): NodeName => plan.nodes[client % plan.nodes.length] as NodeName;
  const renumberedPlan = renumberClients(
    plan,
    nodes,
    (client) => names.has(at(client)),
    (client) => names.get(at(client)) as NodeName,
  );
  const clocks = plan.sim?.clocks.filter((_, i) => !removed.has(plan.nodes[i] as NodeName));
  return {
    ...renumberedPlan,
    faults: plan.faults.flatMap((fault) => renameNodes(fault, names)),
    ...(plan.sim && { sim: { ...plan.sim, clocks: clocks ?? [] } }),
  };
}

/** Keeps some clients and renumbers them so that each uses the node that `nodeOf` returns. */
function renumberClients(
  plan: ExplicitPlan,
  nodes: readonly NodeName[],
  shouldKeep: (client: number) => boolean,
  nodeOf = (client: number): NodeName => plan.nodes[client % plan.nodes.length] as NodeName,
): ExplicitPlan {
  const numbers = new Map<number, number>();
  const clientsPerNode = nodes.map(() => 0);
  for (const client of clientsOf(plan).filter(shouldKeep)) {
    const position = nodes.indexOf(nodeOf(client));
    numbers.set(client, position + nodes.length * (clientsPerNode[position] as number));
    clientsPerNode[position] = (clientsPerNode[position] as number) + 1;
  }
  const operations = plan.operations.flatMap((op) => {
    const client = numbers.get(op.client);
    return client === undefined ? [] : [{ ...op, client }];
  });
  const count = Math.max(1, ...[...numbers.values()].map((number) => number + 1));
  return { ...withOperations(plan, operations), nodes, clients: { ...plan.clients, count } };
}

/** Renames the nodes in a fault, and drops the fault if none of its nodes remain. */
function renameNodes(fault: Fault, names: ReadonlyMap<NodeName, NodeName>): Fault[] {
  const nodes =
    fault.nodes === 'leader' ? fault.nodes : fault.nodes.flatMap((node) => names.get(node) ?? []);
  const links = fault.links.flatMap(([a, b]) => {
    const from = names.get(a);
    const to = names.get(b);
    return from === undefined || to === undefined ? [] : [[from, to] as const];
  });
  const hasTarget = nodes === 'leader' || nodes.length > 0 || links.length > 0;
  return hasTarget ? [{ ...fault, nodes, links }] : [];
}
