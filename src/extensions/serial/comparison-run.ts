/** Opens one run with the comparison, and ends the run afterwards if a difference has been confirmed. */
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import { Comparator } from '../../checkers/serial/comparator.ts';
import type { Difference } from '../../checkers/serial/comparison.ts';
import { formatBriefly, formatEvidence } from '../../checkers/serial/difference-text.ts';
import {
  type ComparisonEnd,
  type ComparisonScope,
  type Exemptions,
  getSubject,
  isExempt,
  nameSubject,
} from '../../checkers/serial/serial-events.ts';
import { FIRST_SCHEDULE_PROCESS } from '../../checkers/steps/step-events.ts';
import type { RunControls, RunExtension } from '../../runner/run/run-extension.ts';
import type { Progress } from '../../runner/run/run-record.ts';
import { RelayRun } from '../steps/relay-run.ts';
import type { AttemptContext } from '../steps/schedules/attempt.ts';
import type { Callers } from '../steps/schedules/callers.ts';
import { type Exploration, StepsRun } from '../steps/steps-run.ts';
import { requireDuration } from '../test-file/define-test.ts';
import { getSettleMs } from '../test-file/settling.ts';
import { TestRun } from '../test-file/test-run.ts';
import { drawInput, hasOwnChecks, listUsedActions } from '../test-file/test-workload.ts';
import { Executor } from './executor.ts';
import type { Task } from './list-tasks.ts';
import { OrderedCallers } from './ordered-callers.ts';
import { PairExplorer } from './pair-explorer.ts';
import type { ComparisonPlan } from './plan-comparison.ts';
import { PreflightFootprints } from './preflight-footprints.ts';
import { listActions, listRounds, type Round } from './rounds.ts';
import { SettlingQueue } from './settling-queue.ts';
import { StateReader } from './state-reader.ts';

const DEFAULT_SETTLE = '5s';
/** This covers a cold start, and the common polling interval of 2 s. */
const WORKER_PAUSE_MS = 3000;
/** The ids and the processes of the calls must differ from those of the schedules for assertions. */
const ID_OFFSET = 750_000;
const FIRST_PROCESS = 2 * FIRST_SCHEDULE_PROCESS;

export class ComparisonRun implements RunExtension {
  readonly #plan: ComparisonPlan;
  readonly #test: TestRun;
  readonly #steps: StepsRun | undefined;
  readonly #relay: RelayRun | undefined;
  readonly #preflight: PreflightFootprints | undefined;
  #run!: RunControls;
  /** It exists while the comparison is in progress. */
  #explorer: PairExplorer | undefined;
  #reportedNs: number | undefined;
  #isStopped = false;
  #isFinished = false;

