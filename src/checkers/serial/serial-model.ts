/** The sequential specification of an application, as far as its serial runs show it. */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { PlannedCall } from '../steps/step-events.ts';
import { diffStates } from './diff-states.ts';
import { Normalizer } from './normalizer.ts';
import { type Execution, nameSequence } from './serial-events.ts';

/** A single run cannot show which parts of its state vary. */
export const MIN_SERIAL_RUNS = 2;
export const TOO_FEW_RUNS = 'too few serial runs were completed';

export class SerialModel {
  readonly normalizer: Normalizer;
  /** Every observation of each sequence of calls, so that a state which changes over time disagrees with itself. */
  readonly #runs = new Map<string, Execution[]>();

  constructor(ignore?: readonly string[]) {
    this.normalizer = new Normalizer(ignore);
  }

  get all(): Execution[] {
    return [...this.#runs.values()].flat();
  }

  add(run: Execution): void {
    if (run.state === undefined) return;
    const runs = getOrCreate(this.#runs, nameSequence(run.calls), () => []);
    const earlier = runs.find((each) => haveSameOutcomes(each, run));
    if (earlier !== undefined) this.normalizer.learn(earlier, run);
    runs.push(run);
  }

  listRuns(calls: readonly PlannedCall[]): readonly Execution[] {
    return this.#runs.get(nameSequence(calls)) ?? [];
  }

  /** Returns why the serial runs of these calls are no specification, if that is so. */
  findProblem(calls: readonly PlannedCall[]): string | undefined {
    const runs = this.listRuns(calls);
    if (countKeys(runs) < MIN_SERIAL_RUNS) return TOO_FEW_RUNS;
    if (!runs.every((run) => haveSameOutcomes(run, runs[0] as Execution)))
      return 'equal serial runs have different outcomes';
    const [path] = this.#listDisagreements(runs);
    return path && describeInstability(path);
  }

  /** Returns the paths at which any equal serial runs disagree in spite of the masks. */
  listUnstablePaths(): Set<string> {
    return new Set([...this.#runs.values()].flatMap((runs) => this.#listDisagreements(runs)));
  }

  /** Returns whether the last call of a run changed the normalized state, or undefined if the serial runs do not show that. */
  changesState(run: Execution): boolean | undefined {
    const before = run.calls.slice(0, -1);
    if (this.findProblem(before) || this.findProblem(run.calls)) return undefined;
    return this.#listChangedPaths(run, this.listRuns(before)[0] as Execution).length > 0;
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

export function describeInstability(path: string): string {
  return `equal serial runs differ at ${path}`;
}

export function countKeys(executions: readonly Execution[]): number {
  return new Set(executions.map(({ key }) => key)).size;
}

function haveSameOutcomes(a: Execution, b: Execution): boolean {
  return a.calls.every(({ outcome }, i) => outcome === b.calls[i]?.outcome);
}
