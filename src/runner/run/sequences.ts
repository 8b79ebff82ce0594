/** Decides when each fault becomes due: at its planned time, or relative to the previous fault in its sequence. */
import type { HistoryEvent } from '../../history/event.ts';
import type { ConditionContext } from './conditions/condition.ts';
import type { FaultState } from './fault-state.ts';

export class Sequences {
  readonly #run: ConditionContext;
  /** Arms the start condition of a fault. */
  readonly #arm: (entry: FaultState, dueNs: number) => void;
  /** The functions that resume the sequences which wait for a successful operation. */
  readonly #recovering = new Set<() => void>();

  constructor(run: ConditionContext, arm: (entry: FaultState, dueNs: number) => void) {
    this.#run = run;
    this.#arm = arm;
  }

  /** Schedules the faults that follow no other. */
  start(): void {
    const started = new Set<number>();
    for (const entry of this.#run.entries) {
      const { atNs, sequence } = entry.fault;
      if (sequence !== undefined && started.has(sequence)) continue;
      if (sequence !== undefined) started.add(sequence);
      this.#arm(entry, atNs);
    }
  }

  observe({ type }: HistoryEvent): void {
    if (type === 'ok') for (const resume of this.#recovering) resume();
  }

  findNext({ fault: { sequence } }: FaultState): FaultState | undefined {
    if (sequence === undefined) return undefined;
    return this.#run.entries.find(
      ({ fault, state }) =>
        fault.sequence === sequence && state === 'planned' && !fault.accompanies,
    );
  }

  listCompanions(entry: FaultState): FaultState[] {
    if (entry.fault.handover === undefined) return [];
    const { entries } = this.#run;
    const later = entries
      .slice(entries.indexOf(entry) + 1)
      .filter(({ fault }) => fault.sequence === entry.fault.sequence);
    const end = later.findIndex(({ fault }) => !fault.accompanies);
    return end < 0 ? later : later.slice(0, end);
  }

  /** Returns the handover that a fault accompanies, or else the fault itself. */
  findHandover(entry: FaultState): FaultState {
    const { entries } = this.#run;
    if (!entry.fault.accompanies) return entry;
    return (
      entries.slice(0, entries.indexOf(entry)).findLast(({ fault }) => fault.handover) ?? entry
    );
  }

  /** Schedules the companions of a handover that has just been injected. */
  scheduleCompanions(entry: FaultState): void {
    for (const companion of this.listCompanions(entry))
      this.#arm(companion, this.#run.nowNs() + companion.fault.atNs - entry.fault.atNs);
  }

  /** Schedules the next fault in the sequence of one that has just been injected, if it preempts that one. */
  schedulePreemption(entry: FaultState): void {
    const next = this.findNext(entry);
    if (next?.fault.preemptsAfterNs === undefined) return;
    entry.continued = true;
    this.#arm(next, this.#run.nowNs() + next.fault.preemptsAfterNs);
  }

  /** Schedules the next fault in the sequence of one that has just been healed. */
  scheduleNext(entry: FaultState): void {
    const isOver = entry.continued || entry.fault.accompanies;
    const next = isOver ? undefined : this.findNext(entry);
    if (next === undefined) return;
    const { atNs, forNs } = entry.fault;
    const { recoveryNs } = next.fault;
    const resume = (): void => {
      if (this.#recovering.delete(resume))
        this.#arm(next, this.#run.nowNs() + Math.max(0, next.fault.atNs - atNs - forNs));
    };
    this.#recovering.add(resume);
    if (recoveryNs === undefined) resume();
    else this.#run.at(this.#run.nowNs() + recoveryNs, resume);
  }
}
