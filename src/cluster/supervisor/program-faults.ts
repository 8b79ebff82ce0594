/**
 * Injects and heals in-process faults (clock and disk) through the target, and reapplies them when a node restarts. A
 * node that exits because of a disk fault is restarted when the fault is healed, and its exit counts as an effect of
 * the fault rather than as a crash. If the target has no injection points, clock faults go through the driver.
 */
import type { NodeName } from '../../base/operation.ts';
import { abortAfter, sleep, waitUntil } from '../../base/timers.ts';
import type { Injection } from '../../nemesis/fault.ts';
import { getShapeSpec } from '../../nemesis/kinds.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { ProgramFaults as TargetFaults, Target } from '../target.ts';
import { type ClockFaultContext, ClockFaults } from '../clock/clock-faults.ts';
import { findNode } from '../find-node.ts';
import { ReplicaError } from '../target/refused.ts';
import { isThirdParty } from '../../base/deployment-facts.ts';

export interface ProgramFaultContext extends ClockFaultContext {
  target(): Promise<Target>;
  infos(): readonly NodeInfo[];
  /** Returns whether another fault keeps the node down. */
  keptDown(node: NodeName): boolean;
  restart(node: NodeName): Promise<boolean>;
}

/** The response timeout for a running node, and for one that may be starting or paused. */
const RESPONSE_TIMEOUT_MS = 1_000;
const START_TIMEOUT_MS = 8_000;
/** How long to wait for an unresponsive node that may be exiting. */
const EXIT_TIMEOUT_MS = 1_000;
/**
 * How long to wait for an unresponsive node after a disk fault. The wait is longer because an exit is likely and a busy
 * Docker engine reports it late.
 */
const DISK_EXIT_TIMEOUT_MS = 5_000;
const RETRY_DELAY_MS = 50;
/** How long a node that responds again may take to execute the requests that timed out while it did not. */
export const LATE_REQUEST_MS = 1_000;

type Counts = Record<string, number>;

interface ActiveProgramFault {
  readonly fault: Injection;
  readonly nodes: readonly NodeName[];
  readonly counters: Counts;
  /** The nodes that exited because of the fault. */
  readonly ended: Set<NodeName>;
  /** The nodes at which a request to apply the fault has timed out, and so may still arrive. */
  readonly timedOut: Set<NodeName>;
  /** Whether the fault is being healed. */
  healing: boolean;
  /** Resolves when no request to apply the fault is in flight. */
  done: Promise<unknown>;
}

export class ProgramFaults {
  readonly #context: ProgramFaultContext;
  readonly #applied = new Map<number, ActiveProgramFault>();
  /** The healed faults that an unresponsive node still has, with one entry for each node. */
  readonly #overdue = new Set<ActiveProgramFault>();
  readonly #clocks: ClockFaults;

