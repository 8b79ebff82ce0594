/**
 * Injects and heals clock faults from outside the nodes' processes. While a fault is active, its errors are set again
 * periodically. This collects the measurements and covers programs that were started since, such as a server that a
 * wrapper script executes.
 */
import type { NodeName } from '../../base/operation.ts';
import type { Injection } from '../../nemesis/fault.ts';
import { KeyedMutex } from '../keyed-mutex.ts';
import type { Counters } from '../../nemesis/fault-site.ts';
import type { ClockErrors } from './clock-errors.ts';
import { combineFaults, isMonotonic, totalBumpMs } from './combine-faults.ts';

export interface ClockFaultContext {
  setClocks(node: NodeName, errors: ClockErrors): Promise<Counters>;
  /** Returns whether the node's process is down. */
  down(node: NodeName): Promise<boolean>;
  /** This signal is aborted when the cluster is stopping. */
  readonly signal: AbortSignal;
}

const MIN_REFRESH_MS = 100;
const MAX_REFRESH_MS = 5_000;
/** A refresh may have to start a container, so the interval is a multiple of the time that the last one took. */
const REFRESH_COST_FACTOR = 5;

/** A fault whose nodes have been resolved. */
type ResolvedFault = Omit<Injection, 'nodes'> & { readonly nodes: readonly NodeName[] };

interface ActiveClockFault {
  readonly fault: ResolvedFault;
  readonly counters: Record<string, number>;
}

interface NodeClocks {
  /** The faults that were last applied, to which the next measurement belongs. */
  applied: readonly ActiveClockFault[];
  healedBumpMs: number;
  timer?: NodeJS.Timeout;
}

export class ClockFaults {
  readonly #context: ClockFaultContext;
  readonly #active = new Map<number, ActiveClockFault>();
  readonly #nodes = new Map<NodeName, NodeClocks>();
  readonly #mutex = new KeyedMutex();

  constructor(context: ClockFaultContext) {
    this.#context = context;
  }

  has(id: number): boolean {
    return this.#active.has(id);
  }

  /** Injects a fault into `fault.nodes`. If that fails on any node, the fault is healed on the others. */
  async inject(fault: ResolvedFault): Promise<Counters> {
    const active: ActiveClockFault = { fault, counters: {} };
    this.#active.set(fault.id, active);
    try {
      await Promise.all(fault.nodes.map((node) => this.#refresh(node)));
      return { ...active.counters };
    } catch (error) {
      await this.heal(fault.id).catch(() => {});
      throw error;
    }
  }

  /** Heals a fault and returns its measurements. If this rejects, healing is retried in the background. */
  async heal(id: number): Promise<Counters> {
    const active = this.#active.get(id);
    if (active === undefined) return {};
    this.#active.delete(id);
    const { fault, counters } = active;
    for (const node of fault.nodes) this.#clocks(node).healedBumpMs += totalBumpMs([fault]);
    await Promise.all(fault.nodes.map((node) => this.#refresh(node)));
    return { ...counters };
  }

  /** Applies the active faults to a restarted node, whose new processes start with the true time. */
  async restarted(node: NodeName): Promise<void> {
    this.#clocks(node).healedBumpMs = 0;
    if (this.#faultsOn(node).length > 0) await this.#refresh(node);
  }

  #refresh(node: NodeName): Promise<void> {
    return this.#mutex.run(node, async () => {
      const clocks = this.#clocks(node);
      const startedAt = performance.now();
      clearTimeout(clocks.timer);
      try {
        await this.#apply(node, clocks);
      } finally {
        const delayMs = (performance.now() - startedAt) * REFRESH_COST_FACTOR;
        if (clocks.applied.length > 0 || this.#faultsOn(node).length > 0)
          clocks.timer = setTimeout(
            () => void this.#refresh(node).catch(() => {}),
            Math.min(MAX_REFRESH_MS, Math.max(MIN_REFRESH_MS, delayMs)),
          ).unref();
      }
    });
  }

  async #apply(node: NodeName, clocks: NodeClocks): Promise<void> {
    const faults = this.#faultsOn(node);
    const errors = combineFaults(
      faults.map(({ fault }) => fault),
      clocks.healedBumpMs,
    );
    const measured = await this.#setClocks(node, errors);
    for (const { fault, counters } of clocks.applied) {
      const name = isMonotonic(fault) ? 'clockMovedUs' : 'wallMovedMs';
      const value = measured[name] ?? 0;
      if (value > (counters[name] ?? 0)) counters[name] = value;
    }
    clocks.applied = faults;
  }

  /** A node that is down, or goes down during the call, gets its errors when it restarts. */
  async #setClocks(node: NodeName, errors: ClockErrors): Promise<Counters> {
    if (this.#context.signal.aborted || (await this.#context.down(node))) return {};
    try {
      return await this.#context.setClocks(node, errors);
    } catch (error) {
      if (await this.#context.down(node)) return {};
      throw error;
    }
  }

  #faultsOn(node: NodeName): ActiveClockFault[] {
    return [...this.#active.values()].filter(({ fault }) => fault.nodes.includes(node));
  }

  #clocks(node: NodeName): NodeClocks {
    const clocks = this.#nodes.get(node) ?? { applied: [], healedBumpMs: 0 };
    this.#nodes.set(node, clocks);
    return clocks;
  }
}
