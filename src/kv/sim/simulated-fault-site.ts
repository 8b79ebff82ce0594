/** The fault engine's interface to a simulated cluster. */
import { nodeId } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus } from '../../base/operation.ts';
import type { Injection } from '../../nemesis/fault.ts';
import { getShapeSpec } from '../../nemesis/kinds.ts';
import type {
  Counters,
  FaultCoordinator,
  LinkInjector,
  FaultSite,
  ProgramInjector,
} from '../../nemesis/fault-site.ts';
import type { ClockEffect, ProgramEffect } from '../../nemesis/program-effects.ts';
import type { FaultFields } from '../../nemesis/selection.ts';
import { all, fromSync, fromCallback, type Work } from '../../nemesis/work.ts';
import type { Driver } from './driver.ts';
import type { FaultyNetwork } from './faulty-network.ts';
import { SimulatedLogs } from './simulated-logs.ts';
import type { SimulatedMembers } from './simulated-members.ts';
import type { SimulatedNodes } from './simulated-nodes.ts';

export class SimulatedFaultSite implements FaultSite {
  readonly members: SimulatedMembers;
  readonly links: LinkInjector;
  readonly programs: ProgramInjector;
  readonly disks: SimulatedLogs;
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;

  constructor(driver: Driver<FaultyNetwork>, nodes: SimulatedNodes, members: SimulatedMembers) {
    this.#driver = driver;
    this.#nodes = nodes;
    this.members = members;
    this.links = createLinks(driver.network);
    this.programs = new SimulatedPrograms(driver, nodes);
    this.disks = new SimulatedLogs(driver.world);
  }

  nodes(): readonly NodeName[] {
    return this.#nodes.names;
  }

  nowUs(): number {
    return this.#driver.world.atUs;
  }

  sleep(ms: number): Work<void> {
    return fromCallback((done) => this.#driver.at(this.nowUs() + ms * 1000, () => done()));
  }

  statuses(): Work<readonly NodeStatus[]> {
    return fromSync(() => this.#nodes.statuses());
  }

  serves(node: NodeName): Work<boolean> {
    return fromSync(() => this.#nodes.status(node)?.state === 'serving');
  }

  pause(node: NodeName, fault: number): Work<boolean> {
    return fromSync(() => this.#nodes.pause(node, fault));
  }

  resume(node: NodeName, fault: number): Work<void> {
    return fromSync(() => this.#nodes.resume(node, fault));
  }

  kill(node: NodeName): Work<boolean> {
    return fromSync(() => this.#nodes.kill(node));
  }

  start(node: NodeName): Work<boolean> {
    return fromCallback((done) => this.#nodes.start(node, done));
  }
}

function createLinks(network: FaultyNetwork): LinkInjector {
  return {
    inject: (fault) =>
      fromSync(() => {
        const { kind, shape, links } = fault as Injection;
        if (!network.apply(fault as Injection) && links.length > 0)
          throw new Error(`The simulator does not support the fault "${kind}:${shape}"`);
      }),
    heal: (id) => fromSync(() => ({ counters: network.undo(id) })),
    reset: (links) => fromSync(() => ({ connectionsReset: network.disconnect(links) })),
  };
}

/** An active clock or disk fault. */
interface ActiveFault {
  readonly id: number;
  readonly effect: ProgramEffect;
  readonly nodes: readonly NodeName[];
  /** Measures the fault's effect since it was injected. */
  readonly measure: () => Counters;
}

class SimulatedPrograms implements ProgramInjector {
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;
  readonly #active = new Map<number, ActiveFault>();

  constructor(driver: Driver<FaultyNetwork>, nodes: SimulatedNodes) {
    this.#driver = driver;
    this.#nodes = nodes;
  }

  inject(fault: FaultFields, nodes: readonly NodeName[]): Work<Counters> {
    return fromSync(() => this.#injectFault(fault, nodes));
  }

  #injectFault(fault: FaultFields, names: readonly NodeName[]): Counters {
    const { id, kind, shape, params } = fault as Injection;
    const effect = getShapeSpec({ kind, shape })?.inside?.(params);
    if (effect === undefined)
      throw new Error(`The simulator does not support the fault "${kind}:${shape}"`);
    const isClock = 'clock' in effect;
    const nodes = isClock ? names.filter((node) => this.#nodes.isUp(node)) : names;
    const measure = isClock ? this.#measureClocks(nodes, effect) : this.#measureDisks(nodes);
    this.#active.set(id, { id, effect, nodes, measure });
    for (const node of nodes) this.#nodes.injectFault(node, id, effect);
    return isClock ? measure() : {};
  }

  *heal(id: number, coordinator: FaultCoordinator): Work<Counters> {
    const activeFault = this.#active.get(id) as ActiveFault;
    const { effect, nodes, measure } = activeFault;
    this.#active.delete(id);
    let counters = measure();
    if ('disk' in effect && !Object.values(counters).some((count) => count > 0)) {
      yield* all(
        nodes.map((node) => fromCallback<void>((done) => this.#nodes.triggerDiskFault(node, done))),
      );
      counters = measure();
    }
    for (const node of nodes) this.#nodes.heal(node, id, effect);
    if ('disk' in effect)
      yield* coordinator.startAll(nodes.filter((node) => !this.#nodes.isUp(node)));
    return counters;
  }

  /** Returns a function that measures the largest change in any clock's error. */
  #measureClocks(nodes: readonly NodeName[], effect: ClockEffect): ActiveFault['measure'] {
    if (effect.clock === 'skew')
      return () => (nodes.length === 0 ? {} : { wallMovedMs: Math.abs(effect.offsetMs) });
    const clockError = (node: NodeName): number =>
      this.#driver.world.clockErrorUs(nodeId(node) as NodeId);
    const initialErrors = new Map(nodes.map((node) => [node, clockError(node)]));
    let clockMovedUs = 0;
    return () => {
      const errorChangesUs = nodes.map((node) =>
        Math.abs(clockError(node) - (initialErrors.get(node) as number)),
      );
      clockMovedUs = Math.max(clockMovedUs, ...errorChangesUs);
      return clockMovedUs > 0 ? { clockMovedUs } : {};
    };
  }

  #measureDisks(nodes: readonly NodeName[]): ActiveFault['measure'] {
    const initialCounters = new Map(
      nodes.map((node) => [node, { ...this.#nodes.diskCounters(node) }]),
    );
    const counters: Record<string, number> = {};
    return () => {
      for (const node of nodes)
        for (const [name, count] of Object.entries(this.#nodes.diskCounters(node)))
          counters[name] = count - (initialCounters.get(node)?.[name] ?? 0);
      return counters;
    };
  }
}
