/** Places faults at their disk operations, and inside their maintenance operations. */
import type { NodeName } from '../../../base/operation.ts';
import type { System } from '../../../cluster/system.ts';
import { killsNodes } from '../../../nemesis/constraints.ts';
import {
  type Fault,
  type FaultReport,
  hasDiskTriggers,
  withHealing,
} from '../../../nemesis/fault.ts';
import type { DiskOperationWait } from '../../../nemesis/timing.ts';
import { findActivity, findWait } from '../../../nemesis/timing-access.ts';
import type { DiskTrigger } from '../../../nemesis/disk-operations.ts';
import type { DiskCoverage } from '../../../nemesis/disk-coverage.ts';
import type { FaultState } from './fault-state.ts';
import { repeatMaintenance } from './maintenance.ts';
import { DiskBreakpoints } from './disk-breakpoints.ts';

type MomentSystem = Pick<System, 'nodes' | 'disks' | 'maintain'>;

export class FaultMoments {
  /** It is absent unless a fault waits for a disk operation, and the system has disks. */
  readonly breakpoints: DiskBreakpoints | undefined;
  readonly #system: MomentSystem;
  /** The faults whose breakpoint was set before the previous fault restarted their node. */
  readonly #armed = new Set<FaultState>();

  constructor(system: MomentSystem, faults: readonly Fault[], earlier: DiskCoverage | undefined) {
    this.#system = system;
    if (system.disks !== undefined && hasDiskTriggers(faults))
      this.breakpoints = new DiskBreakpoints(system.disks, JSON.stringify(faults), earlier);
  }

  /** Repeats the fault's maintenance operation, if it has one, until `isOver` returns true. */
  async maintain(entry: FaultState, isOver: () => boolean): Promise<void> {
    const { maintain, nodes } = this.#system;
    const name = findActivity(entry.fault, 'maintenance')?.name;
    if (name === undefined || maintain === undefined) return;
    const node = entry.nodes[0] ?? (nodes[entry.fault.id % nodes.length] as NodeName);
    entry.maintenance = { name, succeeded: 0 };
    const isInjected = (): boolean => entry.startNs !== undefined;
    await repeatMaintenance(entry.maintenance, () => maintain(node, name), isOver, isInjected);
  }

  /** Calls `begin` once the fault's node has stopped before a disk operation. The node is released if the fault cannot start then. */
  async awaitDiskOperation(
    { at, timeoutNs, orSkip }: DiskOperationWait,
    entry: FaultState,
    { isOver, isPostponed }: Record<'isOver' | 'isPostponed', () => boolean>,
    begin: () => void,
  ): Promise<void> {
    const { breakpoints } = this;
    const [node] = entry.nodes;
    if (breakpoints === undefined || node === undefined) return begin();
    if (this.#armed.has(entry)) void this.maintain(entry, isOver);
    else {
      if (orSkip) return begin();
      await breakpoints.awaitRecoveries();
      await this.maintain(entry, isOver);
      await breakpoints.disarm(node);
      await breakpoints.arm(node, at);
    }
    const step = await breakpoints.awaitOperation(node, timeoutNs);
    if (isOver() || isPostponed()) void breakpoints.disarm(node);
    else entry.step = step;
    if (!isOver()) begin();
  }

  /** Injects a fault, and removes the breakpoints on its nodes. `next` is the fault that follows it in its sequence. */
  inject(
    entry: FaultState,
    next: FaultState | undefined,
    inject: System['inject'],
    done: (report: FaultReport) => void,
  ): void {
    const { fault, nodes, step } = entry;
    const { breakpoints } = this;
    if (breakpoints === undefined) return inject(fault, done);
    // A node that stops at a disk operation of its recovery never responds.
    const hasBreakpoint = findRecoveryBreakpoint(entry, next) !== undefined;
    inject(hasBreakpoint ? withHealing(fault, { awaitsRestart: false }) : fault, (report) => {
      const killed = killsNodes(fault) && report.error === undefined ? report.nodes : [];
      if (!killed.includes(nodes[0] as NodeName)) entry.step = undefined;
      const trapped = findWait(fault, 'disk-operation') ? nodes : [];
      const updates = [...new Set([...trapped, ...killed])].map((node, i) =>
        killed.includes(node)
          ? breakpoints.onCrash(node, i === 0 ? step : undefined)
          : breakpoints.disarm(node),
      );
      // The breakpoints must be gone before the nodes restart.
      void Promise.all(updates).then(() => done(report));
    });
  }

  /** Calls `heal`, after setting the breakpoint of the next fault if that waits for a disk operation of the recovery. */
  beforeHealing(entry: FaultState, next: FaultState | undefined, heal: () => void): void {
    const breakpoint = findRecoveryBreakpoint(entry, next);
    if (this.breakpoints === undefined || next === undefined || breakpoint === undefined)
      return heal();
    this.#armed.add(next);
    void this.breakpoints.arm(next.nodes[0] as NodeName, breakpoint).then(heal);
  }
}

/** Returns the disk operation at which the next fault interrupts the recovery from this one, if it does. */
function findRecoveryBreakpoint(
  { fault, nodes }: FaultState,
  next: FaultState | undefined,
): DiskTrigger | undefined {
  const at = next && findWait(next.fault, 'disk-operation')?.at;
  const isSameNode = nodes.some((node) => node === next?.nodes[0]);
  return at?.inRecovery && isSameNode && killsNodes(fault) ? at : undefined;
}
