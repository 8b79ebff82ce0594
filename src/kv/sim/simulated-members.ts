/** Adds members to a simulated cluster and removes them. */
import { nodeId } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus, Result } from '../../base/operation.ts';
import { JOIN_TIMEOUT_MS, LEAVE_TIMEOUT_MS } from '../../nemesis/kinds/member-restoration.ts';
import type { Members, MemberTraits } from '../../nemesis/fault-site.ts';
import { fromSync, fromCallback, runWork, type Work } from '../../nemesis/work.ts';
import type { Driver } from './driver.ts';
import type { FaultyNetwork } from './faulty-network.ts';
import type { SimulatedNodes } from './simulated-nodes.ts';

/** The polling interval, and the time after which a command without a response is repeated, in µs. */
const POLL_US = 20_000;
const RESEND_US = 1_000_000;

type CompletionCallback = (succeeded: boolean) => void;

/** The runner reports a node that fails to rejoin. */
const ignore = (): void => {};

export class SimulatedMembers implements Members {
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;
  /** The response callbacks of admin commands, by command id. */
  readonly #responseHandlers = new Map<number, (result: Result) => void>();
  /** The nodes that a fault has asked to leave, and that have not joined since. */
  readonly #askedToLeave = new Set<NodeName>();
  #hasAdded = false;

  constructor(driver: Driver<FaultyNetwork>, nodes: SimulatedNodes) {
    this.#driver = driver;
    this.#nodes = nodes;
    driver.ordered = (id, result) => {
      this.#responseHandlers.get(id)?.(result);
      this.#responseHandlers.delete(id);
    };
  }

  describe(): Work<MemberTraits> {
    return fromSync(() => ({ returnsEmpty: false, isBuiltIn: true }));
  }

  view(): Work<Pick<NodeStatus, 'epoch' | 'members'>> {
    return fromSync(() => this.#view());
  }

  join(node: NodeName, timeoutMs: number = JOIN_TIMEOUT_MS): Work<boolean> {
    const isServing = ({ state }: NodeStatus): boolean => state === 'serving';
    return fromCallback((done) =>
      this.#change(node, 'JOIN', isServing, timeoutMs * 1000, (hasJoined) => {
        if (hasJoined) this.#askedToLeave.delete(node);
        done(hasJoined);
      }),
    );
  }

  leave(node: NodeName): Work<boolean> {
    this.#askedToLeave.add(node);
    const hasLeft = ({ state }: NodeStatus): boolean => state === 'left';
    return fromCallback((done) =>
      this.#change(node, 'LEAVE', hasLeft, LEAVE_TIMEOUT_MS * 1000, done),
    );
  }

  /** Under a protocol without a command for the removal of another member, the node itself asks to leave. */
  requestRemoval(node: NodeName, recipient: NodeName): Work<boolean> {
    const { world } = this.#driver;
    const command = world.protocol.members?.remove;
    const [name, words] = command === undefined ? [node, ['LEAVE']] : [recipient, [command, node]];
    this.#askedToLeave.add(node);
    return fromCallback((done) => {
      if (!this.#nodes.isResponsive(name)) return done(false);
      this.#responseHandlers.set(world.stepId + 1, ({ type }) => done(type !== 'error'));
      world.admin(nodeId(name) as NodeId, words);
    });
  }

  /**
   * Returns whether the node's membership in the view matches `wanted`. It waits only for a removal, because a node
   * that has joined is already in the view.
   */
  has(node: NodeName, wanted: boolean): Work<boolean> {
    const isInView = (): boolean => this.#view().members.some(({ id }) => id === nodeId(node));
    return fromCallback((done) => {
      if (wanted) done(isInView());
      else this.#until(LEAVE_TIMEOUT_MS * 1000, () => !isInView(), done);
    });
  }

  add(): Work<NodeName> {
    return fromSync(() => {
      const name = this.#nodes.add();
      if (name === undefined)
        throw new Error('Cannot add a node: the cluster has reached its maximum size');
      this.#hasAdded = true;
      return name;
    });
  }

  remove(node: NodeName): Work<void> {
    return fromSync(() => this.#nodes.remove(node));
  }

  /**
   * Makes each of these nodes join again as soon as it learns that it was evicted. A log-based protocol evicts an
   * unreachable member when a new node joins, and that member stays out until an operator readmits it.
   */
  rejoinEvicted(nodes: readonly NodeName[]): void {
    if (!this.#hasAdded) return;
    for (const node of nodes.filter((each) => !this.#askedToLeave.has(each)))
      this.#until(
        Infinity,
        () => this.#nodes.status(node)?.state === 'left',
        () => runWork(this.join(node), ignore, ignore),
      );
  }

  /**
   * Sends a command until it has succeeded and taken effect, repeating it after a rejection or a restart of the node. The
   * status alone is not enough, because a restarted node may report that it serves until it learns of its removal.
   */
  #change(
    name: NodeName,
    command: string,
    isDone: (status: NodeStatus) => boolean,
    withinUs: number,
    done: CompletionCallback,
  ): void {
    const { world } = this.#driver;
    const id = nodeId(name) as NodeId;
    let sentUs = -Infinity;
    let incarnation = -1;
    let hasSucceeded = false;
    const send = (): void => {
      const number = world.stepId + 1;
      sentUs = world.atUs;
      incarnation = world.hosts[id]?.incarnation ?? 0;
      this.#responseHandlers.set(number, (result) => {
        if (result.type === 'error') sentUs = Math.min(sentUs, world.atUs - RESEND_US + 100_000);
        else hasSucceeded = true;
      });
      world.admin(id, [command]);
    };
    this.#until(
      withinUs,
      () => {
        const status = this.#nodes.status(name);
        if (status === undefined) return false;
        if (hasSucceeded && isDone(status)) return true;
        if (world.atUs - sentUs >= RESEND_US || incarnation !== status.incarnation) send();
        return false;
      },
      done,
    );
  }

  #until(withinUs: number, isDone: () => boolean, done: CompletionCallback): void {
    const { world } = this.#driver;
    const endUs = world.atUs + withinUs;
    const poll = (): void => {
      if (isDone()) done(true);
      else if (world.atUs >= endUs) done(false);
      else this.#driver.at(world.atUs + POLL_US, poll);
    };
    poll();
  }

  /** Returns the latest view that any node reports. */
  #view(): Pick<NodeStatus, 'epoch' | 'members'> {
    const emptyView: Pick<NodeStatus, 'epoch' | 'members'> = { epoch: 0, members: [] };
    return this.#nodes.statuses().reduce((a, b) => (b.epoch > a.epoch ? b : a), emptyView);
  }
}
