/** The fault engine's interface to a simulated cluster. */
import { nodeId } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus } from '../../base/operation.ts';
import type { Fault } from '../../harness/nemesis/fault.ts';
import { shapeOf } from '../../harness/nemesis/kinds.ts';
import type { Counters, Keeper, Links, Place, Programs } from '../../harness/nemesis/place.ts';
import type { ClockEffect, ProgramEffect } from '../../harness/nemesis/program-effects.ts';
import type { Struck } from '../../harness/nemesis/strike.ts';
import { all, now, told, type Work } from '../../harness/nemesis/work.ts';
import type { Driver } from './driver.ts';
import type { FaultyNetwork } from './faulty-network.ts';
import type { SimulatedMembers } from './simulated-members.ts';
import type { SimulatedNodes } from './simulated-nodes.ts';

export class SimulatedPlace implements Place {
  readonly holdsTheDead = false;
  readonly members: SimulatedMembers;
  readonly links: Links;
  readonly programs: Programs;
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;

  constructor(driver: Driver<FaultyNetwork>, nodes: SimulatedNodes, members: SimulatedMembers) {
    this.#driver = driver;
    this.#nodes = nodes;
    this.members = members;
    this.links = linksOf(driver.network);
    this.programs = new SimulatedPrograms(driver, nodes);
  }

  nodes(): readonly NodeName[] {
    return this.#nodes.names;
  }

  nowUs(): number {
    return this.#driver.world.atUs;
  }

  sleep(ms: number): Work<void> {
    return told((done) => this.#driver.at(this.nowUs() + ms * 1000, () => done()));
  }

  statuses(): Work<readonly NodeStatus[]> {
    return now(() => this.#nodes.statuses());
  }

  serves(): Work<boolean> {
    return now(() => true); // This is never called, because simulated nodes report a status.
  }

  pause(node: NodeName, fault: number): Work<boolean> {
    return now(() => this.#nodes.pause(node, fault));
  }

  resume(node: NodeName, fault: number): Work<void> {
    return now(() => this.#nodes.resume(node, fault));
  }

  kill(node: NodeName): Work<boolean> {
    return now(() => this.#nodes.kill(node));
  }

  start(node: NodeName): Work<boolean> {
    return told((done) => this.#nodes.start(node, done));
  }
}

function linksOf(network: FaultyNetwork): Links {
  return {
    disturb: (fault) =>
      now(() => {
        const { kind, shape, links } = fault as Fault;
        if (!network.apply(fault as Fault) && links.length > 0)
          throw new Error(`The simulator does not support the fault "${kind}:${shape}"`);
      }),
    calm: (id) => now(() => ({ counters: network.undo(id) })),
    reset: (links) => now(() => network.disconnect(links)),
  };
}

/** An active clock or disk fault. */
interface On {
  readonly id: number;
  readonly effect: ProgramEffect;
  readonly nodes: readonly NodeName[];
  /** Measures its effect since it was injected. */
  readonly measure: () => Counters;
}

class SimulatedPrograms implements Programs {
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;
  readonly #on = new Map<number, On>();

  constructor(driver: Driver<FaultyNetwork>, nodes: SimulatedNodes) {
    this.#driver = driver;
    this.#nodes = nodes;
  }

  disturb(fault: Struck, nodes: readonly NodeName[]): Work<Counters> {
    return now(() => this.#disturb(fault, nodes));
  }

  #disturb(fault: Struck, names: readonly NodeName[]): Counters {
    const { id, kind, shape, params } = fault as Fault;
    const effect = shapeOf({ kind, shape })?.inside?.(params);
    if (effect === undefined)
      throw new Error(`The simulator does not support the fault "${kind}:${shape}"`);
    const isClock = 'clock' in effect;
    const nodes = isClock ? names.filter((node) => this.#nodes.isUp(node)) : names;
    const measure = isClock ? this.#clocks(nodes, effect) : this.#disks(nodes);
    this.#on.set(id, { id, effect, nodes, measure });
    for (const node of nodes) this.#nodes.disturb(node, id, effect);
    return isClock ? measure() : {};
  }

  *mend(id: number, keeper: Keeper): Work<Counters> {
    const on = this.#on.get(id) as On;
    const { effect, nodes, measure } = on;
    this.#on.delete(id);
    let counters = measure();
    if ('disk' in effect && !Object.values(counters).some((count) => count > 0)) {
      yield* all(nodes.map((node) => told<void>((done) => this.#nodes.feel(node, done))));
      counters = measure();
    }
    for (const node of nodes) this.#nodes.mend(node, id, effect);
    if ('disk' in effect) yield* keeper.startAll(nodes.filter((node) => !this.#nodes.isUp(node)));
    return counters;
  }

  /** Returns a function that measures the largest change in any clock's error. */
  #clocks(nodes: readonly NodeName[], effect: ClockEffect): On['measure'] {
    if (effect.clock === 'skew')
      return () => (nodes.length === 0 ? {} : { wallMovedMs: Math.abs(effect.offsetMs) });
    const errorOf = (node: NodeName): number =>
      this.#driver.world.clockErrorUs(nodeId(node) as NodeId);
    const before = new Map(nodes.map((node) => [node, errorOf(node)]));
    let clockMovedUs = 0;
    return () => {
      const moved = nodes.map((node) => Math.abs(errorOf(node) - (before.get(node) as number)));
      clockMovedUs = Math.max(clockMovedUs, ...moved);
      return clockMovedUs > 0 ? { clockMovedUs } : {};
    };
  }

  #disks(nodes: readonly NodeName[]): On['measure'] {
    const before = new Map(nodes.map((node) => [node, { ...this.#nodes.diskCounters(node) }]));
    const counters: Record<string, number> = {};
    return () => {
      for (const node of nodes)
        for (const [name, count] of Object.entries(this.#nodes.diskCounters(node)))
          counters[name] = count - (before.get(node)?.[name] ?? 0);
      return counters;
    };
  }
}
