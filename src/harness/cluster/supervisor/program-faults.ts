/**
 * Injects and heals in-process faults (clock and disk) through the target, and reapplies them when a node restarts. A
 * node that exits because of a disk fault is restarted when the fault is healed, and its exit counts as an effect of
 * the fault rather than as a crash.
 */
import type { NodeName } from '../../../base/operation.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { NodeInfo, ProgramFaults as TargetFaults, Target } from '../../target.ts';
import { infoOf } from '../info-of.ts';
import { Refused } from '../../target/refused.ts';
import { until } from './until.ts';

export interface ProgramReach {
  target(): Promise<Target>;
  infos(): readonly NodeInfo[];
  /** Returns whether the node's process is down. */
  down(node: NodeName): Promise<boolean>;
  /** Returns whether another fault keeps the node down. */
  keptDown(node: NodeName): boolean;
  restart(node: NodeName): Promise<boolean>;
  /** Aborts when the cluster is stopping. */
  readonly signal: AbortSignal;
}

/** The response timeout for a running node, and for one that may be starting or paused. */
const ANSWER_WITHIN_MS = 1_000;
const START_WITHIN_MS = 8_000;
/** How long to wait for an unresponsive node that may be exiting. */
const END_WITHIN_MS = 1_000;
/**
 * The same wait after a disk fault. It is longer because an exit is likely and a busy Docker engine reports it late.
 */
const DIE_WITHIN_MS = 5_000;
const AGAIN_MS = 50;

type Counts = Record<string, number>;

interface Inside {
  readonly fault: Fault;
  readonly nodes: readonly NodeName[];
  readonly counters: Counts;
  /** The nodes that exited because of the fault. */
  readonly ended: Set<NodeName>;
  /** Whether the fault is being healed. */
  over: boolean;
  done: Promise<void>;
}

export class ProgramFaults {
  readonly #reach: ProgramReach;
  readonly #applied = new Map<number, Inside>();

  constructor(reach: ProgramReach) {
    this.#reach = reach;
  }

  /** Injects a fault and returns its counters. Rejects if the target has no injection points or rejects this fault. */
  async disturb(asked: Fault, nodes: readonly NodeName[]): Promise<Counts> {
    const fault = { ...asked, nodes };
    const applied: Inside = {
      ...{ fault, nodes, counters: {}, ended: new Set<NodeName>(), over: false },
      done: Promise.resolve(),
    };
    this.#applied.set(fault.id, applied);
    try {
      const faults = await this.#faults();
      applied.done = this.#applyTo(applied, nodes, faults);
      await applied.done;
      return { ...applied.counters };
    } catch (error) {
      this.#applied.delete(fault.id);
      throw error;
    }
  }

