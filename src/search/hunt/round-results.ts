/** Accumulates the outcomes of a hunt's rounds, and decides from them whether the hunt must end early. */
import type { Example, FailureGroup } from './hunt-result.ts';
import {
  addTallies,
  EMPTY_TALLY,
  getGroupKey,
  MAX_EXAMPLES,
  type Tally,
  tallyRun,
} from './hunt-tally.ts';
import type { RoundOutcome, RunOutcome } from './hunt-task.ts';

/** The hunt gives up if it starts with this many rounds that test nothing, because its flags or its client are probably wrong. */
const MAX_WASTED_AT_START = 6;
/** The hunt also gives up after this many successive rounds that end with an error, as they do if Docker hangs. */
const MAX_SUCCESSIVE_ERRORS = 10;
/** It gives up sooner if a repeated `setup` has never succeeded, because nearly every round would then fail. */
const MAX_SETUP_ERRORS = 2;
/** A hunt of a test gives up sooner if it starts with such rounds, because each one starts the whole application. */
const MAX_TEST_ERRORS = 2;
/** The hunt ends at this many groups, which bounds its use of the disk. */
export const MAX_GROUPS = 100;

export class RoundResults {
  tally: Tally = EMPTY_TALLY;
  /** The duration of the shortest round in which a run has passed, or 0 if there is none. */
  shortestRunMs = 0;
  /** The longest time that the system has taken to react to a fault. */
  reactionMs = 0;
  readonly #isTest: boolean;
  /** Whether each power loss took effect. */
  readonly #powerLosses: boolean[] = [];
  #rounds = 0;
  #hasFinalWaste = false;
  #hasShared = false;
  #errors = { count: 0, inSetup: 0, endMs: 0 };

  constructor(isTest: boolean) {
    this.#isTest = isTest;
  }

  get mustEnd(): boolean {
    const { runs, groups, coverage } = this.tally;
    const isBroken = this.#hasFinalWaste || this.#rounds >= MAX_WASTED_AT_START;
    const isHopeless = isBroken && runs.passed + runs.failed + coverage.operations === 0;
    return groups.length >= MAX_GROUPS || isHopeless || coverage.gaveUp !== undefined;
  }

  /** Whether an image that is built declares a volume is known only once it runs. */
  get hasNoDisks(): boolean {
    return this.#powerLosses.length >= 2 && !this.#powerLosses.includes(true);
  }

  /** Lists the keys of the groups that need no further example. */
  listSaturated(): string[] {
    return this.tally.groups
      .filter(({ examples }) => examples.length >= MAX_EXAMPLES)
      .map(getGroupKey);
  }

  /** Returns whether the example of a signature is an enumerated schedule, which explains it better than a recipe could. */
  hasSchedule(signature: string): boolean {
    return this.tally.groups.some(
      (group) => group.signature === signature && group.examples.some(({ steps }) => steps),
    );
  }

  /** Adds what concerns the round as a whole. Its runs follow through `addRun`. */
  addRound(outcome: RoundOutcome, startMs: number, endMs: number): void {
    this.#rounds++;
    this.#powerLosses.push(...(outcome.powerLosses ?? []));
    this.reactionMs = Math.max(this.reactionMs, outcome.reactionMs ?? 0);
    if (outcome.runs.some(({ run }) => run.class === 'passed'))
      this.shortestRunMs = Math.min(this.shortestRunMs || Infinity, endMs - startMs);
    const clusterMs = (this.tally.coverage.clusterMs ?? 0) + endMs - startMs;
    this.tally = { ...this.tally, coverage: { ...this.tally.coverage, clusterMs } };
    this.#countErrors(outcome, startMs, endMs);
    // The settings that a hunt draws affect neither the start of a test's system nor its preflight.
    this.#hasFinalWaste ||=
      (this.#isTest && this.#errors.count >= MAX_TEST_ERRORS) ||
      outcome.runs.some(({ run }) => run.class === 'wasted' && run.isFinal);
  }

  /** Returns the run's example, unless concurrent rounds have filled its group in the meantime. */
  addRun({ run, recorded }: RunOutcome, endMs: number): Example | undefined {
    this.tally = addTallies(this.tally, tallyRun(run, endMs, recorded));
    return this.tally.groups
      .flatMap(({ examples }) => examples)
      .find(({ dir }) => dir === recorded?.dir);
  }

  updateGroup(key: string, change: (group: FailureGroup) => Partial<FailureGroup>): void {
    const groups = this.tally.groups.map((each) =>
      getGroupKey(each) === key ? { ...each, ...change(each) } : each,
    );
    this.tally = { ...this.tally, groups };
  }

  /** Concurrent rounds count once, because a brief overload may fail all of them. */
  #countErrors({ error, canShare }: RoundOutcome, startMs: number, endMs: number): void {
    this.#hasShared ||= canShare === true;
    if (error === undefined) {
      this.#errors.count = this.#errors.inSetup = 0;
      return;
    }
    const inSetup = canShare === false && !this.#hasShared ? this.#errors.inSetup + 1 : 0;
    if (startMs >= this.#errors.endMs)
      this.#errors = { count: this.#errors.count + 1, inSetup, endMs };
    if (this.#errors.count >= MAX_SUCCESSIVE_ERRORS || this.#errors.inSetup >= MAX_SETUP_ERRORS)
      this.tally = { ...this.tally, coverage: { ...this.tally.coverage, gaveUp: error } };
  }
}
