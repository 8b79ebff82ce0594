/**
 * Disturbs links by tc, at the nodes that send: applied, counted, undone, by the id of the fault. Changes to one node
 * are made one after another.
 *
 * Links with the same faults share a class of tc. When one of these faults is undone, its links move to the class for
 * the faults that remain, and the old class is removed once it has sent the packets that it still holds. A rate is
 * the limit of a single link, so with a rate every destination has a class of its own.
 */
import type { NodeName } from '../../../base/operation.ts';
import { within } from '../../../base/within.ts';
import type { Link } from '../../nemesis/fault.ts';
import type { Counters, LinkShaping } from '../testbed/network.ts';
import type { Site } from './site.ts';
import { Turns } from '../turns.ts';
import {
  classId,
  classLine,
  DEVICE,
  filterLine,
  handle,
  openLine,
  queueCounts,
  queueLine,
  REMOVE_ROOT_LINE,
  removeClassLine,
  removeFilterLine,
  ROOT,
  ROOT_LINE,
  type QueueCount,
} from './shaping.ts';

/** How long to wait until an undone fault has sent the packets that it holds, and how often to look, in ms. */
const DRAIN_MS = 2_000;
const LOOK_MS = 25;
/** tc has 16 bits for them. Of several filters, the one with the lowest priority number wins. */
const FIRST_NUMBER = 0x10;
const FIRST_PRIORITY = 50_000;

interface ShapedFault {
  readonly shaping: LinkShaping;
  readonly links: readonly Link[];
}

/** The discipline of a fault in one class. */
interface LinkQueue {
  readonly id: number;
  readonly parent: string;
  readonly handle: string;
  readonly limits: boolean;
}

/** A class, the disciplines behind it in order, and the destinations that are sorted into it. */
interface LinkClass {
  readonly key: string;
  readonly minor: number;
  readonly queues: readonly LinkQueue[];
  /** Priority of the filters of each destination. */
  readonly filters: Map<NodeName, number>;
}

/** What tc holds at one node. */
interface Tree {
  readonly classes: Set<LinkClass>;
  number: number;
  priority: number;
}

export class LinkQueues {
  readonly #site: Site;
  /** In the order of their ids, which is the order in which they work on a packet. */
  readonly #faults = new Map<number, ShapedFault>();
  readonly #trees = new Map<NodeName, Tree>();
  /** Nodes where a change failed half-way: everything there is removed before the next change. */
  readonly #unclear = new Set<NodeName>();
  /** What was counted in classes that are gone, by fault. */
  readonly #past = new Map<number, QueueCount[]>();
  /** Changes at one node follow each other. */
  readonly #turns = new Turns();

  constructor(site: Site) {
    this.#site = site;
  }

  /** True: a fault of this id is in place. */
  has(id: number): boolean {
    return this.#faults.has(id);
  }

