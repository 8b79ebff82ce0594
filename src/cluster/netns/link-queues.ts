/**
 * Shapes links with tc on the sending nodes. Faults are applied, counted and healed by id, and changes to one node are
 * serialized.
 *
 * Links with the same set of faults share a tc class. When one of those faults is healed, its links move to the class
 * for the remaining faults, and the old class is removed once it has drained. A rate limit applies to a single link, so
 * each rate-limited destination gets its own class.
 */
import type { NodeName } from '../../base/operation.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import { Rollbacks } from './rollbacks.ts';
import type { Site } from './site.ts';
import { KeyedMutex } from '../keyed-mutex.ts';
import {
  classId,
  classLine,
  DEVICE,
  filterLine,
  handle,
  liftRateLine,
  mergeReorderings,
  parseQueueCounts,
  queueLine,
  REMOVE_ROOT_LINE,
  removeClassLine,
  removeFilterLine,
  ROOT,
  ROOT_LINE,
  type LinkShaping,
  type QueueCount,
} from './shaping.ts';

/** How long to wait for a healed fault's queues to drain. */
const DRAIN_TIMEOUT_MS = 2_000;
const POLL_INTERVAL_MS = 25;
/** tc handles and priorities are 16-bit numbers. The filter with the lowest priority number wins. */
const FIRST_NUMBER = 0x10;
const FIRST_PRIORITY = 50_000;

interface ShapedFault {
  readonly shaping: LinkShaping;
  readonly links: readonly Link[];
}

/** The qdisc of one fault in one class. */
interface LinkQueue {
  readonly id: number;
  readonly parent: string;
  readonly handle: string;
  readonly limits: boolean;
}

/** A tc class, its chain of qdiscs and the destinations that are classified into it. */
interface LinkClass {
  readonly key: string;
  readonly minor: number;
  readonly queues: readonly LinkQueue[];
  /** The priority of each destination's filters. */
  readonly filters: Map<NodeName, number>;
}

/** The tc state of one node. */
interface Tree {
  readonly classes: Set<LinkClass>;
  number: number;
  priority: number;
}

export class LinkQueues {
  readonly #site: Site;
  /** The active faults. They apply to a packet in the order of their `rank`, and then of their ids. */
  readonly #faults = new Map<number, ShapedFault>();
  readonly #trees = new Map<NodeName, Tree>();
  /** The nodes on which a change failed partway. Their tc state is cleared before the next change. */
  readonly #dirty = new Set<NodeName>();
  /** The counters of removed classes, by fault. */
  readonly #savedCounts = new Map<number, QueueCount[]>();
  /** Serializes the changes to each node. */
  readonly #mutex = new KeyedMutex();
  readonly #rollbacks = new Rollbacks((node) => this.#reconcile(node));

  constructor(site: Site) {
    this.#site = site;
  }

  /** Returns whether the fault is active. */
  has(id: number): boolean {
    return this.#faults.has(id);
  }

