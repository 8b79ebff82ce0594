/** Plans handovers, and provides a map that needs an election after each. */
import type { NodeName } from '../../../base/operation.ts';
import type { Session } from '../../../cluster/system.ts';
import { type Fault, type FaultReport, numberFaults } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE, type Takeover, type Waits } from '../../../nemesis/timing.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import type { Plan } from '../../plan/plan.ts';
import { planOf } from '../fixtures/map-plan.case.ts';

export const NODES: readonly NodeName[] = ['n1', 'n2', 'n3'];
/** The time that a `MapSystem` takes to inject or heal a fault. */
export const INJECTION_NS = 1e6;
export const ELECTION_NS = 300e6;

/** No node serves during an election, and those that the latest partition cuts off do not serve at all. */
export class ElectingMap extends MapSystem {
  electionNs = ELECTION_NS;
  #partition: Fault | undefined;
  #electedNs = 0;

  constructor(seed = 1) {
    super({ seed, nodes: NODES.length });
  }

  override inject(fault: Fault, done: (report: FaultReport) => void): void {
    if (fault.kind === 'partition') {
      this.#partition = fault;
      this.#electedNs = this.nowNs() + this.electionNs;
    }
    super.inject(fault, done);
  }

  override undo(id: number, done: (report: FaultReport) => void): void {
    if (this.#partition?.id === id) this.#partition = undefined;
    super.undo(id, done);
  }

  override session(node: NodeName): Session {
    const session = super.session(node);
    const submit: Session['submit'] = (op, done) => {
      if (this.#serves(node)) session.submit(op, done);
      else this.at(this.nowNs() + 2e6, () => done({ type: 'fail', error: 'NOTSERVING' }));
    };
    return { ...session, submit };
  }

  #serves(node: NodeName): boolean {
    if (this.#partition === undefined) return true;
    return this.nowNs() >= this.#electedNs && !this.#partition.nodes.includes(node);
  }
}

export const SETTLED: Waits = [{ type: 'settled', timeoutNs: 30e9, fallbackNs: 600e6 }];

/** Returns a fault that accompanies the handover, and is otherwise like it. */
export function toCompanion(handover: Fault, changes: Partial<Fault>): Fault {
  return { ...handover, ...ON_SCHEDULE, due: { type: 'with', sequence: 1 }, ...changes };
}

/** Returns handovers that cut off each node in turn, the first one after 0.5 s. */
export function listHandovers(
  count: number,
  more: Partial<Takeover> = {},
  waits: Waits = [],
): Fault[] {
  return Array.from({ length: count }, (_, i) => ({
    id: 0,
    kind: 'partition',
    shape: 'majority',
    nodes: [NODES[i % NODES.length] as NodeName],
    links: [],
    params: {},
    atNs: 500e6 + i * 600e6,
    forNs: 3e9,
    due: { type: 'after', sequence: 1 },
    waits,
    part: { type: 'handover' },
    end: { type: 'takeover', updates: 1, awaitsRead: true, minNs: 0, holdNs: 600e6, ...more },
  }));
}

/** No key reaches its quota, so only a handover retires one. */
export function planWithHandovers(faults: readonly Fault[], keys = 1): Plan {
  const plan = planOf({ ops: 4000, faults: numberFaults(faults) });
  return {
    ...plan,
    workload: { ...plan.workload, keys, opsPerKey: 1e6 },
    clients: { count: 6 * NODES.length, timeoutMs: 1500, pacing: 'handovers' },
  };
}
