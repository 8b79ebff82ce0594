/**
 * Restores the original members after requests whose outcome may be unknown. One object serves all faults of a cluster,
 * because a node can join only once it is known which others are members.
 */
import { nodeId } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import type { ActiveFault, FaultSite, Members, Restorer } from '../fault-site.ts';
import { all, startWork, type Work } from '../work.ts';

/** How long a node may take to join and start serving, and to leave. */
export const JOIN_TIMEOUT_MS = 15_000;
export const LEAVE_TIMEOUT_MS = 10_000;
const DID_NOT_JOIN = `did not join within ${JOIN_TIMEOUT_MS / 1000} s`;
export const DID_NOT_LEAVE: string = `did not leave within ${LEAVE_TIMEOUT_MS / 1000} s`;
/** How long `join` may reject for a node that is perhaps still a member, before that node is removed for certain. */
const CONFIRM_TIMEOUT_MS = 5_000;
/** The network counts as healed after this time without an outage, so that two consecutive faults count as one. */
const QUIET_MS = 100;
const POLL_MS = 20;
/** A fault that was injected by hand may never be healed. */
const OUTAGE_TIMEOUT_MS = 120_000;

/** The faults that cut off or stop nodes. */
export interface Outages {
  isActive(): boolean;
  /** Returns the number of outages that have started so far. */
  count(): number;
}

/** A node that was added for the duration of a fault. */
interface AddedNode {
  readonly active: ActiveFault;
  readonly awaitJoin: () => Work<boolean>;
}

/** Appends the target's last error, which shows whether the target is wrong or the system has refused the change. */
export function describeProblem(members: Members, node: NodeName, problem: string): string {
  const error = members.getLastError?.(node);
  return `${node} ${problem}${error === undefined ? '' : ` (last error: ${error})`}`;
}

export class MemberRestoration implements Restorer {
  readonly removed = new Map<NodeName, boolean>();
  readonly emptied = new Set<NodeName>();
  readonly missing = new Map<NodeName, string>();
  readonly #added = new Map<NodeName, AddedNode>();
  readonly #site: FaultSite;
  readonly #outages: Outages;
  #isBusy = false;

  constructor(site: FaultSite, outages: Outages) {
    this.#site = site;
    this.#outages = outages;
  }

  listRemaining(): NodeName[] {
    return this.#site.nodes().filter((node) => !this.removed.has(node) && !this.#added.has(node));
  }

  *join(node: NodeName): ReturnType<Restorer['join']> {
    const { members } = this.#site;
    const isUndisturbed = this.#watchOutages();
    const hasJoined = (yield* members.join(node)) && (yield* members.has(node, true));
    return hasJoined || !isUndisturbed()
      ? { hasJoined }
      : { hasJoined, problem: this.#giveUp(node) };
  }

  leave(node: NodeName): Work<boolean> {
    return this.#retryAfterOutages(() => this.#site.members.leave(node));
  }

  /** A system that admits no node might not readmit one either, so the remaining changes are skipped. */
  #giveUp(node: NodeName): string {
    this.missing.set(node, `${node} ${DID_NOT_JOIN}`);
    return describeProblem(this.#site.members, node, DID_NOT_JOIN);
  }

  admit(active: ActiveFault, node: NodeName): void {
    this.#added.set(node, { active, awaitJoin: startWork(this.#admit(node)) });
  }

  /** A node that can be emptied gets its second attempt only after that. */
  *#admit(node: NodeName): Work<boolean> {
    const { members } = this.#site;
    const join = (): Work<boolean> => members.join(node);
    return yield* (yield* members.describe()).returnsEmpty ? join() : this.#retryAfterOutages(join);
  }

