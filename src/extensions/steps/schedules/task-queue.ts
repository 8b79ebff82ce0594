/** Orders the schedules that are left, and keeps track of what the others have covered. It is pure. */
import {
  getSubject,
  nameSubject,
  NO_POINT,
  type Subject,
} from '../../../checkers/serial/serial-events.ts';
import type { Coverage, ScheduleKind } from '../../../checkers/steps/step-events.ts';
import type { Reach } from '../step-obligations.ts';
import type { Task } from './catalog.ts';
import type { Performed } from './performed.ts';

type Result = Pick<Performed, 'isQueued'>;

interface Entry {
  readonly task: Task;
  /** Whether it is the first of its kind for its pair or its action. */
  readonly isFirst: boolean;
  /** Whether it is the first of its kind for any of its actions, which only some of the first races are. */
  readonly addsAction: boolean;
  tries: number;
  isCovered: boolean;
}

/** A schedule that was not covered gets one more attempt, after the others. */
const MAX_TRIES = 2;

export class TaskQueue {
  readonly #entries = new Map<string, Entry>();
  readonly #subjects = new Set<string>();
  readonly #coveredEarly = new Map<string, Result>();
  /** The names of the optional races that have to replace one whose second call was queued. */
  readonly #substitutes = new Set<string | undefined>();

  get progress(): { readonly done: number; readonly total: number } {
    const counted = this.#listCounted();
    return { done: counted.filter((each) => !isLeft(each)).length, total: counted.length };
  }

  /** The number of optional schedules that have not been tried. */
  get optional(): number {
    return this.#entries.size - this.#listCounted().length;
  }

  /** The subject of each essential schedule that has not been covered. */
  get omitted(): Subject[] {
    return [...this.#entries.values()]
      .filter(({ task, isCovered }) => !isCovered && this.#isEssential(task))
      .map(({ task }) => getSubject(task.schedule));
  }

  get counts(): Coverage['schedules'] {
    const held = this.#listCounted().filter(({ task }) => task.schedule.point !== NO_POINT);
    const counts = Array.from(
      Map.groupBy(held, ({ task }) => task.schedule.kind),
      ([kind, own]) => [
        kind,
        { total: own.length, covered: own.filter(({ isCovered }) => isCovered).length },
      ],
    );
    return Object.fromEntries(counts);
  }

  get dependencies(): string[] {
    return [...new Set([...this.#entries.values()].flatMap(({ task }) => task.route?.to ?? []))];
  }

  get reach(): Omit<Reach, 'unlearnedActions'> {
    const all = [...this.#entries.values()];
    const listEnds = (entries: readonly Entry[]): string[] => [
      ...new Set(entries.flatMap(({ task: { route } }) => (route ? [route.from, route.to] : []))),
    ];
    return {
      seen: listEnds(all),
      disturbed: listEnds(all.filter(({ isCovered }) => isCovered)),
      missedCrashes: all.flatMap(({ task, isCovered }) => (isCovered ? [] : (task.crash ?? []))),
    };
  }

  /** Of several tasks with one name, only the first is kept. */
  add(task: Task): void {
    if (this.#entries.has(task.name)) return;
    const { kind, first } = task.schedule;
    const subject = kind === 'race' ? getSubject(task.schedule) : [first.action];
    const isNew = (name: string): boolean => this.#subjects.size < this.#subjects.add(name).size;
    const isFirst = isNew(`${kind} ${nameSubject(subject)}`);
    const addsAction = subject.filter((action) => isNew(`${kind} of ${action}`)).length > 0;
    this.#entries.set(task.name, { task, isFirst, addsAction, tries: 0, isCovered: false });
    const early = this.#coveredEarly.get(nameEarly(task));
    if (early !== undefined) this.conclude(task, early);
  }

  /** Takes a schedule that has run before the tasks were listed. It counts only if it turns out to be one of them. */
  coverEarly(task: Task, result: Result): void {
    this.#coveredEarly.set(nameEarly(task), result);
  }

  /** Returns the next task of a kind, which is marked as optional only if it may be left out for lack of time. */
  peek(kind: ScheduleKind): Task | undefined {
    const [next] = this.#listLeft(kind).toSorted((a, b) => this.#rank(a) - this.#rank(b));
    return (
      next && { ...next.task, isOptional: !this.#leads(next) && !this.#isEssential(next.task) }
    );
  }

  hasFirst(kind: ScheduleKind): boolean {
    return this.#listLeft(kind).some((entry) => this.#leads(entry));
  }

  /** `result` is undefined if the schedule was not covered. */
  conclude({ name, substitute }: Task, result: Result | undefined): void {
    const entry = this.#entries.get(name) as Entry;
    entry.tries += 1;
    entry.isCovered = result !== undefined;
    if (result?.isQueued === true) this.#substitutes.add(substitute);
  }

  #isEssential({ name, isOptional }: Task): boolean {
    return isOptional !== true || this.#substitutes.has(name);
  }

  #leads({ task, isFirst, tries }: Entry): boolean {
    return tries === 0 && (isFirst || this.#substitutes.has(task.name));
  }

  #rank(entry: Entry): number {
    if (this.#leads(entry)) return entry.addsAction ? -2 : -1;
    const { task, tries } = entry;
    if (this.#isEssential(task)) return tries;
    return (task.isMinor === true ? 2 : 1) * MAX_TRIES + tries;
  }

  #listLeft(kind: ScheduleKind): Entry[] {
    return [...this.#entries.values()].filter(
      (entry) => entry.task.schedule.kind === kind && isLeft(entry),
    );
  }

  #listCounted(): Entry[] {
    return [...this.#entries.values()].filter(
      ({ task, isFirst, tries }) => isFirst || tries > 0 || this.#isEssential(task),
    );
  }
}

function isLeft({ tries, isCovered }: Entry): boolean {
  return !isCovered && tries < MAX_TRIES;
}

/** The point of a commit may be that of another transaction in the footprint of the preflight. */
function nameEarly({ name, statement }: Task): string {
  return `${name} ${statement}`;
}
