/** Lists the scenarios of a test, and derives the schedules of each from the steps of its undisturbed call. It is pure. */
import { getOrCreate } from '../../../base/get-or-create.ts';
import type { Json } from '../../../base/operation.ts';
import type {
  Coverage,
  PlannedCall,
  Scenario,
  Schedule,
  ScheduleKind,
} from '../../../checkers/steps/step-events.ts';
import type { Reach } from '../step-obligations.ts';

/** A step that a call took in both of two undisturbed runs. */
export interface LearnedStep {
  readonly point: string;
  readonly from: string;
  readonly to: string;
  readonly isDurable: boolean;
  /** Whether only its reply showed whose it is, as when a worker polls for a job. */
  readonly isPolled: boolean;
  /** Whether it gets no reply. */
  readonly isOneWay?: boolean;
  /** The point by which traps know it, if it is durable. */
  readonly commit?: string | undefined;
}

/** Returns whether the user allows a kind of schedule for a step. */
export type Permission = (kind: ScheduleKind, step: Pick<LearnedStep, 'from' | 'to'>) => boolean;

/** The scenarios that differ only in their second call, and so share the steps of their first. */
export type ScenarioGroup = Omit<Scenario, 'second'> & {
  readonly secondCalls: readonly PlannedCall[];
};

/** The number of inputs that are drawn for each action with an `inputs` function. */
const DRAWS = 6;

/** The simplest scenarios come first. Half of the calls that race with their own action get the same input. */
export function listScenarioGroups(
  actions: readonly string[],
  drawInput: (action: string) => Json,
): ScenarioGroup[] {
  const draw = (action: string): PlannedCall => ({ action, input: drawInput(action) });
  const groups = [undefined, ...actions].flatMap((earlier) =>
    Array.from({ length: DRAWS }, (_, turn) =>
      actions.map((action): ScenarioGroup => {
        const before = earlier === undefined ? [] : [draw(earlier)];
        const first = draw(action);
        const others = actions.filter((other) => other !== action).map(draw);
        return { before, first, secondCalls: [turn % 2 === 0 ? first : draw(action), ...others] };
      }),
    ).flat(),
  );
  return [...new Map(groups.map((group) => [JSON.stringify(group), group])).values()];
}

export class Catalog {
  readonly #allows: Permission;
  readonly #queues = new Map<ScheduleKind, Schedule[]>();
  readonly #counts = new Map<ScheduleKind, { total: number; covered: number }>();
  /** The faults and steps that have been scheduled, each after a given sequence of writes. */
  readonly #scheduled = new Set<string>();
  /** The step that each schedule disturbs. */
  readonly #steps = new Map<Schedule, LearnedStep>();
  readonly #covered = new Set<Schedule>();
  /** Each has the point of the write that it precedes. */
  readonly #crashesBetweenWrites = new Map<Schedule, string>();
  readonly #retried = new Set<Schedule>();

  constructor(allows: Permission) {
    this.#allows = allows;
  }

  get counts(): Coverage['schedules'] {
    return Object.fromEntries(this.#counts);
  }

  get reach(): Omit<Reach, 'unlearnedActions'> {
    const listEnds = (schedules: Iterable<Schedule>): string[] => {
      const steps = [...schedules].flatMap((schedule) => this.#steps.get(schedule) ?? []);
      return [...new Set(steps.flatMap(({ from, to }) => [from, to]))];
    };
    return {
      seen: listEnds(this.#steps.keys()),
      disturbed: listEnds(this.#covered),
      missedCrashes: [...this.#crashesBetweenWrites].flatMap(([schedule, point]) =>
        this.#covered.has(schedule) ? [] : point,
      ),
    };
  }

  /** The number of crashes between two writes that have yet to be tried. */
  get queuedCrashes(): number {
    return (
      this.#queues.get('kill')?.filter((each) => this.#crashesBetweenWrites.has(each)).length ?? 0
    );
  }

  /** The kinds that have schedules left. */
  get kinds(): ScheduleKind[] {
    return [...this.#queues].flatMap(([kind, queue]) => (queue.length > 0 ? kind : []));
  }

  add({ before, first, secondCalls }: ScenarioGroup, steps: readonly LearnedStep[]): void {
    const add = (
      kind: ScheduleKind,
      step: LearnedStep,
      side: Schedule['side'],
      second = first,
    ): void => {
      if (!this.#allows(kind, step) || (side === 'reply' && step.isOneWay === true)) return;
      const point = side === 'idle' ? step.to : step.point;
      // A race depends on the inputs, but a fault is repeated for another input only if that leads to other writes.
      const name = JSON.stringify([
        kind,
        side,
        point,
        first.action,
        second.action,
        side !== 'idle' && path,
      ]);
      if (kind !== 'race' && this.#scheduled.has(name)) return;
      this.#scheduled.add(name);
      const schedule = { kind, before, first, second, point, side };
      this.#steps.set(schedule, step);
      if (kind === 'kill' && side === earliest(step) && writes.indexOf(step) > 0)
        this.#crashesBetweenWrites.set(schedule, step.commit ?? point);
      getOrCreate(this.#queues, kind, () => []).push(schedule);
      getOrCreate(this.#counts, kind, () => ({ total: 0, covered: 0 })).total += 1;
    };
    const writes = steps.filter(({ isDurable }) => isDurable);
    const path = writes.map(({ point }) => point);
    const earliest = ({ isPolled }: LearnedStep): Schedule['side'] =>
      isPolled ? 'reply' : 'request';
    // A call may read a hundred times. Holding it at a write lets all of its earlier reads become stale at once.
    const writesFirst = new Set([...writes, ...steps]);
    for (const second of secondCalls)
      for (const step of writesFirst) add('race', step, earliest(step), second);
    const later = writes.slice(1);
    for (const step of later) add('kill', step, earliest(step));
    for (const step of writes)
      if (step === writes.findLast(({ from }) => from === step.from)) add('kill', step, 'reply');
    for (const step of writes) add('reset', step, 'reply');
    for (const step of later) if (!step.isPolled) add('reset', step, 'request');
    for (const step of steps) add('reset', step, 'idle');
    for (const second of secondCalls)
      for (const step of later) add('stall', step, earliest(step), second);
  }

  addCovered({ kind }: Schedule): void {
    this.#counts.set(kind, { total: 1, covered: 1 });
  }

  /** The crashes between two writes come before the other kills. */
  take(kind: ScheduleKind): Schedule | undefined {
    const queue = this.#queues.get(kind) ?? [];
    const crash = queue.findIndex((each) => this.#crashesBetweenWrites.has(each));
    return queue.splice(Math.max(0, crash), 1)[0];
  }

  /** A schedule that was not covered gets one more attempt, after all others of its kind. */
  conclude(schedule: Schedule, isCovered: boolean): void {
    const counts = this.#counts.get(schedule.kind);
    if (isCovered && counts !== undefined) counts.covered += 1;
    if (isCovered) this.#covered.add(schedule);
    if (isCovered || this.#retried.has(schedule)) return;
    this.#retried.add(schedule);
    this.#queues.get(schedule.kind)?.push(schedule);
  }
}
