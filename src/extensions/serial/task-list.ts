/** Keeps track of the schedules that are left, and of what the others have covered. It is pure. */
import { isDeepStrictEqual } from 'node:util';
import { getSubject, type Subject } from '../../checkers/serial/serial-events.ts';
import type { Coverage, ScheduleKind } from '../../checkers/steps/step-events.ts';
import type { Reach } from '../steps/step-obligations.ts';
import type { Task } from './list-tasks.ts';

export class TaskList {
  readonly #all: Task[] = [];
  readonly #left = new Set<Task>();
  readonly #retried = new Set<Task>();
  readonly #covered = new Set<Task>();
  readonly #faults = new Set<string>();
  readonly #coveredEarly: Task[] = [];

  get progress(): { readonly done: number; readonly total: number } {
    return { done: this.#all.length - this.#left.size, total: this.#all.length };
  }

  get omitted(): Subject[] {
    return this.#all
      .filter((task) => !this.#covered.has(task))
      .map(({ schedule }) => getSubject(schedule));
  }

  get coverage(): Pick<Coverage, 'schedules' | 'dependencies' | 'gaps'> {
    const relayed = this.#all.filter(({ route }) => route !== undefined);
    const counts = Array.from(
      Map.groupBy(relayed, ({ schedule }) => schedule.kind),
      ([kind, tasks]) => [
        kind,
        { total: tasks.length, covered: tasks.filter((task) => this.#covered.has(task)).length },
      ],
    );
    const dependencies = [...new Set(relayed.flatMap(({ route }) => route?.to ?? []))];
    return { schedules: Object.fromEntries(counts), dependencies, gaps: [] };
  }

  /** The comparison itself reports the schedules and the actions that it has left out. */
  get reach(): Reach {
    const listEnds = (tasks: Iterable<Task>): string[] => [
      ...new Set([...tasks].flatMap(({ route }) => (route ? [route.from, route.to] : []))),
    ];
    return {
      seen: listEnds(this.#all),
      disturbed: listEnds(this.#covered),
      missedCrashes: [],
      unlearnedActions: [],
    };
  }

  /** A race depends on the data, whereas a fault is tried once for each step of an action. */
  add(task: Task): void {
    const { kind, first, point, side } = task.schedule;
    const name = JSON.stringify([kind, first.action, point, side]);
    if (kind !== 'race' && this.#faults.has(name)) return;
    this.#faults.add(name);
    this.#all.push(task);
    const isSame = ({ schedule, statement }: Task): boolean =>
      statement === task.statement && isDeepStrictEqual(schedule, task.schedule);
    if (this.#coveredEarly.some(isSame)) this.#covered.add(task);
    else this.#left.add(task);
  }

  /** Takes a schedule that has run before the tasks were listed. It counts only if it turns out to be one of them. */
  coverEarly(task: Task): void {
    this.#coveredEarly.push(task);
  }

  /** Returns the tasks that are left, in the order of the kinds. */
  list(...kinds: ScheduleKind[]): Task[] {
    return kinds.flatMap((kind) =>
      [...this.#left].filter(({ schedule }) => schedule.kind === kind),
    );
  }

  /** A schedule that was not covered gets one more attempt, after all others. */
  conclude(task: Task, isCovered: boolean): void {
    this.#left.delete(task);
    if (isCovered) this.#covered.add(task);
    if (isCovered || this.#retried.has(task)) return;
    this.#retried.add(task);
    this.#left.add(task);
  }
}