  constructor(plan: ComparisonPlan, others: readonly RunExtension[]) {
    this.#plan = plan;
    this.#test = others.find((each) => each instanceof TestRun) as TestRun;
    this.#relay = others.find((each) => each instanceof RelayRun);
    this.#steps = others.find((each) => each instanceof StepsRun);
    // The late steps of a worker must be learned from single calls before any race.
    if (this.#relay?.hasWorkers === false)
      this.#preflight = new PreflightFootprints(this.#relay.tracer);
    this.#test.preflightWatcher = this.#preflight;
  }

  start(run: RunControls): void {
    this.#run = run;
  }

  async open(): Promise<void> {
    const { monitor, clients } = this.#test;
    if (monitor === undefined) return;
    const resume = monitor.suspend();
    const { hasDifferences, exploration } = await this.#compare(this.#recordScope());
    if (this.#isFinished) return;
    resume(undefined);
    // Assertions need more schedules than the comparison, such as further calls after a fault.
    const continues =
      !hasDifferences && !this.#isStopped && !this.#plan.schedules && hasOwnChecks(clients.test);
    if (continues && this.#steps !== undefined) return this.#steps.open();
    const hasLoad = !hasDifferences && !this.#plan.isAlone && !this.#isStopped;
    this.#steps?.adopt(exploration, hasLoad);
    if (!hasLoad) this.#run.stop();
  }

  describeOpening(): Progress['opening'] {
    if (this.#explorer === undefined) return this.#steps?.describeOpening();
    const { tasks, activity } = this.#explorer;
    return { name: 'schedules', ...tasks.progress, ...given({ activity }) };
  }

  stopLoad(): void {
    this.#isStopped = true;
  }

  finish(): void {
    this.#isStopped = this.#isFinished = true;
  }

  async close(): Promise<string[]> {
    this.finish();
    return [];
  }

  get #atomic(): Exemptions | undefined {
    const { atomic } = this.#test.clients.test;
    return atomic === true ? {} : atomic || undefined;
  }

  #recordScope(): Round[] {
    const { plan, recorder } = this.#run;
    const { test } = this.#test.clients;
    const obstacle = plan.clients.preflight
      ? undefined
      : "the test's keys may depend on each other";
    const actions = obstacle === undefined ? listUsedActions(test, plan) : [];
    const source = random(plan.seed).split('comparison');
    const options = {
      ...this.#plan,
      actions,
      exemptions: this.#atomic,
      random: source,
      drawInput: (action: string) => drawInput(test, action, source),
    };
    const rounds = obstacle === undefined ? listRounds(options) : [];
    const all = rounds.flatMap((round) => round.pairs.map(listActions));
    const pairs = [...new Map(all.map((pair) => [nameSubject(pair), pair])).values()];
    const scope: ComparisonScope = { actions, pairs, ...given({ atomic: this.#atomic, obstacle }) };
    recorder.observe('comparison', scope);
    return rounds;
  }

  async #compare(
    rounds: readonly Round[],
  ): Promise<{ hasDifferences: boolean; exploration: Exploration }> {
    const run = this.#run;
    const test = this.#test;
    const isStopped = (): boolean => this.#isStopped;
    const settleMs = requireDuration(test.clients.test.settle ?? DEFAULT_SETTLE, 'settle');
    const callers = new OrderedCallers(
      run,
      test.clients,
      test.preflightId - ID_OFFSET,
      FIRST_PROCESS,
    );
    const reader = new StateReader(test, run.plan.clients.timeoutMs);
    const relay = this.#createContext(callers);
    const comparator = new Comparator(this.#atomic?.ignore);
    const executor = new Executor({ run, test, callers, relay, isStopped });
    const queue = new SettlingQueue({
      recorder: run.recorder,
      reader,
      comparator,
      settleMs,
      isStopped,
    });
    const explorer = new PairExplorer({
      rounds,
      preflight: this.#preflight?.byAction ?? new Map(),
      executor,
      queue,
      comparator,
      // A queue redelivers the job of a crashed worker only after a timeout, which is commonly 30 s.
      repairMs: this.#relay?.hasWorkers ? getSettleMs(test.clients.test) : settleMs,
      budgetMs: this.#plan.budgetMs,
      isStopped,
      allows: (task) => this.#allows(task),
      onDifference: (difference) => this.#announce(difference),
      onRetraction: (subject) =>
        run.announce([
          `the report on ${subject} is retracted, because later serial runs do not support it`,
        ]),
    });
    this.#explorer = explorer;
    try {
      await explorer.run();
      await relay?.services.conclude(isStopped);
    } finally {
      this.#explorer = undefined;
      callers.close();
      reader.close();
    }
    const end: ComparisonEnd = { omitted: explorer.omitted };
    if (!isStopped()) run.recorder.observe('comparison-end', end);
    const { coverage, reach } = explorer.tasks;
    const lastKey = isStopped() && !run.isEndingEarly() ? executor.lastKey : undefined;
    return {
      hasDifferences: explorer.hasDifferences,
      exploration: { coverage, reach, lastKey, reportedNs: this.#reportedNs },
    };
  }

  /** Only a worker's late steps are worth a wait after each call. Other background work ends while the key settles. */
  #createContext(callers: Callers): AttemptContext | undefined {
    const relay = this.#relay;
    if (relay === undefined || relay.obstacle !== undefined) return undefined;
    return {
      ...relay.createContext(callers),
      toleratesErrors: true,
      ignoresLateWork: !relay.hasWorkers,
      workerPauseMs: WORKER_PAUSE_MS,
    };
  }

  #allows({ schedule, route }: Task): boolean {
    if (isExempt(getSubject(schedule), this.#atomic)) return false;
    return route === undefined || this.#relay?.allows(schedule.kind, route) === true;
  }

  #announce(difference: Difference): void {
    const sign = this.#atomic === undefined ? '?' : '✘';
    this.#reportedNs ??= this.#run.nowNs();
    this.#run.announce(
      difference.kind === 'outcome'
        ? [`${sign} ${formatBriefly(difference)}`]
        : [
            `${sign} ${difference.subject} matches no serial order`,
            ...formatEvidence(difference).map((line) => `  ${line}`),
          ],
    );
  }
}
