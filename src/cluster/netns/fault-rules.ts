/**
 * Installs, counts and removes the iptables rules of packet faults, keyed by fault id. Changes to one node's rules are
 * serialized.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import {
  formatInstall,
  parseCounters,
  buildIsolationRules,
  buildRules,
  formatRemoval,
  type RuleEffect,
} from './rules.ts';
import { Rollbacks } from './rollbacks.ts';
import type { Site } from './site.ts';
import { KeyedMutex } from '../keyed-mutex.ts';

/** The packets and bytes that a fault's rules have matched, summed over all nodes. */
export interface RuleCounters {
  readonly packets: number;
  readonly bytes: number;
}

const SAVE = ['iptables-save', '-c', '-t', 'filter'];
/** The id of the rules that exist only during one call. No fault has it. */
const TEMPORARY_ID = -1;

interface RuleFault {
  readonly links: readonly Link[];
  readonly effect: RuleEffect;
  /** The nodes that also lose their traffic with what lies outside the cluster. */
  readonly isolated: readonly NodeName[];
  /** The counters of the rules that have been replaced. */
  readonly replaced: RuleCounters[];
}

export class FaultRules {
  readonly #site: Site;
  /** The installed rules, by fault id and node. */
  readonly #applied = new Map<number, Map<NodeName, string[]>>();
  /** The faults whose healing has not begun. */
  readonly #active = new Map<number, RuleFault>();
  /** Serializes the changes to each node's rules. */
  readonly #mutex = new KeyedMutex();
  /** The failed faults whose rules a node may still have. */
  readonly #abandoned = new Map<NodeName, Set<number>>();
  readonly #rollbacks = new Rollbacks((node) =>
    this.#mutex.run(node, () => this.#removeAbandoned(node)),
  );

  constructor(site: Site) {
    this.#site = site;
  }

  /** Returns whether a fault has rules installed. */
  has(id: number): boolean {
    return this.#applied.has(id);
  }

  /**
   * Installs a fault's rules on all nodes. If it throws, they are removed from each node as soon as that responds. Throws
   * `ToolError`, or a `RangeError` if the fault is already installed.
   */
  async apply(
    id: number,
    links: readonly Link[],
    effect: RuleEffect,
    isolated: readonly NodeName[] = [],
  ): Promise<void> {
    if (this.#applied.has(id)) throw new RangeError(`fault ${id} is already active`);
    const fault = { links, effect, isolated, replaced: [] };
    const rules = this.#build(id, fault);
    this.#applied.set(id, rules);
    this.#active.set(id, fault);
    const errors: Error[] = [];
    const installations = [...rules].map(([node, lines]) =>
      this.#mutex
        .run(node, () => this.#restore(node, formatInstall(id, lines)))
        .catch((error: Error) => errors.push(error)),
    );
    await Promise.all(installations);
    const [first] = errors;
    if (first === undefined) return;
    // The rollback includes the nodes that failed, because a killed command may already have taken effect.
    await this.undo(id).catch(() => {});
    for (const node of rules.keys()) {
      this.#abandoned.getOrInsertComputed(node, () => new Set<number>()).add(id);
      this.#rollbacks.schedule(node);
    }
    this.#applied.delete(id);
    throw first;
  }

  /**
   * Removes a fault's rules and returns their counters. An unknown id is ignored. After a `ToolError`, the nodes that
   * still have rules are remembered, so the call can be retried.
   */
  async undo(id: number): Promise<RuleCounters> {
    const nodes = this.#applied.get(id);
    const counters = this.#active.get(id)?.replaced ?? [];
    this.#active.delete(id);
    const removed = await Promise.allSettled(
      [...(nodes?.keys() ?? [])].map(async (node) => {
        counters.push(await this.#mutex.run(node, () => this.#remove(id, node)));
        nodes?.delete(node);
      }),
    );
    const failed = removed.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
    this.#applied.delete(id);
    const sum = (field: keyof RuleCounters): number =>
      counters.reduce((total, each) => total + each[field], 0);
    return { packets: sum('packets'), bytes: sum('bytes') };
  }

  /** Keeps rules ahead of all others on a node while `work` runs. They are removed as soon as the node responds. */
  applyDuring(
    node: NodeName,
    build: (id: number) => string[],
    work: () => Promise<unknown>,
  ): Promise<void> {
    return this.#mutex.run(node, async () => {
      this.#abandoned.getOrInsertComputed(node, () => new Set<number>()).add(TEMPORARY_ID);
      try {
        await this.#restore(node, formatInstall(TEMPORARY_ID, build(TEMPORARY_ID)));
        await work();
      } finally {
        await this.#removeAbandoned(node).catch(() => this.#rollbacks.schedule(node));
      }
    });
  }

  /** Rebuilds the rules of the faults that involve a node with the current addresses. Returns whether there are any. */
  async reapply(changed: NodeName): Promise<boolean> {
    const updates = [...this.#active].flatMap(([id, fault]) => {
      const { links, replaced } = fault;
      const rules = this.#build(id, fault);
      return [...new Set(links.filter((link) => link.includes(changed)).flat())].map((node) => {
        const lines = rules.get(node) ?? [];
        this.#applied.get(id)?.set(node, lines);
        return this.#mutex.run(node, async () => {
          const saved = await this.#site.run(node, SAVE);
          await this.#restore(node, formatInstall(id, lines, saved));
          replaced.push(parseCounters(saved, id));
        });
      });
    });
    return (await Promise.all(updates)).length > 0;
  }

  /** Forgets the rules of a removed node, which disappear with its network. */
  forget(node: NodeName): void {
    for (const nodes of this.#applied.values()) nodes.delete(node);
    this.#abandoned.delete(node);
    this.#mutex.forget(node);
  }

  #build(id: number, { links, effect, isolated }: RuleFault): Map<NodeName, string[]> {
    const rules = buildRules(id, links, effect, (node) => this.#site.addresses(node));
    for (const node of isolated) {
      const surroundings = this.#site.surroundings?.(node);
      if (surroundings) rules.get(node)?.push(...buildIsolationRules(id, surroundings));
    }
    return rules;
  }

  /** Removes a fault's rules from one node and returns their counters. */
  async #remove(id: number, node: NodeName): Promise<RuleCounters> {
    const saved = await this.#site.run(node, SAVE);
    const text = formatRemoval(id, saved);
    if (text !== undefined) await this.#restore(node, text);
    return parseCounters(saved, id);
  }

  async #removeAbandoned(node: NodeName): Promise<void> {
    const ids = this.#abandoned.get(node) ?? new Set();
    for (const id of ids) {
      // A later run may have reused the id.
      if (this.#applied.get(id)?.has(node) !== true) await this.#remove(id, node);
      ids.delete(id);
    }
  }

  #restore(node: NodeName, input: string): Promise<string> {
    return this.#site.run(node, ['iptables-restore', '--noflush', '--wait', '5'], input);
  }
}