  /** An outage may have rolled a join back without the node noticing. An operator would then start it again without data. */
  *#admitAgain(node: NodeName, active: ActiveFault): Work<boolean> {
    const { members } = this.#site;
    if (!(yield* members.describe()).returnsEmpty) return false;
    active.details = [`${node} needed a second attempt to join`];
    yield* this.#empty([node]);
    return yield* this.#retryAfterOutages(() => members.join(node));
  }

  *exclusively(change: Work<void>): Work<void> {
    while (this.#isBusy) yield* this.#site.sleep(POLL_MS);
    this.#isBusy = true;
    try {
      yield* change;
    } finally {
      this.#isBusy = false;
    }
  }

  *restore(): Work<void> {
    do yield* this.#awaitHealedNetwork();
    while (this.#isBusy);
    yield* this.exclusively(this.#restore());
  }

  *#restore(): Work<void> {
    const { members } = this.#site;
    const { returnsEmpty, isBuiltIn } = yield* members.describe();
    const removed = new Map(this.removed);
    const hasAdded = this.#added.size > 0;
    if (returnsEmpty) yield* this.#empty([...removed.keys()]);
    for (const [node, added] of [...this.#added]) yield* this.#dismiss(node, added);
    if (hasAdded && isBuiltIn)
      for (const node of yield* this.#listEvicted()) removed.set(node, true);
    if (returnsEmpty) for (const node of removed.keys()) yield* this.#rejoin(node, true);
    else yield* all([...removed].map(([node, isCertain]) => this.#rejoin(node, isCertain)));
    for (const node of removed.keys()) this.removed.delete(node);
  }

  /**
   * A member that loses its data forgets its votes, so a node is emptied only once its removal is certain. One that cannot
   * leave, such as the leader of some systems, keeps its data.
   */
  *#empty(nodes: readonly NodeName[]): Work<void> {
    const { members } = this.#site;
    for (const node of nodes)
      if (yield* this.#retryAfterOutages(() => this.#leaveWithoutOutage(node)))
        this.emptied.add(node);
      else this.emptied.delete(node);
    const left = nodes.filter((node) => this.emptied.has(node));
    yield* all(left.flatMap((node) => members.erase?.(node) ?? []));
  }

  *#leaveWithoutOutage(node: NodeName): Work<boolean> {
    const isUndisturbed = this.#watchOutages();
    return (yield* this.#site.members.leave(node)) && isUndisturbed();
  }

  /** The join is completed first, because `leave` may reject for a node that has never been a member. */
  *#dismiss(node: NodeName, { active, awaitJoin }: AddedNode): Work<void> {
    const { members } = this.#site;
    const hasJoined = (yield* awaitJoin()) || (yield* this.#admitAgain(node, active));
    active.counters['joined'] = hasJoined ? 1 : 0;
    if (!hasJoined) active.error = this.#giveUp(node);
    const hasLeft = yield* this.leave(node);
    this.#added.delete(node);
    active.counters['dismissed'] = hasLeft ? 1 : 0;
    if (hasJoined && !hasLeft) active.error = describeProblem(members, node, DID_NOT_LEAVE);
    // A node that is still a member keeps running, because the quorum may depend on it.
    if (hasLeft || !hasJoined) yield* members.remove(node);
  }

  /** A log-based protocol evicts the members that are unreachable when another node joins. */
  *#listEvicted(): Work<NodeName[]> {
    const { members } = yield* this.#site.members.view();
    const isMember = (node: NodeName): boolean => members.some(({ id }) => id === nodeId(node));
    return this.listRemaining().filter((node) => !isMember(node));
  }

  *#rejoin(node: NodeName, hasLeft: boolean): Work<void> {
    const { members } = this.#site;
    const join = function* (ms?: number): Work<boolean> {
      return (yield* members.join(node, ms)) && (yield* members.has(node, true));
    };
    if (!hasLeft) {
      if (yield* this.#retryAfterOutages(() => join(CONFIRM_TIMEOUT_MS))) return;
      yield* members.leave(node);
    }
    if (yield* this.#retryAfterOutages(join)) return;
    // An empty node may have taken its former identity from a member that had not applied the removal yet.
    if (this.emptied.has(node)) {
      yield* this.#empty([node]);
      if (yield* this.#retryAfterOutages(join)) return;
    }
    const problem = `did not rejoin within ${JOIN_TIMEOUT_MS / 1000} s`;
    this.missing.set(node, `${node} ${problem}`);
    members.reportMissing?.(node, problem);
  }

  /** Repeats a change whose failure an outage may have caused. */
  *#retryAfterOutages(change: () => Work<boolean>): Work<boolean> {
    for (;;) {
      const isUndisturbed = this.#watchOutages();
      if (yield* change()) return true;
      if (isUndisturbed()) return false;
      yield* this.#awaitHealedNetwork();
    }
  }

  /** Returns a function that reports whether no outage has been active since this call. */
  #watchOutages(): () => boolean {
    const count = this.#outages.isActive() ? undefined : this.#outages.count();
    return () => count === this.#outages.count();
  }

  *#awaitHealedNetwork(): Work<void> {
    const deadlineUs = this.#site.nowUs() + OUTAGE_TIMEOUT_MS * 1000;
    while (this.#site.nowUs() < deadlineUs) {
      const isUndisturbed = this.#watchOutages();
      yield* this.#site.sleep(isUndisturbed() ? QUIET_MS : POLL_MS);
      if (isUndisturbed()) return;
    }
    throw new Error('the members cannot be restored while another fault cuts off or stops nodes');
  }
}