  /**
   * Puts a fault in place at all nodes that send on its links. If it throws, it is in place nowhere; a
   * `RangeError` if one of this id is already there.
   */
  async apply(id: number, links: readonly Link[], shaping: LinkShaping): Promise<void> {
    if (this.#faults.has(id)) throw new RangeError(`fault ${id} is already in place`);
    this.#faults.set(id, { shaping, links });
    this.#past.set(id, []);
    try {
      await this.#settleSenders(links);
    } catch (error) {
      this.#faults.delete(id);
      this.#past.delete(id);
      await this.#settleSenders(links).catch(() => {});
      throw error;
    }
  }

  /**
   * Takes a fault back everywhere and says what it did. If it throws, the fault is in place again as far as
   * tc allows, and undoing it can be tried again.
   */
  async undo(id: number): Promise<Counters> {
    const fault = this.#faults.get(id);
    if (fault === undefined) return {};
    this.#faults.delete(id);
    try {
      await this.#settleSenders(fault.links);
    } catch (error) {
      this.#faults.set(id, fault);
      await this.#settleSenders(fault.links).catch(() => {});
      throw error;
    }
    const counted = this.#past.get(id) ?? [];
    this.#past.delete(id);
    return countersOf(fault.shaping, counted);
  }

  /** Call when a node is gone, and its disciplines with it. */
  forget(node: NodeName): void {
    this.#trees.delete(node);
    this.#unclear.delete(node);
    for (const [id, fault] of this.#faults) {
      const links = fault.links.filter(([from]) => from !== node);
      this.#faults.set(id, { ...fault, links });
    }
  }

  /** Puts everything back into a node's network that was made anew, as when a container starts again. */
  async renew(node: NodeName): Promise<void> {
    await this.#turns.take(node, async () => {
      this.#trees.delete(node);
      this.#unclear.delete(node);
    });
    await this.#settle(node);
  }

  /** Settles all nodes that send on these links, and then throws the first error. */
  async #settleSenders(links: readonly Link[]): Promise<void> {
    const senders = new Set(links.map(([from]) => from));
    const done = await Promise.allSettled([...senders].map((node) => this.#settle(node)));
    const failed = done.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** Makes tc at a node hold what the faults ask for, and nothing else. */
  async #settle(node: NodeName): Promise<void> {
    const unused = await this.#turns.take(node, () =>
      // After a failure, the second try removes everything and builds it anew.
      this.#change(node).catch(() => this.#change(node)),
    );
    if (unused.length === 0) return;
    await this.#drain(node, unused);
    await this.#turns.take(node, () => this.#drop(node, unused));
  }

  /** Adds the classes that are missing, moves links to them, and returns those that no link uses. */
  async #change(node: NodeName): Promise<readonly LinkClass[]> {
    if (this.#unclear.has(node)) await this.#clear(node);
    const wanted = this.#wanted(node);
    const there = this.#trees.get(node);
    if (there === undefined && wanted.size === 0) return [];
    const tree = there ?? newTree();
    const lines = there === undefined ? [ROOT_LINE] : [];
    const removed: string[] = [];
    // Classes without filters are about to be dropped, so they are not used again.
    const used = [...tree.classes].filter(({ filters }) => filters.size > 0);
    const known = new Map(used.map((each) => [each.key, each]));
    const destinations = used.flatMap(({ filters }) => [...filters.keys()]);
    for (const destination of new Set([...wanted.keys(), ...destinations])) {
      const want = wanted.get(destination);
      const now = used.find(({ filters }) => filters.has(destination));
      if (now?.key === want?.key) continue;
      if (want !== undefined) {
        const { minor, filters } = within(known, want.key, () => this.#newClass(tree, want, lines));
        const priority = tree.priority--;
        lines.push(...want.addresses.map((address) => filterLine(priority, address, minor)));
        filters.set(destination, priority);
      }
      const old = now?.filters.get(destination);
      if (old !== undefined) removed.push(removeFilterLine(old));
      now?.filters.delete(destination);
    }
    lines.push(...removed);
    if (lines.length > 0) await this.#batch(node, tree, lines);
    this.#trees.set(node, tree);
    return [...tree.classes].filter(({ filters }) => filters.size === 0);
  }

  #newClass(tree: Tree, { key, ids }: Wanted, lines: string[]): LinkClass {
    const minor = tree.number++;
    lines.push(classLine(minor));
    let parent = classId(minor);
    const queues = ids.map((id) => {
      const major = tree.number++;
      const { shaping } = this.#faults.get(id) as ShapedFault;
      lines.push(queueLine(parent, major, shaping));
      const queue = { id, parent, handle: handle(major), limits: shaping.type === 'rate' };
      parent = queue.handle;
      return queue;
    });
    const made = { key, minor, queues, filters: new Map<NodeName, number>() };
    tree.classes.add(made);
    return made;
  }

  /** The faults on a node's links, by destination. Links without faults are left out. */
  #wanted(node: NodeName): Map<NodeName, Wanted> {
    const ids = new Map<NodeName, number[]>();
    const order = [...this.#faults].sort(([a, x], [b, y]) => last(x) - last(y) || a - b);
    for (const [id, { links }] of order) {
      for (const to of new Set(links.filter(([from]) => from === node).map(([, to]) => to)))
        ids.set(to, [...(ids.get(to) ?? []), id]);
    }
    const each = [...ids].map(([to, list]): [NodeName, Wanted] => {
      const limited = list.some((id) => this.#faults.get(id)?.shaping.type === 'rate');
      const key = limited ? `${list.join()}>${to}` : list.join();
      return [to, { ids: list, key, addresses: this.#site.addresses(to) }];
    });
    return new Map(each);
  }

  /** Runs lines of tc. If one fails, everything at this node has to be built anew. */
  async #batch(node: NodeName, tree: Tree, lines: readonly string[]): Promise<void> {
    try {
      await this.#run(node, lines);
    } catch (error) {
      await this.#keep(node, tree.classes).catch(() => {});
      this.#trees.delete(node);
      this.#unclear.add(node);
      throw error;
    }
  }

  /** After a change that failed: removes our root, if there is one. */
  async #clear(node: NodeName): Promise<void> {
    const counts = await this.#read(node);
    if (counts.some((count) => count.handle === ROOT)) await this.#run(node, [REMOVE_ROOT_LINE]);
    this.#unclear.delete(node);
  }

  /** Waits until classes that no link uses have sent the packets that they still hold. */
  async #drain(node: NodeName, classes: readonly LinkClass[]): Promise<void> {
    const queues = classes.flatMap((each) => each.queues);
    const slow = queues.filter((each) => each.limits);
    const lines = slow.map((each) => openLine(each.parent, each.handle));
    // If this fails, the packets leave at the limited rate.
    if (lines.length > 0)
      await this.#turns.take(node, () => this.#run(node, lines)).catch(() => {});
    const handles = new Set(queues.map((each) => each.handle));
    const end = performance.now() + DRAIN_MS;
    for (;;) {
      const counts = await this.#read(node);
      const waiting = counts.some((count) => handles.has(count.handle) && count.waiting > 0);
      if (!waiting || performance.now() > end) return;
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    }
  }

  /** Removes classes, and the root with the last of them. */
  async #drop(node: NodeName, classes: readonly LinkClass[]): Promise<void> {
    const tree = this.#trees.get(node);
    const there = classes.filter((each) => tree?.classes.has(each) === true);
    if (tree === undefined || there.length === 0) return;
    await this.#keep(node, there);
    const all = there.length === tree.classes.size;
    const lines = there.map(({ minor }) => removeClassLine(minor));
    await this.#run(node, all ? [REMOVE_ROOT_LINE] : lines);
    for (const each of there) tree.classes.delete(each);
    if (all) this.#trees.delete(node);
  }

  /** Saves the counters of classes that are about to be removed. */
  async #keep(node: NodeName, classes: Iterable<LinkClass>): Promise<void> {
    const queues = [...classes].flatMap((each) => each.queues);
    if (queues.length === 0) return;
    const counts = await this.#read(node);
    for (const { id, handle: its } of queues) {
      const count = counts.find((each) => each.handle === its);
      if (count !== undefined) this.#past.get(id)?.push(count);
    }
  }

  async #read(node: NodeName): Promise<QueueCount[]> {
    const show = ['tc', '-s', '-j', 'qdisc', 'show', 'dev', DEVICE];
    return queueCounts(await this.#site.run(node, show));
  }

  async #run(node: NodeName, lines: readonly string[]): Promise<void> {
    await this.#site.run(node, ['tc', '-batch', '-'], `${lines.join('\n')}\n`);
  }
}

/** The faults on one link, the key of the class for them, and the addresses of its destination. */
interface Wanted {
  readonly ids: readonly number[];
  readonly key: string;
  readonly addresses: readonly string[];
}

function newTree(): Tree {
  return { classes: new Set(), number: FIRST_NUMBER, priority: FIRST_PRIORITY };
}

/** A rate works last: its queue would otherwise count what a netem behind it still holds. */
function last({ shaping }: ShapedFault): number {
  return shaping.type === 'rate' ? 1 : 0;
}

/** The counters of a fault, from what its disciplines counted. */
function countersOf(shaping: LinkShaping, counts: readonly QueueCount[]): Counters {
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