  /**
   * Applies a fault on every node that sends on its links. If it throws, the fault is removed from each node as soon as that
   * responds. Throws a `RangeError` if the id is already active.
   */
  async apply(id: number, links: readonly Link[], shaping: LinkShaping): Promise<void> {
    if (this.#faults.has(id)) throw new RangeError(`fault ${id} is already active`);
    this.#faults.set(id, { shaping, links });
    this.#savedCounts.set(id, []);
    try {
      await this.#reconcileSenders(links);
    } catch (error) {
      this.#faults.delete(id);
      this.#savedCounts.delete(id);
      await this.#reconcileSenders(links).catch(() => {
        for (const [from] of links) this.#rollbacks.schedule(from);
      });
      throw error;
    }
  }

  /**
   * Heals a fault and returns its counters. If it throws, the fault is restored as far as tc allows, and the call can
   * be retried.
   */
  async undo(id: number): Promise<Counters> {
    const fault = this.#faults.get(id);
    if (fault === undefined) return {};
    this.#faults.delete(id);
    try {
      await this.#reconcileSenders(fault.links);
    } catch (error) {
      this.#faults.set(id, fault);
      await this.#reconcileSenders(fault.links).catch(() => {});
      throw error;
    }
    const queueCounts = this.#savedCounts.get(id) ?? [];
    this.#savedCounts.delete(id);
    return computeCounters(fault.shaping, queueCounts);
  }

  /** Rebuilds the tc state that involves a node, and returns whether there is any. */
  async reapply(node: NodeName): Promise<boolean> {
    const links = [...this.#faults.values()]
      .flatMap((fault) => fault.links)
      .filter((link) => link.includes(node));
    for (const sender of new Set(links.map(([from]) => from)))
      await this.#mutex.run(sender, async () => {
        await this.#saveCounts(sender, this.#trees.get(sender)?.classes ?? []);
        this.#trees.delete(sender);
        this.#dirty.add(sender);
      });
    await this.#reconcileSenders(links);
    return links.length > 0;
  }

  /** Forgets the tc state of a removed node, whose qdiscs disappear with its network. */
  forget(node: NodeName): void {
    this.#trees.delete(node);
    this.#dirty.delete(node);
    this.#rollbacks.cancel(node);
    for (const [id, fault] of this.#faults) {
      const links = fault.links.filter(([from]) => from !== node);
      this.#faults.set(id, { ...fault, links });
    }
  }

  /** Reconciles every node that sends on these links, and then throws the first error, if any. */
  async #reconcileSenders(links: readonly Link[]): Promise<void> {
    const senders = new Set(links.map(([from]) => from));
    const results = await Promise.allSettled([...senders].map((node) => this.#reconcile(node)));
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** Makes a node's tc state match the active faults exactly. */
  async #reconcile(node: NodeName): Promise<void> {
    const unused = await this.#mutex.run(node, () =>
      // After a failure, the second attempt clears the node and rebuilds from scratch.
      this.#change(node).catch(() => this.#change(node)),
    );
    if (unused.length === 0) return;
    await this.#drain(node, unused);
    await this.#mutex.run(node, () => this.#drop(node, unused));
  }

  /** Adds missing classes, moves links to them, and returns the classes that are now unused. */
  async #change(node: NodeName): Promise<readonly LinkClass[]> {
    if (this.#dirty.has(node)) await this.#clear(node);
    const desired = this.#desiredClasses(node);
    const existing = this.#trees.get(node);
    if (existing === undefined && desired.size === 0) return [];
    const tree = existing ?? newTree();
    const lines = existing === undefined ? [ROOT_LINE] : [];
    const removed: string[] = [];
    // Classes without filters are about to be dropped, so they are not reused.
    const usedClasses = [...tree.classes].filter(({ filters }) => filters.size > 0);
    const classesByKey = new Map(usedClasses.map((each) => [each.key, each]));
    const destinations = usedClasses.flatMap(({ filters }) => [...filters.keys()]);
    for (const destination of new Set([...desired.keys(), ...destinations])) {
      const target = desired.get(destination);
      const current = usedClasses.find(({ filters }) => filters.has(destination));
      if (current?.key === target?.key) continue;
      if (target !== undefined) {
        const { minor, filters } = classesByKey.getOrInsertComputed(target.key, () =>
          this.#newClass(tree, target, lines),
        );
        const priority = tree.priority--;
        lines.push(...target.addresses.map((address) => filterLine(priority, address, minor)));
        filters.set(destination, priority);
      }
      const oldPriority = current?.filters.get(destination);
      if (oldPriority !== undefined) removed.push(removeFilterLine(oldPriority));
      current?.filters.delete(destination);
    }
    lines.push(...removed);
    if (lines.length > 0) await this.#batch(node, tree, lines);
    this.#trees.set(node, tree);
    return [...tree.classes].filter(({ filters }) => filters.size === 0);
  }

  #newClass(tree: Tree, { key, ids }: DesiredClass, lines: string[]): LinkClass {
    const minor = tree.number++;
    lines.push(classLine(minor));
    let parent = classId(minor);
    const getShaping = (id: number): LinkShaping => (this.#faults.get(id) as ShapedFault).shaping;
    // Only the last qdisc can reorder, so all reorderings share it.
    const stages = Map.groupBy(ids, (id) => (getShaping(id).type === 'reorder' ? 'last' : id));
    const queues = [...stages.values()].flatMap((stage) => {
      const major = tree.number++;
      const shaping = stage.map(getShaping).reduce(mergeReorderings);
      lines.push(queueLine(parent, major, shaping));
      const queue = { parent, handle: handle(major), limits: shaping.type === 'rate' };
      parent = queue.handle;
      return stage.map((id) => ({ ...queue, id }));
    });
    const linkClass = { key, minor, queues, filters: new Map<NodeName, number>() };
    tree.classes.add(linkClass);
    return linkClass;
  }

  /** Returns the faults on a node's links, by destination. Links without faults are omitted. */
  #desiredClasses(node: NodeName): Map<NodeName, DesiredClass> {
    const ids = new Map<NodeName, number[]>();
    const order = [...this.#faults].sort(([a, x], [b, y]) => rank(x) - rank(y) || a - b);
    for (const [id, { links }] of order) {
      for (const to of new Set(links.filter(([from]) => from === node).map(([, to]) => to)))
        ids.set(to, [...(ids.get(to) ?? []), id]);
    }
    const classEntries = [...ids].map(([to, list]): [NodeName, DesiredClass] => {
      const isRateLimited = list.some((id) => this.#faults.get(id)?.shaping.type === 'rate');
      const key = isRateLimited ? `${list.join()}>${to}` : list.join();
      return [to, { ids: list, key, addresses: this.#site.addresses(to) }];
    });
    return new Map(classEntries);
  }

  /** Runs a tc batch. If it fails, the node is marked for a rebuild. */
  async #batch(node: NodeName, tree: Tree, lines: readonly string[]): Promise<void> {
    try {
      await this.#run(node, lines);
    } catch (error) {
      await this.#saveCounts(node, tree.classes).catch(() => {});
      this.#trees.delete(node);
      this.#dirty.add(node);
      throw error;
    }
  }

  /** Removes the root qdisc, if there is one, after a failed change. */
  async #clear(node: NodeName): Promise<void> {
    const counts = await this.#read(node);
    if (counts.some((count) => count.handle === ROOT)) await this.#run(node, [REMOVE_ROOT_LINE]);
    this.#dirty.delete(node);
  }

  /** Waits until unused classes have sent their queued packets. */
  async #drain(node: NodeName, classes: readonly LinkClass[]): Promise<void> {
    const queues = classes.flatMap((each) => each.queues);
    const rateLimiters = queues.filter((each) => each.limits);
    const lines = rateLimiters.map((each) => liftRateLine(each.parent, each.handle));
    // If the rate limit cannot be lifted, the queued packets drain at the limited rate.
    if (lines.length > 0) await this.#mutex.run(node, () => this.#run(node, lines)).catch(() => {});
    const handles = new Set(queues.map((each) => each.handle));
    const isEmpty = async (): Promise<boolean> =>
      !(await this.#read(node)).some((count) => handles.has(count.handle) && count.waiting > 0);
    await waitUntil(isEmpty, { intervalMs: POLL_INTERVAL_MS, timeoutMs: DRAIN_TIMEOUT_MS });
  }

  /** Removes classes, and the root qdisc together with the last one. */
  async #drop(node: NodeName, classes: readonly LinkClass[]): Promise<void> {
    const tree = this.#trees.get(node);
    const existing = classes.filter((each) => tree?.classes.has(each) === true);
    if (tree === undefined || existing.length === 0) return;
    await this.#saveCounts(node, existing);
    const all = existing.length === tree.classes.size;
    const lines = existing.map(({ minor }) => removeClassLine(minor));
    await this.#run(node, all ? [REMOVE_ROOT_LINE] : lines);
    for (const each of existing) tree.classes.delete(each);
    if (all) this.#trees.delete(node);
  }

  /** Saves the counters of classes that are about to be removed. */
  async #saveCounts(node: NodeName, classes: Iterable<LinkClass>): Promise<void> {
    const queues = [...classes].flatMap((each) => each.queues);
    if (queues.length === 0) return;
    const counts = await this.#read(node);
    for (const { id, handle: queueHandle } of queues) {
      const count = counts.find((each) => each.handle === queueHandle);
      if (count !== undefined) this.#savedCounts.get(id)?.push(count);
    }
  }

  async #read(node: NodeName): Promise<QueueCount[]> {
    const show = ['tc', '-s', '-j', 'qdisc', 'show', 'dev', DEVICE];
    return parseQueueCounts(await this.#site.run(node, show));
  }

  async #run(node: NodeName, lines: readonly string[]): Promise<void> {
    await this.#site.run(node, ['tc', '-batch', '-'], `${lines.join('\n')}\n`);
  }
}

