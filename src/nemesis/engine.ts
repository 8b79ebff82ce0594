/**
 * Injects and heals faults on a real or simulated cluster. A fault with the `survivors` parameter spares nodes so that
 * at least that many others still report having all data. Reports contain what was measured, never what was intended.
 */
import { nodeName } from '../base/node-name.ts';
import type { NodeName } from '../base/operation.ts';
import { cut } from './draw.ts';
import type { Injection, FaultReport } from './fault.ts';
import { KINDS, getShapeSpec } from './kinds.ts';
import type { ActiveFault, FaultCoordinator, FaultSite, Restorer } from './fault-site.ts';
import { MemberRestoration } from './kinds/member-restoration.ts';
import { killsNodes } from './constraints.ts';
import { mostFrequentId, selectVictims } from './cluster-state.ts';
import { all, fromSync, fromCallback, type Work } from './work.ts';

interface TrackedFault extends ActiveFault {
  readonly fault: Injection;
  /** Whether the fault is still being injected. `waiting` holds the callbacks to run when that finishes. */
  busy: boolean;
  readonly waiting: (() => void)[];
}

const EMPTY_REPORT = { links: [], nodes: [], counters: {}, bitten: false } as const;

export class FaultEngine implements FaultCoordinator {
  readonly restorer: Restorer;
  readonly #site: FaultSite;
  readonly #active = new Map<number, TrackedFault>();
  /**
   * The faults that are waiting to run `claim`, which selects the nodes to affect. If two faults checked concurrently
   * which nodes have the data, each might rely on a node that the other is about to kill.
   */
  readonly #claimQueue: (() => void)[] = [];
  #claiming = false;
  /** The membership faults that have not been healed completely. A node that they added is about to leave again. */
  readonly #memberFaults = new Set<TrackedFault>();
  #outageCount = 0;

  constructor(site: FaultSite) {
    this.#site = site;
    this.restorer = new MemberRestoration(site, {
      isActive: () => [...this.#active.values()].some(({ fault }) => isOutage(fault)),
      count: () => this.#outageCount,
    });
  }

  /** Injects a fault. Errors are returned in the report rather than thrown. */
  *inject(requested: Injection): Work<FaultReport> {
    const fault = yield* this.#resolveLeader(requested);
    if (fault === undefined) return rejectionReport(requested, 'no node reports a leader');
    if (this.#active.has(fault.id))
      return rejectionReport(fault, `fault ${fault.id} is already active`);
    const requestedNodes = fault.nodes as readonly NodeName[];
    const counters: Record<string, number> = {};
    const active: TrackedFault = {
      fault,
      nodes: [],
      down: [],
      counters,
      busy: true,
      waiting: [],
      undo: () => fromSync(() => {}),
    };
    this.#active.set(fault.id, active);
    if (fault.kind === 'member') this.#memberFaults.add(active);
    if (isOutage(fault)) this.#outageCount += 1;
    try {
      if (getShapeSpec(fault)?.rolling === true) active.nodes = requestedNodes;
      else yield* this.claim(active, requestedNodes);
      if (active.nodes.length < requestedNodes.length)
        counters['spared'] = requestedNodes.length - active.nodes.length;
      if (active.nodes.length > 0 || requestedNodes.length === 0)
        yield* KINDS[fault.kind].begin(active, this.#site, this);
    } catch (error) {
      active.error = (error as Error).message;
    }
    active.busy = false;
    if (active.error !== undefined) {
      this.#active.delete(fault.id);
      this.#memberFaults.delete(active);
    }
    for (const resume of active.waiting) resume();
    return buildReport(active);
  }

  /**
   * Heals a fault. It never throws. If healing fails, the report has `left` set, the fault stays active and the call
   * can be retried.
   */
  *undo(id: number): Work<FaultReport> {
    const active = this.#active.get(id);
    if (active?.busy === true)
      yield* fromCallback<void>((done) => active.waiting.push(() => done()));
    if (active === undefined || this.#active.get(id) !== active)
      return { ...EMPTY_REPORT, id, error: `fault ${id} is not active` };
    // The fault is removed first, so that it no longer counts as keeping its nodes down while it heals.
    this.#active.delete(id);
    try {
      yield* active.undo();
      this.#memberFaults.delete(active);
      return buildReport(active);
    } catch (error) {
      this.#active.set(id, active);
      const message = `the fault is still active: ${(error as Error).message}`;
      return { ...buildReport(active), bitten: false, error: message, left: true };
    }
  }

  /** Returns whether an active fault keeps the node down. */
  keepsDown(node: NodeName): boolean {
    return [...this.#active.values()].some(({ down }) => down.includes(node));
  }

  *startAll(nodes: readonly NodeName[]): Work<number> {
    const rest = nodes.filter((node) => !this.keepsDown(node));
    return (yield* all(rest.map((node) => this.#site.start(node)))).filter(Boolean).length;
  }

  *claim(active: ActiveFault, nodes: readonly NodeName[]): Work<readonly NodeName[]> {
    const survivors = active.fault.params['survivors'] ?? 0;
    active.nodes = survivors > 0 ? [] : nodes;
    if (survivors <= 0) return nodes;
    if (this.#claiming) yield* fromCallback<void>((done) => this.#claimQueue.push(() => done()));
    this.#claiming = true;
    try {
      const statuses = yield* this.#site.statuses();
      const activeKills = [...this.#active.values()].filter(({ fault }) => killsNodes(fault));
      const dyingNodes = [...activeKills, ...this.#memberFaults].flatMap((each) => each.nodes);
      active.nodes =
        statuses === undefined ? nodes : selectVictims(nodes, survivors, statuses, dyingNodes);
      return active.nodes;
    } finally {
      this.#claiming = false;
      this.#claimQueue.shift()?.();
    }
  }

  /** Replaces `leader` in a fault with the current leader. Yields undefined if no node reports one. */
  *#resolveLeader(fault: Injection): Work<Injection | undefined> {
    if (fault.nodes !== 'leader') return fault;
    const statuses = (yield* this.#site.statuses()) ?? [];
    const id = mostFrequentId(statuses.map(({ leader }) => leader));
    return id === undefined ? undefined : withLeader(fault, nodeName(id), this.#site.nodes());
  }
}

/** Returns whether a fault other than a membership change cuts off or stops nodes. */
function isOutage({ kind }: Injection): boolean {
  const { silences, leaderOutage } = KINDS[kind];
  return kind !== 'member' && (silences === true || leaderOutage !== undefined);
}

/** Aims a fault at the given leader. A link fault gets all of the leader's links. */
export function withLeader<F extends Injection>(
  fault: F,
  leader: NodeName,
  nodes: readonly NodeName[],
): F {
  const others = nodes.filter((name) => name !== leader);
  const needsLinks = KINDS[fault.kind].onLink !== undefined && fault.links.length === 0;
  const links = needsLinks ? cut([leader], others) : fault.links;
  return { ...fault, nodes: [leader], links };
}

export function rejectionReport({ id, links }: Injection, error: string): FaultReport {
  return { ...EMPTY_REPORT, id, links, error };
}

function buildReport(active: TrackedFault): FaultReport {
  const { fault, nodes, counters, details, tookEffect, error } = active;
  const { id, links, kind } = fault;
  const hasProvenEffect = Object.entries(KINDS[kind].proof).some(
    ([name, threshold]) => (counters[name] ?? 0) >= threshold,
  );
  const base = { id, links, nodes, counters: { ...counters }, ...(details && { details }) };
  if (error !== undefined) return { ...base, bitten: false, error };
  return { ...base, bitten: tookEffect ?? hasProvenEffect };
}
