/** The triggers of one run: their turns before and after the timed faults, and what they add to its coverage and traces. */
import type { ExperimentCoverage, Trace, TraceLine } from '../../../checkers/steps/step-events.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Plan } from '../../../runner/plan/plan.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import type { Progress } from '../../../runner/run/run-record.ts';
import { LIMIT_MS } from '../plan-steps.ts';
import type { Reach } from '../step-requirements.ts';
import { describeFirings, findFirings, listDirectKeys } from './firings.ts';
import { nameTrigger } from './shape-census.ts';
import { KILL_PASS } from './trigger-order.ts';
import { TriggerRunner, type TriggerRunnerOptions } from './trigger-runner.ts';

type TriggersPlan = NonNullable<NonNullable<Plan['steps']>['traps']>;

export interface TriggerPhaseOptions extends TriggerRunnerOptions, TriggersPlan {
  readonly run: RunControls;
  readonly allowsOvertime: boolean | undefined;
}

/** How long the load runs before the first trigger. Without timed faults, no later load can show further requests. */
const CENSUS_MS = 1000;
const ONLY_CENSUS_MS = 3000;

export class TriggerPhase {
  isActive = false;
  /** Whether the timed faults follow a wait that has been cut short. */
  isCutShort = false;
  readonly #options: TriggerPhaseOptions;
  readonly #runner: TriggerRunner;
  /** The triggers that were known at the end of the first turn. */
  #known: ReadonlySet<string> | undefined;
  #wasStoppedInTurn = false;

  constructor(options: TriggerPhaseOptions) {
    this.#options = options;
    this.#runner = new TriggerRunner(options);
  }

  /** When the load ended, if a key has since had the whole settling time without settling. */
  get quietSinceNs(): number | undefined {
    return this.#runner.gate.quietSinceNs;
  }

  /** The keys whose work a trigger has interrupted. */
  get keys(): number[] {
    return this.#runner.firings.flatMap(listDirectKeys);
  }

  get progress(): NonNullable<Progress['opening']> {
    const { candidates, gate } = this.#runner;
    const activity = gate.activity ?? this.#runner.activity ?? 'setting triggers';
    const done = candidates.filter(({ crashed }) => crashed > 0).length;
    return { name: 'triggered faults', done, total: candidates.length, activity };
  }

  get coverage(): NonNullable<ExperimentCoverage['traps']> {
    const { firings, unrepeated } = this.#runner;
    const kills = firings.filter(({ trigger }) => trigger.kind === 'kill').length;
    return {
      resets: firings.length - kills,
      kills,
      unrepeated: this.#options.only ? 0 : unrepeated.length,
    };
  }

  take(event: HistoryEvent): void {
    this.#runner.gate.take(event);
  }

  /** The second turn is for the requests that began to recur during the timed faults, such as those of a slow scheduler. */
  async runTurn(leftMs: number): Promise<void> {
    const { run, budgetMs, allowsOvertime, only, isStopped } = this.#options;
    const runner = this.#runner;
    const known = this.#known;
    const earlier = runner.firings.length;
    const limitMs = Math.max(budgetMs, Math.min(leftMs, LIMIT_MS));
    this.isActive = true;
    if (known !== undefined || only === undefined || !(await runner.replay(only))) {
      runner.startTurn({ budgetMs, limitMs, allowsOvertime });
      if (known === undefined)
        await runner.countShapes(run.plan.steps?.isAlone ? ONLY_CENSUS_MS : CENSUS_MS);
      await runner.run((trigger) => known?.has(nameTrigger(trigger)) !== true);
    }
    if (known === undefined) this.isCutShort = runner.gate.isCutShort;
    this.#known = new Set(runner.candidates.map(({ trigger }) => nameTrigger(trigger)));
    this.#wasStoppedInTurn =
      (isStopped() || this.quietSinceNs !== undefined) && runner.firings.length > earlier;
    this.isActive = false;
  }

  /** Adds what the triggers have reached, and what they have left out, to what the experiments have. */
  extendReach(reach: Reach): Reach {
    const { candidates, firings } = this.#runner;
    const listEnds = (list: typeof candidates): string[] =>
      list.flatMap(({ shape }) => [shape.route.from, shape.route.to]);
    const killed = firings.flatMap(({ trigger }) => (trigger.kind === 'kill' ? trigger.point : []));
    const missed = reach.missedCrashes.filter((point) => !killed.includes(point));
    const untried = candidates.filter(KILL_PASS.includes).map(({ trigger }) => trigger.point);
    const undisturbed = new Set(this.#options.tracer.shapes.undisturbed);
    return {
      ...reach,
      seen: [...reach.seen, ...listEnds(candidates)],
      disturbed: [...reach.disturbed, ...listEnds(candidates.filter(({ crashed }) => crashed > 0))],
      missedCrashes: [...missed, ...untried.filter((point) => !missed.includes(point))],
      undisturbedWrites: candidates.filter(
        ({ shape }) => undisturbed.has(shape) && shape.kind === 'write',
      ).length,
    };
  }

  /** Adds the triggers that a key has met to its steps. They count as the cause only if no timed fault came in between. */
  describeKey(key: number, lines: readonly TraceLine[]): Partial<Trace> {
    const { run, statuses } = this.#options;
    const status = statuses.get(key);
    const { failedNs = Infinity } = status;
    const firings = findFirings(this.#runner.firings, key, status);
    const last = firings.at(-1);
    if (last === undefined) return {};
    const described = describeFirings(firings, lines);
    const hasLaterFault = run.recorder.history.nemesis.some(
      ({ time }) => time > last.timeNs && time < failedNs,
    );
    const isMentioned = firings.some(({ mentioned }) => mentioned.includes(key));
    if (hasLaterFault) return listDirectKeys(last).includes(key) ? { lines: described.lines } : {};
    return { ...described, isMentioned };
  }

  /** Describes the trigger after which the run was stopped, which explains a failure without a key, such as an outage. */
  describeLast(): Trace | undefined {
    const { firings, unrecovered = firings.slice(-1) } = this.#runner;
    const lines = firings.at(-1)?.lines ?? [];
    return this.#wasStoppedInTurn
      ? { ...describeFirings(unrecovered, []), name: '', lines }
      : undefined;
  }
}
