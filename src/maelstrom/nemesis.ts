/** Injects the planned partitions, kills and pauses, and heals them all at the end. */
import { setLongTimeout } from '../base/timers.ts';
import type { Random } from '../base/random.ts';
import type { TestEvent } from './history.ts';
import type { Network } from './network/network.ts';
import { type Partition, randomPartitions, randomFaultPeriods } from './network/partitions.ts';
import type { Nodes } from './nodes/nodes.ts';
import type { NemesisKind, TestOptions } from './test-options.ts';

/** A fault that lasts from `at` to `until`, in ms since the first request. */
export type PlannedFault =
  | ({ readonly fault: 'partition' } & Partition)
  | {
      readonly fault: 'kill' | 'pause';
      readonly at: number;
      readonly until: number;
      readonly nodes: readonly string[];
    };

export function planFaults(
  random: Random,
  { nemesis, nodes, nemesisIntervalS: intervalS, timeLimitS: limitS }: TestOptions,
): PlannedFault[] {
  const timing = { intervalS, limitS };
  const draw = (kind: NemesisKind): PlannedFault[] => {
    const kindRandom = random.split(kind);
    if (kind === 'partition')
      return randomPartitions(kindRandom, nodes, timing).map((cut) => ({ fault: kind, ...cut }));
    return randomFaultPeriods(kindRandom, timing).map((times) => {
      const count = kindRandom.pick([1, Math.ceil((nodes.length - 1) / 2), nodes.length]);
      return {
        fault: kind,
        ...times,
        nodes: kindRandom.shuffle(nodes).slice(0, Math.max(1, count)),
      };
    });
  };
  return nemesis.flatMap(draw).sort((a, b) => a.at - b.at);
}

export interface NemesisOptions {
  readonly network: Network;
  readonly nodes: Nodes;
  readonly record: (event: Omit<TestEvent, 'index' | 'time'>) => void;
}

export class Nemesis {
  readonly #options: NemesisOptions;
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #active = new Set<PlannedFault>();
  /** Kills and restarts are chained onto this promise, so that they run one at a time. */
  #queue: Promise<void> = Promise.resolve();

  constructor(options: NemesisOptions) {
    this.#options = options;
  }

  begin(plan: readonly PlannedFault[]): void {
    for (const fault of plan) {
      this.#timers.push(setLongTimeout(() => this.#start(fault), fault.at));
      this.#timers.push(setLongTimeout(() => this.#end(fault), fault.until));
    }
  }

  /** Cancels the pending faults and heals the active ones. */
  async finish(): Promise<void> {
    for (const timer of this.#timers) clearTimeout(timer);
    for (const fault of this.#active) this.#end(fault);
    await this.#queue;
  }

  #start(fault: PlannedFault): void {
    this.#active.add(fault);
    const { network, nodes } = this.#options;
    if (fault.fault === 'partition') {
      this.#record('start-partition', fault.kind);
      network.cut(fault.links);
      this.#record('start-partition', { isolated: fault.links });
      return;
    }
    this.#record(fault.fault, fault.nodes);
    if (fault.fault === 'pause') nodes.pause(fault.nodes);
    else this.#enqueue(() => nodes.kill(fault.nodes));
  }

  #end(fault: PlannedFault): void {
    if (!this.#active.delete(fault)) return;
    const { network, nodes } = this.#options;
    if (fault.fault === 'partition') {
      network.heal();
      this.#record('stop-partition', 'network-healed');
    } else if (fault.fault === 'pause') {
      nodes.resume(fault.nodes);
      this.#record('resume', fault.nodes);
    } else {
      this.#enqueue(() => nodes.start(fault.nodes));
      this.#record('start', fault.nodes);
    }
  }

  #enqueue(next: () => Promise<void>): void {
    this.#queue = this.#queue.then(next);
    // `finish` rethrows a failed kill or restart later. Until then, the empty handler prevents an unhandled rejection.
    this.#queue.catch(() => {});
  }

  #record(f: string, value: unknown): void {
    this.#options.record({ process: 'nemesis', type: 'info', f, value });
  }
}