  constructor(context: ProgramFaultContext) {
    this.#context = context;
    this.#clocks = new ClockFaults({
      ...context,
      // A node that was removed has no processes either.
      down: async (node) =>
        !context.infos().some(({ name }) => name === node) || context.down(node),
    });
  }

  /** Injects a fault and returns its counters. Rejects if the target has no injection points or rejects this fault. */
  async inject(requested: Injection, nodes: readonly NodeName[]): Promise<Counts> {
    const fault = { ...requested, nodes };
    if (fault.kind === 'clock' && isThirdParty(await this.#context.target()))
      return this.#clocks.inject(fault);
    const applied: ActiveProgramFault = {
      fault,
      nodes,
      counters: {},
      ended: new Set<NodeName>(),
      timedOut: new Set<NodeName>(),
      healing: false,
      done: Promise.resolve(),
    };
    this.#applied.set(fault.id, applied);
    try {
      await this.#applyTo(applied, nodes, await this.#faults());
      return { ...applied.counters };
    } catch (error) {
      // Other nodes may have accepted the fault.
      await this.heal(fault.id).catch(() => {});
      throw error;
    }
  }

  /** Heals a fault and returns its final counters. The fault is inactive afterwards even if this rejects. */
  async heal(id: number): Promise<Counts> {
    if (this.#clocks.has(id)) return this.#clocks.heal(id);
    const applied = this.#applied.get(id);
    if (applied === undefined) return {};
    // The fault is marked as healing first, so that it is not reapplied to a node that the healing restarts.
    applied.healing = true;
    await applied.done;
    try {
      const faults = await this.#faults();
      await Promise.all(applied.nodes.map((node) => this.#undoOn(applied, node, faults)));
      return { ...applied.counters };
    } finally {
      this.#applied.delete(id);
    }
  }

  /**
   * Records an unexpected exit of a node, and attributes it to any disk fault on that node. Returns true if the fault has
   * been reported as healed, so that the run would take the exit for a crash.
   */
  exited(node: NodeName): boolean {
    for (const { fault, nodes, ended } of [...this.#applied.values(), ...this.#overdue])
      if (fault.kind === 'disk' && nodes.includes(node)) ended.add(node);
    return [...this.#overdue].some(
      ({ fault, nodes }) => nodes.includes(node) && getShapeSpec(fault)?.mayCrash === true,
    );
  }

  /** Reapplies the active faults to a node that was restarted. */
  async restarted(node: NodeName): Promise<void> {
    const { faults } = await this.#context.target();
    if (faults === undefined) return this.#clocks.restarted(node);
    const active = [...this.#applied.values()].filter(({ nodes }) => nodes.includes(node));
    await Promise.all(active.map((applied) => this.#untilApplied(applied, node, faults)));
  }

  async #faults(): Promise<TargetFaults> {
    const target = await this.#context.target();
    if (target.faults === undefined)
      throw new Error(`${target.name} has no fault injection points`);
    return target.faults;
  }

  async #applyTo(
    applied: ActiveProgramFault,
    nodes: readonly NodeName[],
    faults: TargetFaults,
  ): Promise<void> {
    await Promise.all(
      nodes.map(async (node) => {
        // A node that is down gets the fault when it restarts. An unresponsive one gets it as soon as it responds.
        if (await this.#context.down(node)) return;
        const info = this.#info(node);
        try {
          await this.#apply(applied, info, faults);
        } catch (error) {
          if (error instanceof ReplicaError) throw error;
          void this.#untilApplied(applied, node, faults);
        }
      }),
    );
  }

  async #untilApplied(
    applied: ActiveProgramFault,
    node: NodeName,
    faults: TargetFaults,
  ): Promise<void> {
    await this.#retry(START_TIMEOUT_MS, async () => {
      await this.#apply(applied, this.#info(node), faults);
      return true;
    });
  }

  /** Sends every request to apply a fault. None starts once the healing has begun, and that waits for those in flight. */
  async #apply(applied: ActiveProgramFault, node: NodeInfo, faults: TargetFaults): Promise<void> {
    if (applied.healing) return;
    const deadline = this.#deadline(RESPONSE_TIMEOUT_MS);
    const response = Promise.resolve(faults.apply(node, applied.fault, deadline)).catch(
      (error: unknown) => {
        if (deadline.aborted) applied.timedOut.add(node.name);
        throw error;
      },
    );
    applied.done = Promise.allSettled([applied.done, response]);
    add(applied.counters, await response);
  }

  async #undoOn(applied: ActiveProgramFault, node: NodeName, faults: TargetFaults): Promise<void> {
    const { fault } = applied;
    if (!this.#context.infos().some(({ name }) => name === node)) return;
    if (!(await this.#context.down(node))) {
      if (await this.#undo(applied, node, faults))
        return this.#reapplyOthers(applied, node, faults);
      // If the node has not exited, it may be paused, so the fault is healed as soon as it responds.
      const exitMs = fault.kind === 'disk' ? DISK_EXIT_TIMEOUT_MS : EXIT_TIMEOUT_MS;
      if (!(await this.#retry(exitMs, () => this.#context.down(node))))
        // A node that is removed in the meantime needs no healing.
        return void this.#untilUndone(applied, node, faults).catch(() => {});
    }
    await this.#restartIfEnded(applied, node);
  }

  /**
   * Returns whether the node responded. One that rejects the request has no such fault. The request is repeated if one to apply
   * the fault may have been executed after it.
   */
  async #undo(applied: ActiveProgramFault, node: NodeName, faults: TargetFaults): Promise<boolean> {
    const info = this.#info(node);
    try {
      add(
        applied.counters,
        await faults.undo(info, applied.fault, this.#deadline(RESPONSE_TIMEOUT_MS)),
      );
    } catch (error) {
      return error instanceof ReplicaError;
    }
    if (!applied.timedOut.delete(node)) return true;
    await sleep(LATE_REQUEST_MS);
    return this.#undo({ ...applied, counters: {} }, node, faults);
  }

  async #restartIfEnded(applied: ActiveProgramFault, node: NodeName): Promise<void> {
    const { fault, counters } = applied;
    if (fault.kind !== 'disk') return;
    // A container is down before its exit is reported, which waits for the end of its log.
    await this.#retry(
      DISK_EXIT_TIMEOUT_MS,
      async () => applied.ended.has(node) || this.#context.keptDown(node),
    );
    if (!applied.ended.has(node)) return;
    add(counters, { died: 1 });
    if (this.#context.keptDown(node)) return;
    if (await this.#context.restart(node)) add(counters, { restarted: 1 });
  }

  /** Reapplies the remaining faults of a kind, because a node heals all faults of that kind at once. */
  async #reapplyOthers(
    healedFault: ActiveProgramFault,
    node: NodeName,
    faults: TargetFaults,
  ): Promise<void> {
    const active = [...this.#applied.values()].filter(
      (other) =>
        other !== healedFault &&
        other.fault.kind === healedFault.fault.kind &&
        other.nodes.includes(node),
    );
    await Promise.all(active.map((other) => this.#applyTo(other, [node], faults)));
  }

  /** This has no time limit, because a pause may last for any time. */
  async #untilUndone(
    applied: ActiveProgramFault,
    node: NodeName,
    faults: TargetFaults,
  ): Promise<void> {
    const { signal } = this.#context;
    const overdue: ActiveProgramFault = { ...applied, nodes: [node] };
    this.#overdue.add(overdue);
    try {
      while (!signal.aborted && !(await this.#context.down(node))) {
        if (await this.#undo(applied, node, faults))
          return await this.#reapplyOthers(applied, node, faults);
        await sleep(RETRY_DELAY_MS);
      }
      await this.#restartIfEnded(applied, node);
    } finally {
      this.#overdue.delete(overdue);
    }
  }

  #info(node: NodeName): NodeInfo {
    return findNode(this.#context.infos(), node);
  }

  #retry(ms: number, attempt: () => Promise<boolean>): Promise<boolean> {
    const polling = { intervalMs: RETRY_DELAY_MS, signal: this.#deadline(ms) };
    return waitUntil(() => attempt().catch(() => false), polling);
  }

  #deadline(ms: number): AbortSignal {
    return AbortSignal.any([this.#context.signal, abortAfter(ms)]);
  }
}

/** Adds counters together. For clock skew, the maximum is kept. */
function add(counters: Counts, increments: Readonly<Counts>): void {
  for (const [name, count] of Object.entries(increments)) {
    const current = counters[name] ?? 0;
    counters[name] = name.includes('Moved') ? Math.max(current, count) : current + count;
  }
}
