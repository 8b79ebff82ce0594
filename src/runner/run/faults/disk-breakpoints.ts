/** Waits for the disk operations that trigger faults, and counts all operations by the phase of their node. */
import type { NodeName } from '../../../base/operation.ts';
import { type Random, random } from '../../../base/random.ts';
import { sleep, waitUntil } from '../../../base/timers.ts';
import type { SystemDisks } from '../../../cluster/system.ts';
import type { DiskRequest, DiskResult } from '../../../nemesis/disk-requests.ts';
import type { DiskTrigger } from '../../../nemesis/disk-operations.ts';
import {
  addDiskCoverage,
  addDiskOperations,
  aimBreakpoint,
  MAX_BREAKPOINT_DELAY_MS,
  NO_DISK_COVERAGE,
  type DiskCoverage,
  type DiskPhase,
} from '../../../nemesis/disk-coverage.ts';

/** How long a fault waits for an operation of a running node. */
const OPERATION_TIMEOUT_MS = MAX_BREAKPOINT_DELAY_MS + 1000;
const RECOVERY_TIMEOUT_MS = 30_000;
/** A node serves before it has caught up and its clients have ended their backoff, so its recovery lasts this much longer. */
const CATCH_UP_MS = 800;
const POLL_INTERVAL_MS = 100;

/** A period in which a node's operations belong to one phase. */
interface Period {
  readonly phase: DiskPhase;
  /** Resolves when a recovery has ended. */
  ended?: Promise<void>;
  operations?: readonly string[];
}

export class DiskBreakpoints {
  /** The operations of this run. */
  coverage = NO_DISK_COVERAGE;
  readonly #disks: SystemDisks;
  readonly #earlier: DiskCoverage | undefined;
  readonly #random: Random;
  readonly #periods = new Map<NodeName, Period>();
  /** The operations that every complete recovery has had. Those of a state transfer are not among them. */
  #usual: readonly string[] | undefined;

  /** `earlier` has the operations of other runs of the same system, so that this one can try others first. */
  constructor(disks: SystemDisks, seed: string, earlier: DiskCoverage | undefined) {
    this.#disks = disks;
    this.#random = random(seed);
    this.#earlier = earlier;
  }

  /** Starts counting the operations of these nodes. */
  start(nodes: readonly NodeName[]): void {
    for (const node of new Set(nodes)) {
      this.#periods.set(node, { phase: 'running' });
      void this.#request(node, { op: 'breakpoint' });
    }
  }

  /** Sets a breakpoint. For an operation of a recovery, this must precede the restart. */
  async arm(node: NodeName, trigger: DiskTrigger): Promise<void> {
    const period = this.#periods.get(node);
    if (period === undefined) return;
    const known = addDiskCoverage(this.#earlier, this.coverage);
    const breakpoint =
      trigger.skips === undefined
        ? aimBreakpoint(trigger, known, period.phase, this.#random)
        : { ...trigger, usual: this.#usual ?? [] };
    await this.#collect(node, { op: 'breakpoint', breakpoint });
  }

  /** Resolves when no node is recovering, so that the next crash leaves a quorum. */
  async awaitRecoveries(): Promise<void> {
    for (const { ended } of this.#periods.values()) await ended;
  }

  /** Resolves with the operation before which the node has stopped, or with undefined if it took no such operation in this phase. */
  async awaitOperation(node: NodeName, waitNs = 0): Promise<string | undefined> {
    const period = this.#periods.get(node);
    const usualMs = period?.phase === 'recovery' ? RECOVERY_TIMEOUT_MS : OPERATION_TIMEOUT_MS;
    const timeoutMs = Math.max(usualMs, Math.round(waitNs / 1e6));
    const { detail } = await this.#request(node, { op: 'await-breakpoint', timeoutMs });
    if (period === undefined || this.#periods.get(node) !== period) return undefined;
    // A new period keeps the end of the recovery from removing the breakpoint before the node is killed.
    this.#periods.set(node, { phase: period.phase });
    return detail;
  }

  /** Removes the node's breakpoint, and counts its operations so far. */
  disarm(node: NodeName): Promise<void> {
    return this.#collect(node, { op: 'breakpoint' });
  }

  /** Records that a fault has killed the node, possibly before an operation. */
  async onCrash(node: NodeName, operation: string | undefined): Promise<void> {
    const period = this.#periods.get(node);
    if (period === undefined) return;
    if (operation !== undefined)
      this.coverage = addDiskOperations(this.coverage, period.phase, {
        [operation]: { crashed: 1 },
      });
    const collecting = this.#collect(node, { op: 'breakpoint', wasKilled: true });
    this.#periods.set(node, { phase: 'recovery' });
    await collecting;
  }

  onRestart(node: NodeName): void {
    const period = this.#periods.get(node);
    if (period?.phase === 'recovery') period.ended ??= this.#followRecovery(node, period);
  }

  /** Removes all breakpoints, and counts the remaining operations. */
  stop(): void {
    for (const node of this.#periods.keys()) void this.disarm(node);
    this.#periods.clear();
  }

  async #followRecovery(node: NodeName, period: Period): Promise<void> {
    const isCancelled = (): boolean => this.#periods.get(node) !== period;
    const serves = (): Promise<boolean> => this.#disks.serves(node).catch(() => false);
    await waitUntil(serves, {
      intervalMs: POLL_INTERVAL_MS,
      timeoutMs: RECOVERY_TIMEOUT_MS,
      isCancelled,
    });
    if (!isCancelled()) await sleep(CATCH_UP_MS);
    if (isCancelled()) return;
    void this.disarm(node).then(() => {
      const { operations = [] } = period;
      this.#usual =
        this.#usual?.filter((operation) => operations.includes(operation)) ?? operations;
    });
    this.#periods.set(node, { phase: 'running' });
  }

  async #collect(node: NodeName, request: DiskRequest): Promise<void> {
    const period = this.#periods.get(node);
    if (period === undefined) return;
    const { counters } = await this.#request(node, request);
    period.operations = Object.keys(counters);
    const counts = Object.entries(counters).map(([operation, seen]) => [operation, { seen }]);
    this.coverage = addDiskOperations(this.coverage, period.phase, Object.fromEntries(counts));
  }

  /** A request fails only if the disk is lost, which ends the run, or has no breakpoints, which makes the verdict unknown. */
  #request(node: NodeName, request: DiskRequest): Promise<DiskResult> {
    return this.#disks.request(node, request).catch(() => ({ counters: {} }));
  }
}
