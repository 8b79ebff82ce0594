/** Measures how far a run has come towards the coverage that ends its faults, and estimates the rest. */
import type { HistoryEvent } from '../../../history/event.ts';
import type { CoverageGoal, Fault } from '../../../nemesis/fault.ts';
import { findHandover, isHandover } from '../../../nemesis/timing-access.ts';
import type { Access } from '../../clients/updates.ts';
import type { FaultRecord } from './fault-record.ts';

export interface CoverageProgress {
  readonly leftNs: number;
  /** The estimated share of the faults that is over. It never falls below that of the last `advance`. */
  readonly share: number;
}

/** The planned duration of a handover counts like this many measured ones, so that the estimate does not jump. */
const PRIOR_WEIGHT = 6;

/** Returns those of the sequences whose last handover has never begun. */
export function listUntried(names: readonly string[], faults: readonly FaultRecord[]): string[] {
  const isTried = (name: string): boolean =>
    faults.some(
      ({ fault, startNs }) => findHandover(fault)?.completes === name && startNs !== undefined,
    );
  return [...new Set(names)].filter((name) => !isTried(name));
}

export class CoverageMeter {
  readonly #goal: CoverageGoal;
  readonly #nowNs: () => number;
  /** The planned start of the first handover. */
  readonly #fromNs: number;
  #hasBegun = false;
  #handovers = 0;
  #lastEndNs: number;
  #updates = 0;
  #invoked = 0;
  #share = 0;
  #measuredNs = 0;

  /** `nowNs` returns the time since the start of the schedule. */
  constructor(goal: CoverageGoal, faults: readonly Fault[], nowNs: () => number) {
    this.#goal = goal;
    this.#nowNs = nowNs;
    this.#fromNs = this.#lastEndNs = faults.find(isHandover)?.atNs ?? 0;
  }

  get isReached(): boolean {
    const { handovers, updates, minNs, ops = 0 } = this.#goal;
    // The faults do not wait for a load that is so slow that they would last more than twice as long.
    const awaitsOps = this.#invoked < ops && this.#invoked >= ops / 2;
    const hasLoad = this.#updates >= updates && !awaitsOps;
    return this.#handovers >= handovers && hasLoad && this.#nowNs() >= minNs;
  }

  onFaultStart(): void {
    this.#hasBegun = true;
  }

  onHandoverEnd(): void {
    this.#handovers += 1;
    this.#lastEndNs = this.#nowNs();
  }

  observe({ type }: HistoryEvent, access: Access): void {
    if (type === 'invoke') this.#invoked += 1;
    if (this.#hasBegun && type === 'ok' && access === 'update') this.#updates += 1;
  }

  /** Called when the faults have ended. */
  finish(): void {
    this.#share = 1;
  }

  /** This changes nothing, because a view calls it at times that differ between replays of a simulated run. */
  measure(): CoverageProgress {
    const nowNs = this.#nowNs();
    const leftNs = this.#share === 1 ? 0 : this.#estimateLeftNs(nowNs);
    const stepNs = nowNs - this.#measuredNs;
    const share = this.#share + (stepNs > 0 ? ((1 - this.#share) * stepNs) / (leftNs + stepNs) : 0);
    return { leftNs, share };
  }

  /** Measures the progress and keeps its share, so that later estimates spread only the rest. */
  advance(): CoverageProgress {
    const progress = this.measure();
    this.#share = progress.share;
    this.#measuredNs = this.#nowNs();
    return progress;
  }

  /** The operations do not count, because a load that is behind would then slow down instead of catching up. */
  #estimateLeftNs(nowNs: number): number {
    const { handovers, updates, minNs, handoverNs, limitNs } = this.#goal;
    const spentNs = this.#lastEndNs - this.#fromNs;
    const meanNs = (PRIOR_WEIGHT * handoverNs + spentNs) / (PRIOR_WEIGHT + this.#handovers);
    // The updates of the first handovers are too few to predict from, because most handovers end with their first.
    const isRateKnown = this.#handovers >= handovers / 2;
    const forUpdates = isRateKnown ? (this.#handovers * updates) / Math.max(1, this.#updates) : 0;
    const remaining = Math.max(1, Math.max(handovers, forUpdates) - this.#handovers);
    const currentNs = Math.min(nowNs - this.#lastEndNs, meanNs / 2);
    const leftNs = Math.max(remaining * meanNs - currentNs, minNs - nowNs);
    return Math.min(leftNs, Math.max(meanNs / 2, limitNs - nowNs));
  }
}