  /** Heals a fault and returns its final counters. The fault is inactive afterwards even if this rejects. */
  async mend(id: number): Promise<Counts> {
    const applied = this.#applied.get(id);
    if (applied === undefined) return {};
    // This is set first, so that the fault is not reapplied to a node that is restarted below.
    applied.over = true;
    await applied.done.catch(() => {});
    try {
      const faults = await this.#faults();
      await Promise.all(applied.nodes.map((node) => this.#undoOn(applied, node, faults)));
      return { ...applied.counters };
    } finally {
      this.#applied.delete(id);
    }
  }

  /** Must be called when a node exits unexpectedly. */
  exited(node: NodeName): void {
    for (const { fault, nodes, ended } of this.#applied.values())
      if (fault.kind === 'disk' && nodes.includes(node)) ended.add(node);
  }

  /** Reapplies the active faults to a node that was restarted. */
  async restarted(node: NodeName): Promise<void> {
    const faults = await this.#faults();
    const on = [...this.#applied.values()].filter(
      ({ nodes, over }) => !over && nodes.includes(node),
    );
    await Promise.all(
      on.map(async (applied) => {
        const again = this.#untilApplied(applied, node, faults);
        // Errors are reported to the caller that injected the fault. Here, only completion matters.
        applied.done = Promise.allSettled([applied.done, again]).then(() => {});
        await again;
      }),
    ).catch(() => {});
  }

  async #faults(): Promise<TargetFaults> {
    const target = await this.#reach.target();
    if (target.faults === undefined)
      throw new Error(`${target.name} has no fault injection points`);
    return target.faults;
  }

  async #applyTo(applied: Inside, nodes: readonly NodeName[], faults: TargetFaults): Promise<void> {
    await Promise.all(
      nodes.map(async (node) => {
        const info = this.#info(node);
        // A node that is down gets the fault when it restarts. An unresponsive one gets it as soon as it responds.
        if (await this.#reach.down(node)) return;
        const signal = this.#within(ANSWER_WITHIN_MS);
        try {
          add(applied.counters, await faults.apply(info, applied.fault, signal));
        } catch (error) {
          if (error instanceof Refused) throw error;
          void this.#untilApplied(applied, node, faults);
        }
      }),
    );
  }

  async #untilApplied(applied: Inside, node: NodeName, faults: TargetFaults): Promise<void> {
    const { fault, counters } = applied;
    await until(this.#within(START_WITHIN_MS), AGAIN_MS, async () => {
      if (applied.over || this.#applied.get(fault.id) !== applied) return true;
      add(counters, await faults.apply(this.#info(node), fault, this.#within(ANSWER_WITHIN_MS)));
      return true;
    });
  }

  async #undoOn(applied: Inside, node: NodeName, faults: TargetFaults): Promise<void> {
    const { fault, counters } = applied;
    if (!this.#reach.infos().some(({ name }) => name === node)) return;
    if (!(await this.#reach.down(node))) {
      const late = this.#within(ANSWER_WITHIN_MS);
      const said = await faults.undo(this.#info(node), fault, late).catch(() => undefined);
      if (said !== undefined) {
        add(counters, said);
        return this.#others(applied, node, faults);
      }
      // If the node has not exited, it may be paused, so the fault is healed as soon as it responds.
      const end = this.#within(fault.kind === 'disk' ? DIE_WITHIN_MS : END_WITHIN_MS);
      if (!(await until(end, AGAIN_MS, () => this.#reach.down(node))))
        // A node that is removed in the meantime needs no healing.
        return void this.#untilUndone(fault, node, faults).catch(() => {});
    }
    if (fault.kind !== 'disk' || !applied.ended.has(node)) return;
    add(counters, { died: 1 });
    if (this.#reach.keptDown(node)) return;
    if (await this.#reach.restart(node)) add(counters, { restarted: 1 });
  }

  /** Reapplies the remaining faults of a kind, because a node heals all faults of that kind at once. */
  async #others(over: Inside, node: NodeName, faults: TargetFaults): Promise<void> {
    const on = [...this.#applied.values()].filter(
      (other) =>
        other !== over && other.fault.kind === over.fault.kind && other.nodes.includes(node),
    );
    await Promise.all(on.map((other) => this.#applyTo(other, [node], faults)));
  }

  async #untilUndone(fault: Fault, node: NodeName, faults: TargetFaults): Promise<void> {
    await until(this.#within(START_WITHIN_MS), AGAIN_MS, () =>
      faults.undo(this.#info(node), fault, this.#within(ANSWER_WITHIN_MS)).then(
        () => true,
        () => this.#reach.down(node),
      ),
    );
  }

  #info(node: NodeName): NodeInfo {
    return infoOf(this.#reach.infos(), node);
  }

  #within(ms: number): AbortSignal {
    return AbortSignal.any([this.#reach.signal, AbortSignal.timeout(ms)]);
  }
}

/** Adds counters together. For clock skew, the maximum is kept. */
function add(counters: Counts, more: Readonly<Counts>): void {
  for (const [name, count] of Object.entries(more)) {
    const sofar = counters[name] ?? 0;
    counters[name] = name.includes('Moved') ? Math.max(sofar, count) : sofar + count;
  }
}
