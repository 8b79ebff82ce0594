/**
 * Applies faults inside programs (clock, disk) through their target, again if a node starts meanwhile, and undoes
 * them. A node that ended because its disk failed is started again when the fault is over; its end counts as an
 * effect of the fault, not as a crash.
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
  /** True: the node has no program that runs. */
  down(node: NodeName): Promise<boolean>;
  /** True: another fault keeps the node down. */
  keptDown(node: NodeName): boolean;
  restart(node: NodeName): Promise<boolean>;
  /** Aborted when the cluster is being stopped. */
  readonly signal: AbortSignal;
}

/** How long a node may take to answer, in ms, and how long if it may be starting or paused. */
const ANSWER_WITHIN_MS = 1_000;
const START_WITHIN_MS = 8_000;
/** How long to wait if a node no longer answers and may be ending, in ms. */
const END_WITHIN_MS = 1_000;
/** The same after its disk failed: it probably ends, and a busy container engine reports that late. */
const DIE_WITHIN_MS = 5_000;
const AGAIN_MS = 50;

type Counts = Record<string, number>;

interface Inside {
  readonly fault: Fault;
  readonly nodes: readonly NodeName[];
  readonly counters: Counts;
  /** Nodes that ended because of the fault. */
  readonly ended: Set<NodeName>;
  /** True: the fault is being undone. */
  over: boolean;
  done: Promise<void>;
}

export class ProgramFaults {
  readonly #reach: ProgramReach;
  readonly #applied = new Map<number, Inside>();

  constructor(reach: ProgramReach) {
    this.#reach = reach;
  }

  /** Returns what was measured. Rejects if the program supports no faults, or refuses this one. */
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

  /** Returns all that was measured. The fault is over even if this rejects. */
  async mend(id: number): Promise<Counts> {
    const applied = this.#applied.get(id);
    if (applied === undefined) return {};
    // Set first, so that a node that is started again below does not get the fault once more.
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

  /** Call when a program has ended without having been told to. */
  exited(node: NodeName): void {
    for (const { fault, nodes, ended } of this.#applied.values())
      if (fault.kind === 'disk' && nodes.includes(node)) ended.add(node);
  }

  /** Call when a node was started again: the faults that are on are applied to it too. */
  async restarted(node: NodeName): Promise<void> {
    const faults = await this.#faults();
    const on = [...this.#applied.values()].filter(
      ({ nodes, over }) => !over && nodes.includes(node),
    );
    await Promise.all(
      on.map(async (applied) => {
        const again = this.#untilApplied(applied, node, faults);
        // Errors go to whoever began the fault. Here it only matters that the work is over.
        applied.done = Promise.allSettled([applied.done, again]).then(() => {});
        await again;
      }),
    ).catch(() => {});
  }

  async #faults(): Promise<TargetFaults> {
    const target = await this.#reach.target();
    if (target.faults === undefined)
      throw new Error(`the program of ${target.name} has no fault points`);
    return target.faults;
  }

  async #applyTo(applied: Inside, nodes: readonly NodeName[], faults: TargetFaults): Promise<void> {
    await Promise.all(
      nodes.map(async (node) => {
        const info = this.#info(node);
        // A node that is down gets the fault when it is started again; one that does not answer yet, as soon as it
        // does.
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
      // If the node has not ended, it may be paused: the fault is undone as soon as it answers.
      const end = this.#within(fault.kind === 'disk' ? DIE_WITHIN_MS : END_WITHIN_MS);
      if (!(await until(end, AGAIN_MS, () => this.#reach.down(node))))
        // Whoever is removed meanwhile needs nothing any more.
        return void this.#untilUndone(fault, node, faults).catch(() => {});
    }
    if (fault.kind !== 'disk' || !applied.ended.has(node)) return;
    add(counters, { died: 1 });
    if (this.#reach.keptDown(node)) return;
    if (await this.#reach.restart(node)) add(counters, { restarted: 1 });
  }

  /** A program undoes all faults of a kind at once, so those that are still on are applied again. */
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

/** Adds counters up. Of moves of clocks, the largest counts. */
function add(counters: Counts, more: Readonly<Counts>): void {
  for (const [name, count] of Object.entries(more)) {
    const sofar = counters[name] ?? 0;
    counters[name] = name.includes('Moved') ? Math.max(sofar, count) : sofar + count;
  }
}
