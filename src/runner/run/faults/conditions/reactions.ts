/**
 * Decides when the system has reacted to an adaptive fault. It relies on what clients observe, so it works for any
 * system: a failover is a period in which no update succeeds, followed by one that does.
 */
import type { NodeName } from '../../../../base/operation.ts';
import { isResponse } from '../../../../base/outcomes.ts';
import type { HistoryEvent } from '../../../../history/event.ts';
import type { Fault, FaultKind } from '../../../../nemesis/fault.ts';
import type { System } from '../../../../cluster/system.ts';
import { type Access, mayBePrefetched } from '../../../clients/updates.ts';

const POLL_NS = 50e6;
const LEADER_POLL_NS = 500e6;
/** Updates that go without a response for this long count as an outage. */
const OUTAGE_NS = 700e6;

export class Reactions {
  /** The updates that have been acknowledged. */
  updates = 0;
  /** The time at which each node last served an operation. */
  readonly #servedNs = new Map<NodeName, number>();
  readonly #system: Pick<System, 'nowNs' | 'at' | 'leader'>;
  /** The time of the first update that was invoked after the latest response to one. */
  #waitingSinceNs = Infinity;
  #respondedNs = -Infinity;
  #outageEndNs = -Infinity;
  /** The latest time that the system took to react to each kind of fault. */
  readonly #reactionNs = new Map<FaultKind, number>();

  constructor(system: Pick<System, 'nowNs' | 'at' | 'leader'>) {
    this.#system = system;
  }

  observe(event: HistoryEvent, access: Access): void {
    const { f, type, node } = event;
    const nowNs = this.#system.nowNs();
    if (type === 'ok' && node !== undefined) this.#servedNs.set(node, nowNs);
    // A node without a quorum may still serve these operations.
    if (access === 'read' || mayBePrefetched(event)) return;
    if (access === 'update') this.updates += 1;
    if (type === 'invoke') this.#waitingSinceNs = Math.min(this.#waitingSinceNs, nowNs);
    if (type === 'invoke' || !isResponse(f, { ...event, type })) return;
    if (nowNs - this.#waitingSinceNs >= OUTAGE_NS) this.#outageEndNs = nowNs;
    this.#waitingSinceNs = Infinity;
    this.#respondedNs = nowNs;
  }

  /** Returns the nodes that have served clients, but not since this time of the system. */
  listSilent(sinceNs: number): NodeName[] {
    return [...this.#servedNs].flatMap(([node, ns]) => (ns < sinceNs ? node : []));
  }

  /**
   * Calls `heal` when a fault that has just been injected into `nodes` should end, unless its planned end comes first. If
   * an outage has ended during the fault, the argument is the time that this took.
   */
  watch(fault: Fault, nodes: readonly NodeName[], heal: (reactionNs?: number) => void): void {
    const { end, kind, shape, links, forNs } = fault;
    if (end.type !== 'reaction') return;
    const { unnoticedNs, offsetNs } = end;
    const system = this.#system;
    const startNs = system.nowNs();
    const after = (ns: number, fn: () => void): void => void system.at(system.nowNs() + ns, fn);
    // No failover is possible without a quorum.
    if (shape === 'all' || (shape === 'majority' && links.length === 0))
      return after(unnoticedNs, heal);
    const expectedNs = this.#reactionNs.get(kind);
    if (offsetNs < 0 && expectedNs !== undefined) return after(expectedNs + offsetNs, heal);
    // A system that needs twice as long as before has probably lost its quorum.
    if (expectedNs !== undefined)
      after(Math.max(unnoticedNs, 2 * Math.max(...this.#reactionNs.values()), forNs / 3), heal);
    const poll = (): void => {
      if (system.nowNs() - startNs >= forNs) return;
      if (this.#outageEndNs >= startNs + OUTAGE_NS) {
        const reactionNs = this.#outageEndNs - startNs;
        this.#reactionNs.set(kind, reactionNs);
        return after(Math.abs(offsetNs), () => heal(reactionNs));
      }
      if (this.#respondedNs < startNs + unnoticedNs) return after(POLL_NS, poll);
      if (system.leader === undefined) return heal();
      // With asynchronous replication, an isolated leader serves its clients until it is replaced.
      system.leader().then(
        (leader) => {
          if (leader !== undefined && nodes.includes(leader)) after(LEADER_POLL_NS, poll);
          else after(Math.abs(offsetNs), heal);
        },
        () => heal(),
      );
    };
    poll();
  }
}
