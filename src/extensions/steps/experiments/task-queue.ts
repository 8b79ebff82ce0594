/** Orders the experiments that are left, and keeps track of what the others have covered. It is pure. */
import {
  getSubject,
  nameSubject,
  NO_POINT,
  type Subject,
} from '../../../checkers/serial/serial-events.ts';
import type { ExperimentCoverage, ExperimentKind } from '../../../checkers/steps/step-events.ts';
import type { Reach } from '../step-requirements.ts';
import type { Task } from './catalog.ts';
import type { Performed } from './performed.ts';

type Result = Pick<Performed, 'isQueued'>;

interface Entry {
  readonly task: Task;
  /** The names of its actions, and of its pair or its step. Each includes the kind of the experiment. */
  readonly actions: readonly string[];
  readonly target: string | undefined;
  tries: number;
  isCovered: boolean;
}

/** An experiment that was not covered gets one more attempt, after the others. */
const MAX_TRIES = 2;
/** An experiment's priority is the sum of these weights, for a step and for an action that its kind has not tried. */
export const NEW_STEP = 1;
const NEW_ACTION = 2;

export class TaskQueue {
  readonly #entries = new Map<string, Entry>();
  /** The actions and the steps of the experiments so far. */
  readonly #tried = new Set<string | undefined>([undefined]);
  readonly #coveredEarly = new Map<string, Result>();
  /** The names of the optional races that have to replace one whose second call was queued. */
  readonly #substitutes = new Set<string | undefined>();

  get progress(): { readonly done: number; readonly total: number } {
    const counted = this.#listCounted();
    return { done: counted.filter((each) => !isLeft(each)).length, total: counted.length };
  }

  /** The number of optional experiments that have not been tried. */
  get optional(): number {
    return this.#entries.size - this.#listCounted().length;
  }

  /** The subject of each essential experiment that has not been covered. */
  get omitted(): Subject[] {
    return [...this.#entries.values()]
      .filter(({ task, isCovered }) => !isCovered && this.#isEssential(task))
      .map(({ task }) => getSubject(task.schedule));
  }

  get counts(): ExperimentCoverage['schedules'] {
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
    const { kind, first, side, point } = task.schedule;
    const subject = kind === 'race' ? getSubject(task.schedule) : [first.action];
    const actions = subject.map((action) => `${kind} of ${action}`);
    // The steps of a job queue recur in every action, and must not delay the faults at the application's own writes.
    const step = task.isOptional === true ? undefined : `${kind} ${side} ${point}`;
    const target = kind === 'race' ? nameSubject(subject) : step;
    this.#entries.set(task.name, { task, actions, target, tries: 0, isCovered: false });
    const early = this.#coveredEarly.get(nameEarly(task));
    if (early !== undefined) this.conclude(task, early);
  }

  /** Takes an experiment that has run before the tasks were listed. It counts only if it turns out to be one of them. */
  coverEarly(task: Task, result: Result): void {
    this.#coveredEarly.set(nameEarly(task), result);
  }

  /** Returns the next task of a kind, which is marked as optional only if it may be left out for lack of time. */
  peek(kind: ExperimentKind): Task | undefined {
    const [next] = this.#listLeft(kind).toSorted(
      (a, b) => this.#getPriority(b) - this.#getPriority(a) || this.#rank(a) - this.#rank(b),
    );
    return (
      next && {
        ...next.task,
        isOptional: this.#getPriority(next) === 0 && !this.#isEssential(next.task),
      }
    );
  }

  /** Returns whether a kind has yet to be tried for some action, or with `NEW_STEP`, also for some pair or step. */
  hasFirst(kind: ExperimentKind, priority = NEW_ACTION): boolean {
    return this.#listLeft(kind).some((entry) => this.#getPriority(entry) >= priority);
  }

  /** `result` is undefined if the experiment was not covered. */
  conclude({ name, substitute }: Task, result: Result | undefined): void {
    const entry = this.#entries.get(name) as Entry;
    for (const each of [...entry.actions, entry.target]) this.#tried.add(each);
    entry.tries += 1;
    entry.isCovered = result !== undefined;
    if (result?.isQueued === true) this.#substitutes.add(substitute);
  }

  #isEssential({ name, isOptional }: Task): boolean {
    return isOptional !== true || this.#substitutes.has(name);
  }

  #getPriority({ task, actions, target, tries }: Entry): number {
    if (tries > 0) return 0;
    const isNewStep = !this.#tried.has(target) || this.#substitutes.has(task.name);
    const isNewAction = actions.some((each) => !this.#tried.has(each));
    return (isNewAction ? NEW_ACTION : 0) + (isNewStep ? NEW_STEP : 0);
  }

  #rank({ task, tries }: Entry): number {
    if (this.#isEssential(task)) return tries;
    return (task.isMinor === true ? 2 : 1) * MAX_TRIES + tries;
  }

  #listLeft(kind: ExperimentKind): Entry[] {
    return [...this.#entries.values()].filter(
      (entry) => entry.task.schedule.kind === kind && isLeft(entry),
    );
  }

  #listCounted(): Entry[] {
    return [...this.#entries.values()].filter(
      ({ task, tries }) => tries > 0 || this.#isEssential(task),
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
