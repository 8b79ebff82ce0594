/** Decides when each fault becomes due: at its planned time, or relative to the previous fault in its sequence. */
import type { HistoryEvent } from '../../../history/event.ts';
import { HANDOVER_SEQUENCE } from '../../../nemesis/fault.ts';
import {
  findRecoveryNs,
  findSequence,
  isCompanion,
  isHandover,
  isInEpisode,
} from '../../../nemesis/timing-access.ts';
import type { ConditionContext } from './conditions/condition.ts';
import type { FaultState } from './fault-state.ts';

/** A fault of a sequence, with the faults that accompany it if it is a handover or belongs to an episode. */
interface Turn {
  readonly entry: FaultState;
  readonly companions: FaultState[];
}

interface Sequence {
  readonly turns: Turn[];
  /** The turns before this index have started or expired. */
  next: number;
}

function encloses({ fault: outer }: FaultState, { fault: inner }: FaultState): boolean {
  const isDuring = inner.atNs > outer.atNs && inner.atNs < outer.atNs + outer.forNs;
  return outer.end.type === 'enclosed' && findSequence(inner) === findSequence(outer) && isDuring;
}

export class Sequences {
  readonly #run: ConditionContext;
  /** Arms the start condition of a fault. */
  readonly #arm: (entry: FaultState, dueNs: number) => void;
  readonly #sequences = new Map<number, Sequence>();
  /** The turn of each handover and of each companion. */
  readonly #turns = new Map<FaultState, Turn>();
  /** The first fault of each sequence of episodes until it is due, and the faults that must have been healed by then. */
  readonly #firstEpisodes: FaultState[] = [];
  readonly #beforeEpisodes: FaultState[] = [];
  /** The functions that resume the sequences which wait for a successful operation. */
  readonly #recovering = new Set<() => void>();

  constructor(run: ConditionContext, arm: (entry: FaultState, dueNs: number) => void) {
    this.#run = run;
    this.#arm = arm;
  }

  /** Appends a fault to its sequence, if it has one. */
  add(entry: FaultState): void {
    const sequence = findSequence(entry.fault);
    const accompanies = isCompanion(entry.fault);
    if (sequence === undefined) return;
    const { turns } = this.#sequences.getOrInsertComputed(sequence, () => ({ turns: [], next: 0 }));
    if (!accompanies) turns.push({ entry, companions: [] });
    const turn = turns.at(-1);
    if (sequence === HANDOVER_SEQUENCE) this.#beforeEpisodes.push(entry);
    if (turn === undefined || (!isHandover(turn.entry.fault) && !isInEpisode(turn.entry.fault)))
      return;
    if (accompanies) turn.companions.push(entry);
    this.#turns.set(entry, turn);
  }

  /** Schedules the faults that follow no other. */
  start(): void {
    const started = new Set<number>();
    for (const entry of this.#run.entries) {
      const sequence = findSequence(entry.fault);
      if (sequence !== undefined && started.has(sequence)) continue;
      if (sequence !== undefined) started.add(sequence);
      if (!isInEpisode(entry.fault) || this.#beforeEpisodes.length === 0)
        this.#arm(entry, entry.fault.atNs);
      else this.#firstEpisodes.push(entry);
    }
  }

  /** Starts the episodes if the handovers have ended, which they do at no planned time. */
  startEpisodesIfDue(): void {
    if (this.#firstEpisodes.length === 0) return;
    while (this.#beforeEpisodes.at(-1)?.state === 'off') this.#beforeEpisodes.pop();
    if (this.#beforeEpisodes.length > 0) return;
    for (const first of this.#firstEpisodes.splice(0)) {
      const { due } = first.fault;
      this.#armAfterRecovery(first, (due.type === 'after' && due.afterHandoversNs) || 0);
    }
  }

  observe({ type }: HistoryEvent): void {
    if (type === 'ok') for (const resume of this.#recovering) resume();
  }

  findNext({ fault }: FaultState): FaultState | undefined {
    const sequence =
      fault.due.type === 'time' ? undefined : this.#sequences.get(fault.due.sequence);
    if (sequence === undefined) return undefined;
    const { turns } = sequence;
    while ((turns[sequence.next]?.entry.state ?? 'planned') !== 'planned') sequence.next += 1;
    return turns[sequence.next]?.entry;
  }

  listCompanions(entry: FaultState): readonly FaultState[] {
    const turn = this.#turns.get(entry);
    return turn?.entry === entry ? turn.companions : [];
  }

  /** Returns the fault that this one accompanies, or else the fault itself. */
  findPrincipal(entry: FaultState): FaultState {
    return this.#turns.get(entry)?.entry ?? entry;
  }

  /** Schedules the companions of a handover that has just been injected. */
  scheduleCompanions(entry: FaultState): void {
    for (const companion of this.listCompanions(entry))
      this.#arm(companion, this.#run.nowNs() + companion.fault.atNs - entry.fault.atNs);
  }

  /** Schedules the next fault in the sequence of one that has just been injected, if it starts before that one is healed. */
  scheduleOverlap(entry: FaultState): void {
    const next = this.findNext(entry);
    if (next !== undefined && encloses(entry, next))
      return this.#armAfterRecovery(next, next.fault.atNs - entry.fault.atNs);
    if (next?.fault.due.type !== 'preempting') return;
    entry.continued = true;
    this.#arm(next, this.#run.nowNs() + next.fault.due.afterNs);
  }

  /** Schedules the next fault in the sequence of one that has just been healed. */
  scheduleNext(entry: FaultState): void {
    const isOver = entry.continued || isCompanion(entry.fault);
    const next = isOver ? undefined : this.findNext(entry);
    if (next === undefined) return;
    const isEnclosed = this.#run.listActive().some((other) => encloses(other, entry));
    // The fault that follows the enclosed ones waits for the end of the enclosing one.
    if (isEnclosed && !this.#run.listActive().some((other) => encloses(other, next))) return;
    const { atNs, forNs } = entry.fault;
    this.#armAfterRecovery(next, Math.max(0, next.fault.atNs - atNs - forNs));
  }

  #armAfterRecovery(next: FaultState, gapNs: number): void {
    const recoveryNs = findRecoveryNs(next.fault);
    const resume = (): void => {
      if (this.#recovering.delete(resume)) this.#arm(next, this.#run.nowNs() + gapNs);
    };
    this.#recovering.add(resume);
    if (recoveryNs === undefined) resume();
    else this.#run.at(this.#run.nowNs() + recoveryNs, resume);
  }
}