/** The faults on one link, the key of their class and the addresses of the link's destination. */
interface DesiredClass {
  readonly ids: readonly number[];
  readonly key: string;
  readonly addresses: readonly string[];
}

function newTree(): Tree {
  return { classes: new Set(), number: FIRST_NUMBER, priority: FIRST_PRIORITY };
}

/**
 * Sorts reorderings last, because the packets that a netem lets overtake skip its child qdisc. Rate limits come just
 * before them, because their queue would otherwise count the packets that a later delay still holds.
 */
function rank({ shaping }: ShapedFault): number {
  return ['rate', 'reorder'].indexOf(shaping.type);
}

/** Computes a fault's counters from the statistics of its qdiscs. */
function computeCounters(shaping: LinkShaping, counts: readonly QueueCount[]): Counters {
  const sum = (of: (count: QueueCount) => number): number =>
    counts.reduce((total, count) => total + of(count), 0);
  const packets = sum((count) => count.packets);
  const discarded = { packetsDiscarded: sum((count) => count.dropped) };
  switch (shaping.type) {
    case 'delay':
      return { packetsDelayed: packets, ...discarded };
    case 'rate':
      return {
        packetsPassed: packets,
        timesThrottled: sum((count) => count.throttled),
        ...discarded,
      };
    case 'reorder':
      return {
        packetsReordered: Math.max(0, packets - sum((count) => count.requeued)),
        ...discarded,
      };
    case 'duplicate':
    case 'corrupt':
      return { packetsExposed: packets, ...discarded };
  }
}
