/** Holds back the faults that are due while the system is down, or while its failover is being tested. */
import { interruptsRecovery } from '../../../nemesis/fault.ts';
import type { ConditionContext } from './conditions/condition.ts';
import { isFailoverTest } from './fault-record.ts';
import { delayFault, type FaultState } from './fault-state.ts';

/** The system as its clients see it. */
export interface ServiceState {
  /** Returns whether it should be serving, and is not. */
  isDown(): boolean;
  /** Called repeatedly while faults are held back, because only a request can end that. */
  probe(): void;
}

const POLL_NS = 100e6;

export class FaultGate {
  readonly #run: ConditionContext;
  readonly #service: ServiceState | undefined;
  /** Arms the start condition of a fault again. */
  readonly #arm: (entry: FaultState, dueNs: number) => void;
  readonly #held = new Set<FaultState>();
  #lastTest: FaultState | undefined;
  #heldSinceNs: number | undefined;
  #isClosed = false;

  constructor(
    run: ConditionContext,
    service: ServiceState | undefined,
    arm: (entry: FaultState, dueNs: number) => void,
  ) {
    this.#run = run;
    this.#service = service;
    this.#arm = arm;
  }

  start(): void {
    this.#lastTest = this.#run.entries.findLast(isFailoverTest);
    if (this.#isTesting) this.#poll();
  }

  blocks(entry: FaultState): boolean {
    if (isFailoverTest(entry)) return false;
    if (this.#isTesting) return true;
    return !interruptsRecovery(entry.fault) && (this.#isClosed || this.#isDown);
  }

  /** Returns whether a fault may start now. Otherwise, it becomes due again later. */
  admits(entry: FaultState): boolean {
    const { atNs, due } = entry.fault;
    if (this.blocks(entry)) this.#hold(entry);
    else if (due.type === 'time' && this.#run.nowNs() < atNs) this.#arm(entry, atNs);
    else return true;
    return false;
  }

  get #isTesting(): boolean {
    return this.#lastTest !== undefined && this.#lastTest.state !== 'off';
  }

  get #isDown(): boolean {
    return this.#service?.isDown() === true;
  }

  #hold(entry: FaultState): void {
    this.#heldSinceNs ??= this.#run.nowNs();
    this.#held.add(entry);
    entry.held = true;
    this.#run.wait(entry, this.#isTesting ? undefined : 'recovery');
    if (!this.#isClosed) this.#poll();
  }

  #poll(): void {
    this.#isClosed = true;
    this.#run.at(this.#run.nowNs() + POLL_NS, () => {
      if (!this.#isTesting && !this.#isDown) return this.#release();
      this.#service?.probe();
      this.#poll();
    });
  }

  /** The faults with fixed times are all delayed alike, because they might otherwise overlap and destroy the data. */
  #release(): void {
    const nowNs = this.#run.nowNs();
    for (const entry of this.#run.entries)
      if (entry.state === 'planned' && entry.fault.due.type === 'time')
        entry.fault = delayFault(entry.fault, nowNs - (this.#heldSinceNs ?? nowNs));
    for (const entry of this.#held) {
      entry.waitsFor = undefined;
      const { atNs, due } = entry.fault;
      if (entry.state === 'planned') this.#arm(entry, due.type === 'time' ? atNs : nowNs);
    }
    this.#held.clear();
    this.#heldSinceNs = undefined;
    this.#isClosed = false;
  }
}
