/** The sequential specification of an application, as far as its serial runs show it. */
import type { PlannedCall } from '../steps/step-events.ts';
import { Constants, isNear, MAX_AGE_DIFFERENCE_MS } from './constants.ts';
import { diffStates } from './diff-states.ts';
import { Normalizer } from './normalizer.ts';
import { createGapCriterion, hasOtherSign, Ranges } from './ranges.ts';
import { Rejections } from './rejections.ts';
import { type CompletedCall, type Execution, nameSequence } from './serial-events.ts';

/** A single run cannot show which parts of its state vary. */
export const MIN_SERIAL_RUNS = 2;
/** The `why` of a result that can be compared once its serial runs have been observed. */
export const TOO_FEW_RUNS = 'too few serial runs were completed';

/** Why a result cannot be compared, as a clause, and what the user can do about it. */
export interface Problem {
  readonly why: string;
  readonly remedy: string;
}

const INSTABILITY_REMEDY =
  'leave random values out of observe, or raise "settle" for background work';

export class SerialModel {
  readonly normalizer: Normalizer;
  /** Every observation of each sequence of calls, so that a state which changes over time disagrees with itself. */
  readonly #runs = new Map<string, Execution[]>();
  #constants: Constants | undefined;
  #ranges: Ranges | undefined;
  #rejections: Rejections | undefined;

  constructor(ignore?: readonly string[]) {
    this.normalizer = new Normalizer(ignore);
  }

  get all(): Execution[] {
    return [...this.#runs.values()].flat();
  }

  get constants(): Constants {
    return (this.#constants ??= new Constants(this.normalizer, this.#runs.values()));
  }

  /** A value with another sign or type than these ranges is a difference. */
  get ranges(): Ranges {
    return (this.#ranges ??= new Ranges(this.normalizer, [...this.#runs.values()], hasOtherSign));
  }

  get rejections(): Rejections {
    const listLastCalls = (changesState: boolean): CompletedCall[] =>
      this.listRepresentatives()
        .filter((run) => run.calls.at(-1)?.form && this.changesState(run) === changesState)
        .flatMap(({ calls }) => this.listRuns(calls))
        .map(({ calls }) => calls.at(-1) as CompletedCall);
    return (this.#rejections ??= new Rejections(listLastCalls(true), listLastCalls(false)));
  }

  add(run: Execution): void {
    if (run.state === undefined) return;
    this.#constants = this.#ranges = this.#rejections = undefined;
    const runs = this.#runs.getOrInsertComputed(nameSequence(run.calls), () => []);
    const earlier = runs.find((each) => haveSameOutcomes(each, run));
    if (earlier !== undefined) this.normalizer.learn(earlier, run);
    runs.push(run);
  }

  listRuns(calls: readonly PlannedCall[]): readonly Execution[] {
    return this.#runs.get(nameSequence(calls)) ?? [];
  }

  /** Returns why the serial runs of these calls are no specification, if that is so. */
  findProblem(calls: readonly PlannedCall[]): Problem | undefined {
    const runs = this.listRuns(calls);
    if (countKeys(runs) < MIN_SERIAL_RUNS)
      return { why: TOO_FEW_RUNS, remedy: 'the calls must get a response within "timeout"' };
    if (!runs.every((run) => haveSameOutcomes(run, runs[0] as Execution)))
      return { why: 'equal serial runs have different outcomes', remedy: INSTABILITY_REMEDY };
    const [path] = this.#listDisagreements(runs);
    return path === undefined ? undefined : describeInstability(path);
  }

  /** Returns the paths at which any equal serial runs disagree in spite of the masks. */
  listUnstablePaths(): Set<string> {
    return new Set([...this.#runs.values()].flatMap((runs) => this.#listDisagreements(runs)));
  }

  /** Returns whether the last call of a run changed a value that is compared, or undefined if the serial runs do not show that. */
  changesState(run: Execution): boolean | undefined {
    const before = run.calls.slice(0, -1);
    if (this.findProblem(before) || this.findProblem(run.calls)) return undefined;
    return this.listChanges(run).length > 0;
  }

  /** Returns the paths that the last call of a run changed. The clock alone may have changed a recent time. */
  listChanges(run: Execution): string[] {
    const before = this.listRuns(run.calls.slice(0, -1))[0] as Execution;
    const missing = this.constants
      .listMissing(before, this.listRuns(run.calls))
      .filter(({ offsetMs }) => !isNear(offsetMs, 0, MAX_AGE_DIFFERENCE_MS));
    return [...this.#listChangedPaths(run, before), ...missing.map(({ path }) => path)];
  }

  /** These ranges only weaken a pass, so they omit the second observations, in which a short lifetime has shrunk. */
  createWeakRanges(scheduled: Iterable<Execution>): Ranges {
    const firsts = Array.from(this.#runs.values(), (runs) =>
      runs.filter((run) => run === runs.find(({ key }) => key === run.key)),
    );
    const criterion = createGapCriterion(this.normalizer, [...this.all, ...scheduled]);
    return new Ranges(this.normalizer, firsts, criterion);
  }

  /** Returns one run of each sequence. */
  listRepresentatives(): Execution[] {
    return Array.from(this.#runs.values(), ([first]) => first as Execution);
  }

  #listDisagreements(runs: readonly Execution[]): string[] {
    const first = runs[0] as Execution;
    return runs
      .slice(1)
      .filter((run) => haveSameOutcomes(run, first))
      .flatMap((run) => this.#listChangedPaths(run, first));
  }

  #listChangedPaths(a: Execution, b: Execution): string[] {
    const { normalizer } = this;
    return diffStates(normalizer.normalize(a), normalizer.normalize(b)).map(({ path }) => path);
  }
}

export function describeInstability(path: string): Problem {
  return { why: `equal serial runs differ at ${path}`, remedy: INSTABILITY_REMEDY };
}

export function countKeys(executions: readonly Execution[]): number {
  return new Set(executions.map(({ key }) => key)).size;
}

function haveSameOutcomes(a: Execution, b: Execution): boolean {
  return a.calls.every(({ outcome }, i) => outcome === b.calls[i]?.outcome);
}
