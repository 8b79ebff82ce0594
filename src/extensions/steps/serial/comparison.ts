/** Prepares the serial oracle for a run, and records what the comparison must show and has left out. */
import { given } from '../../../base/given.ts';
import { random } from '../../../base/random.ts';
import { Comparator } from '../../../checkers/serial/comparator.ts';
import type { Difference } from '../../../checkers/serial/comparison.ts';
import { formatBriefly, formatEvidence } from '../../../checkers/serial/difference-text.ts';
import {
  type ComparisonEnd,
  type ComparisonScope,
  type Exemptions,
  nameSubject,
} from '../../../checkers/serial/serial-events.ts';
import type { RunControls } from '../../../runner/run/run-extension.ts';
import { requireDuration } from '../../test-file/define-test.ts';
import { getSettleMs } from '../../test-file/settling.ts';
import type { TestRun } from '../../test-file/test-run.ts';
import { drawInput, hasOwnChecks, listUsedActions } from '../../test-file/test-workload.ts';
import type { ComparisonPlan } from '../plan-comparison.ts';
import type { ExecutorOptions } from '../experiments/executor.ts';
import type { Explorer } from '../experiments/explorer.ts';
import { listActions, listComparedRounds, type Round } from '../experiments/rounds.ts';
import { SerialOracle } from './serial-oracle.ts';
import { StateReader } from './state-reader.ts';

export interface ComparisonOptions extends ExecutorOptions {
  readonly run: RunControls;
  readonly test: TestRun;
  readonly plan: ComparisonPlan;
  readonly hasWorkers: boolean;
  /** Shows a difference to the user. */
  report(lines: readonly string[]): void;
  /** Runs the experiments with the oracle. */
  explore(oracle: SerialOracle): Promise<Explorer>;
}

const DEFAULT_SETTLE = '5s';
/** This covers a cold start, and the common polling interval of 2 s. */
const WORKER_PAUSE_MS = 3000;

/** Resolves with whether a difference was confirmed. */
export async function compareWithSerialRuns(options: ComparisonOptions): Promise<boolean> {
  const { run, relay, hasWorkers, isStopped } = options;
  const { clients } = options.test;
  const { test } = clients;
  const exemptions = test.atomic === true ? {} : test.atomic || undefined;
  const settleMs = requireDuration(test.settle ?? DEFAULT_SETTLE, 'settle');
  const reader = new StateReader(options.test, run.plan.clients.timeoutMs);
  const oracle = new SerialOracle({
    ...options,
    // Only a worker's late steps are worth a wait after each call. Other background work ends while the key settles.
    relay: relay && {
      ...relay,
      lateWork: new Map(),
      toleratesErrors: true,
      ignoresLateWork: !hasWorkers,
      workerPauseMs: WORKER_PAUSE_MS,
    },
    rounds: recordScope(options, exemptions),
    exemptions,
    reader,
    recorder: run.recorder,
    comparator: new Comparator(exemptions?.ignore),
    budgetMs: options.plan.budgetMs,
    settleMs,
    // A queue redelivers the job of a crashed worker only after a timeout, which is commonly 30 s.
    repairMs: hasWorkers ? getSettleMs(test) : settleMs,
    nameKey: (key) => clients.nameKey(key),
    claimCrashes(steps) {
      for (const { step } of hasOwnChecks(test) ? [] : steps)
        relay?.tracer.shapes.addFirstCommit(step);
    },
    onDifference: (difference) =>
      options.report(formatDifference(difference, exemptions === undefined ? '?' : '✘')),
    onRetraction: (subject) =>
      run.announce([
        `the report on ${subject} is retracted, because later serial runs do not support it`,
      ]),
  });
  const { tasks } = await options.explore(oracle).finally(() => reader.close());
  const untried = oracle.rounds.flatMap(({ pairs }) => pairs.map(listActions));
  const end: ComparisonEnd = { omitted: [...tasks.omitted, ...untried] };
  if (!isStopped()) run.recorder.observe('comparison-end', end);
  return oracle.hasDifferences;
}

/** Returns the rounds to compare. */
function recordScope(options: ComparisonOptions, exemptions: Exemptions | undefined): Round[] {
  const { plan, recorder } = options.run;
  const { test } = options.test.clients;
  const obstacle = plan.clients.preflight ? undefined : "the test's keys may depend on each other";
  const actions = obstacle === undefined ? listUsedActions(test, plan) : [];
  const source = random(plan.seed).split('comparison');
  const draws = { actions, drawInput: (action: string) => drawInput(test, action, source) };
  const rounds =
    obstacle === undefined
      ? listComparedRounds({ ...options.plan, ...draws, exemptions, random: source })
      : [];
  const all = rounds.flatMap((round) => round.pairs.map(listActions));
  const pairs = [...new Map(all.map((pair) => [nameSubject(pair), pair])).values()];
  const scope: ComparisonScope = { actions, pairs, ...given({ atomic: exemptions, obstacle }) };
  recorder.observe('comparison', scope);
  return rounds;
}

function formatDifference(difference: Difference, sign: string): string[] {
  if (difference.kind === 'outcome') return [`${sign} ${formatBriefly(difference)}`];
  return [
    `${sign} ${difference.subject} matches no serial order`,
    ...formatEvidence(difference).map((line) => `  ${line}`),
  ];
}
