/** Lists the scenarios of a test, and derives the schedules of each from the steps of its undisturbed call. It is pure. */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Json } from '../../base/operation.ts';
import type {
  Coverage,
  PlannedCall,
  Scenario,
  Schedule,
  ScheduleKind,
} from '../../checkers/steps/step-events.ts';
import type { Reach } from './step-obligations.ts';

/** A step that a call took in both of two undisturbed runs. */
export interface LearnedStep {
  readonly point: string;
  readonly from: string;
  readonly to: string;
  readonly isDurable: boolean;
  /** Whether only its reply showed whose it is, as when a worker polls for a job. */
  readonly isPolled: boolean;
}

/** Returns whether the user allows a kind of schedule for a step. */
export type Permission = (kind: ScheduleKind, step: Pick<LearnedStep, 'from' | 'to'>) => boolean;

/** The scenarios that differ only in their second call, and so share the steps of their first. */
export type Family = Omit<Scenario, 'second'> & { readonly seconds: readonly PlannedCall[] };

/** The number of inputs that are drawn for each action with an `inputs` function. */
const DRAWS = 6;

/** The simplest scenarios come first. Half of the calls that race with their own action get the same input. */
export function listFamilies(
  actions: readonly string[],
  drawInput: (action: string) => Json,
): Family[] {
  const draw = (action: string): PlannedCall => ({ action, input: drawInput(action) });
  const families = [undefined, ...actions].flatMap((earlier) =>
    Array.from({ length: DRAWS }, (_, turn) =>
      actions.map((action): Family => {
        const before = earlier === undefined ? [] : [draw(earlier)];
        const first = draw(action);
        const others = actions.filter((other) => other !== action).map(draw);
        return { before, first, seconds: [turn % 2 === 0 ? first : draw(action), ...others] };
      }),
    ).flat(),
  );
  return [...new Map(families.map((family) => [JSON.stringify(family), family])).values()];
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
  readonly #crashesBetweenWrites: Schedule[] = [];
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
      crashesLeft: this.#crashesBetweenWrites.filter((each) => !this.#covered.has(each)).length,
    };
  }

  /** The kinds that have schedules left. */
  get kinds(): ScheduleKind[] {
    return [...this.#queues].flatMap(([kind, queue]) => (queue.length > 0 ? kind : []));
  }

  add({ before, first, seconds }: Family, steps: readonly LearnedStep[]): void {
    const add = (
      kind: ScheduleKind,
      step: LearnedStep,
      side: Schedule['side'],
      second = first,
    ): void => {
      if (!this.#allows(kind, step)) return;
      const point = side === 'idle' ? step.to : step.point;
      // A race depends on the data, whereas a fault is tried once for each way in which an action writes.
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
        this.#crashesBetweenWrites.push(schedule);
      getOrCreate(this.#queues, kind, () => []).push(schedule);
      getOrCreate(this.#counts, kind, () => ({ total: 0, covered: 0 })).total += 1;
    };
    const writes = steps.filter(({ isDurable }) => isDurable);
    const path = writes.map(({ point }) => point);
    const earliest = ({ isPolled }: LearnedStep): Schedule['side'] =>
      isPolled ? 'reply' : 'request';
    // A call may take a hundred reads, and one that is held at a write has made the most decisions that can become stale.
    const writesFirst = new Set([...writes, ...steps]);
    for (const second of seconds)
      for (const step of writesFirst) add('race', step, earliest(step), second);
    const later = rankLaterWrites(writes);
    for (const step of later) add('kill', step, earliest(step));
    for (const step of writes)
      if (step === writes.findLast(({ from }) => from === step.from)) add('kill', step, 'reply');
    for (const step of writes) add('reset', step, 'reply');
    for (const step of [...later, ...steps]) if (!step.isPolled) add('reset', step, 'request');
    for (const step of steps) add('reset', step, 'idle');
    for (const second of seconds)
      for (const step of later) add('stall', step, earliest(step), second);
  }

  addCovered({ kind }: Schedule): void {
    this.#counts.set(kind, { total: 1, covered: 1 });
  }

  take(kind: ScheduleKind): Schedule | undefined {
    return this.#queues.get(kind)?.shift();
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

/** Returns the writes that follow another. No transaction can span two dependencies, so those boundaries come first, and
 * of equal ones the later, which leaves more unfinished work. */
function rankLaterWrites(writes: readonly LearnedStep[]): LearnedStep[] {
  const rank = (step: LearnedStep): number => {
    const previous = writes[writes.indexOf(step) - 1] as LearnedStep;
    return previous.from === step.from ? Number(previous.to === step.to) : 2;
  };
  return writes
    .slice(1)
    .toReversed()
    .toSorted((a, b) => rank(a) - rank(b));
}
