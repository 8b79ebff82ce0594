/** Places faults at their disk steps, and inside their maintenance operations. */
import type { NodeName } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';
import { killsNodes } from '../../../nemesis/constraints.ts';
import { type Fault, type FaultReport, hasStepTriggers } from '../../../nemesis/fault.ts';
import type { StepCoverage } from '../../../nemesis/step-coverage.ts';
import type { FaultState } from './fault-state.ts';
import { repeatMaintenance } from './maintenance.ts';
import { StepTriggers } from './step-triggers.ts';

type MomentSystem = Pick<System, 'nodes' | 'disks' | 'maintain'>;

export class FaultMoments {
  /** It is absent unless a fault waits for a step, and the system has disks. */
  readonly steps: StepTriggers | undefined;
  readonly #system: MomentSystem;
  /** The faults whose trap was set before the previous fault restarted their node. */
  readonly #armed = new Set<FaultState>();

  constructor(system: MomentSystem, faults: readonly Fault[], earlier: StepCoverage | undefined) {
    this.#system = system;
    if (system.disks !== undefined && hasStepTriggers(faults))
      this.steps = new StepTriggers(system.disks, JSON.stringify(faults), earlier);
  }

  /** Repeats the fault's maintenance operation, if it has one, until `isOver` returns true. */
  async maintain(entry: FaultState, isOver: () => boolean): Promise<void> {
    const { maintain, nodes } = this.#system;
    const { maintenance: name } = entry.fault;
    if (name === undefined || maintain === undefined) return;
    const node = entry.nodes[0] ?? (nodes[entry.fault.id % nodes.length] as NodeName);
    entry.maintenance = { name, succeeded: 0 };
    const isInjected = (): boolean => entry.startNs !== undefined;
    await repeatMaintenance(entry.maintenance, () => maintain(node, name), isOver, isInjected);
  }

  /** Calls `begin` once the fault's node has stopped before a step. The node is released if the fault cannot start then. */
  async awaitStep(
    entry: FaultState,
    { isOver, isPostponed }: Record<'isOver' | 'isPostponed', () => boolean>,
    begin: () => void,
  ): Promise<void> {
    const { steps } = this;
    const { atStep, whileLagging, waitNs } = entry.fault;
    const [node] = entry.nodes;
    if (steps === undefined || node === undefined || atStep === undefined) return begin();
    if (!this.#armed.has(entry)) {
      if (whileLagging) return begin();
      await steps.awaitRecoveries();
      await this.maintain(entry, isOver);
      await steps.disarm(node);
      await steps.arm(node, atStep);
    }
    const step = await steps.awaitStep(node, waitNs);
    if (isOver() || isPostponed()) void steps.disarm(node);
    else entry.step = step;
    if (!isOver()) begin();
  }

  /** Injects a fault, and removes the traps on its nodes. `next` is the fault that follows it in its sequence. */
  inject(
    entry: FaultState,
    next: FaultState | undefined,
    inject: System['inject'],
    done: (report: FaultReport) => void,
  ): void {
    const { fault, nodes, step } = entry;
    const { steps } = this;
    if (steps === undefined) return inject(fault, done);
    // A node that stops at a step of its recovery never responds.
    const restart = trapsRecovery(entry, next) && { awaitsRestart: false };
    inject({ ...fault, ...restart }, (report) => {
      const killed = killsNodes(fault) && report.error === undefined ? report.nodes : [];
      if (!killed.includes(nodes[0] as NodeName)) entry.step = undefined;
      const trapped = fault.atStep === undefined ? [] : nodes;
      const updates = [...new Set([...trapped, ...killed])].map((node, i) =>
        killed.includes(node)
          ? steps.onCrash(node, i === 0 ? step : undefined)
          : steps.disarm(node),
      );
      // The traps must be gone before the nodes restart.
      void Promise.all(updates).then(() => done(report));
    });
  }

  /** Calls `heal`, after setting the trap of the next fault if that waits for a step of the recovery. */
  beforeHealing(entry: FaultState, next: FaultState | undefined, heal: () => void): void {
    if (this.steps === undefined || !next?.fault.atStep || !trapsRecovery(entry, next))
      return heal();
    this.#armed.add(next);
    void this.steps.arm(next.nodes[0] as NodeName, next.fault.atStep).then(heal);
  }
}

function trapsRecovery({ fault, nodes }: FaultState, next: FaultState | undefined): boolean {
  const isSameNode = nodes.some((node) => node === next?.nodes[0]);
  return next?.fault.atStep?.inRecovery === true && isSameNode && killsNodes(fault);
}
