/** Runs `hermes fuzz` with parsed flags: prepares the runs, shows their progress and prints the results. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatSchedule } from '../../harness/nemesis/fault-text.ts';
import { checkStoreWritable, runsIn } from '../../history/store.ts';
import { expectWritable, writeAtomically } from '../../history/write-atomically.ts';
import { junitXml } from '../../report/junit.ts';
import { formatRun, formatRunLine } from '../../report/run-text.ts';
import { BestEffort } from '../../harness/runner/best-effort.ts';
import {
  type Batch as RecordedBatch,
  freshSeed,
  fuzzBatch,
  parseSeeds,
} from '../../harness/runner/fuzz-batch.ts';
import type { FuzzRunOptions, FuzzResult } from '../../harness/runner/fuzz-run.ts';
import { makePlan } from '../../harness/plan/make-plan.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import {
  type Shard,
  type ShardInfo,
  selectShardSeeds,
  shardInfo,
} from '../../harness/plan/shard.ts';
import type { SimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import type { PlanRequest } from '../../harness/plan/plan-request.ts';
import { isSimulated } from '../../harness/plan/deployment.ts';
import { listWarnings } from '../../harness/plan/plan-warnings.ts';
import { prepareTest } from '../../harness/plan/test-setup.ts';
import { canShowLiveView } from '../terminal.ts';
import { formatIneffective, unrecordedLines } from './batch-text.ts';
import { trackChanges } from './changes.ts';
import { describeUserCluster, headline } from './headline.ts';
import { plainView, type View, warningLine } from './plain-view.ts';
import { listenToSignals } from './signals.ts';

export interface SessionOptions extends Pick<
  FuzzRunOptions,
  | 'store'
  | 'keep'
  | 'allowMissingFaults'
  | 'stopOnViolation'
  | 'check'
  | 'logPatterns'
  | 'draw'
  | 'page'
  | 'trace'
> {
  readonly request: PlanRequest;
  readonly seed: number | undefined;
  /** A range `a..b`, which replaces `seed` and `runs`. */
  readonly seeds: string | undefined;
  /** The shard of the seed range to run (`--shard`). */
  readonly shard: Shard | undefined;
  readonly runs: number;
  readonly junit: string | undefined;
  /** Suppresses all text output, for `--json`. */
  readonly quiet: boolean;
  readonly verbosity: 'quiet' | 'normal' | 'verbose';
  /** Prints a line of the result on stdout. */
  print(line: string): void;
  /** Prints a line of progress on stderr. */
  note(line: string): void;
}

export interface Batch extends RecordedBatch {
  /** The result of each seed of a simulated batch. In that case `runs` holds only the run that failed, if any. */
  readonly simulated?: SimulatedBatch;
}

/** Prints the plan of the first seed without starting anything (`--print-plan`). */
export async function printPlan(
  options: Pick<SessionOptions, 'request' | 'seed' | 'seeds' | 'shard' | 'print'>,
): Promise<Plan> {
  const setup = await prepareTest({ ...options.request, dryRun: true });
  const [seed = 0] = selectSeeds({ ...options, runs: 1 }).own;
  const plan = makePlan(setup.request, seed, setup.context);
  for (const line of [headline(plan), ...describeUserCluster(plan)]) options.print(line);
  for (const warning of listWarnings(plan, setup.context.subject))
    options.print(warningLine(warning));
  for (const line of formatSchedule(plan, plan.nodes)) options.print(`  ${line}`);
  if (plan.faults.length === 0) options.print('  no faults');
  return plan;
}

/** Runs all seeds. Throws `EndedBySignal` if a signal arrives before there is a verdict. */
export async function runFuzzSession(options: SessionOptions): Promise<Batch> {
  const { all, own: seeds } = selectSeeds(options);
  const isBatch = all.length > 1;
  checkStoreWritable(options.store);
  await expectWritable(options.junit);
  const setup = await prepareTest(options.request);
  let view: View | undefined;
  using signals = listenToSignals(() =>
    (view?.say ?? options.note)(
      'stopping: checking the history so far (press Ctrl-C again to skip the check)',
    ),
  );
  try {
    const makeView = await chooseView(options);
    const simulated =
      isBatch && isSimulated(options.request)
        ? await (
            await import('./simulated-session.ts')
          ).simulateSeeds(setup, seeds, { ...options, silent: isSilent(options) }, signals)
        : undefined;
    const recorded = simulated === undefined ? seeds : toRecord(simulated);
    const recording = fuzzBatch(
      setup,
      recorded,
      { ...options, several: isBatch, interrupt: signals.interrupt, abort: signals.abort },
      () => {
        view?.close();
        view = makeView();
        return view;
      },
      (result, index) => {
        view?.close();
        const last =
          index === recorded.length - 1 ||
          result.verdict.valid !== true ||
          result.results.interrupted;
        if (!options.quiet && !last) options.print(formatRunLine(result));
      },
    );
    const batch: Batch =
      simulated === undefined
        ? await recording
        : {
            runs: await recording.then(
              ({ runs }) => runs,
              (error: unknown) => reportUnrecorded(error, simulated, signals.abort, options),
            ),
            valid: simulated.valid,
            toothless: simulated.toothless,
            simulated,
          };
    await finish(options, batch);
    if (options.shard === undefined) return batch;
    const shard = shardInfo(options.shard, all, setup, options);
    return { ...batch, shard: { ...shard, ...renderRuns(batch) } };
  } finally {
    view?.close();
  }
}

/** Prints the verdict and writes the JUnit report. The verdict comes first, so that no later error can hide it. */
async function finish(options: SessionOptions, batch: Batch): Promise<void> {
  const { junit, note, print, quiet, verbosity } = options;
  const last = batch.runs.at(-1);
  const brief = verbosity === 'quiet' && last?.verdict.valid === true;
  if (last !== undefined && !quiet)
    print(
      brief
        ? formatRunLine(last)
        : formatRun(last, {
            verbose: verbosity === 'verbose',
            suggestion: await suggestFailingRun(options, last),
          }),
    );
  if (batch.simulated === undefined && !quiet)
    for (const line of formatIneffective(batch.toothless, batch.runs.length)) print(line);
  if (junit === undefined) return;
  const results = batch.simulated?.seeds ?? batch.runs.map((run) => run.results);
  const attempts = new BestEffort();
  await attempts.try(`writing ${junit}`, () => writeAtomically(junit, [junitXml(results)]));
  for (const failed of attempts.failed) note(`warning: ${failed}`);
}

/** Renders the runs for `hermes merge`, which sees only the shard's JSON document. */
function renderRuns({ runs }: Batch): Pick<ShardInfo, 'lines' | 'text'> {
  const last = runs.at(-1);
  return {
    lines: runs.map((run) => formatRunLine(run)),
    text: last === undefined ? '' : formatRun(last),
  };
}

/** Returns the seeds of the whole batch and those of this shard. */
function selectSeeds(
  options: Pick<SessionOptions, 'seeds' | 'seed' | 'runs' | 'shard'>,
): Record<'all' | 'own', readonly number[]> {
  const { seeds, seed = freshSeed(), runs, shard } = options;
  const all = parseSeeds(seeds, seed, runs);
  return { all, own: shard === undefined ? all : selectShardSeeds(all, shard) };
}

/** Returns the invalid seed that ended a simulated batch, which is run again to record it. */
function toRecord({ seeds }: SimulatedBatch): number[] {
  const last = seeds.at(-1);
  return last?.valid === false ? [last.seed] : [];
}

/** Reports that the run of an invalid seed could not be recorded. The seed's verdict is unaffected. */
function reportUnrecorded(
  error: unknown,
  { seeds }: SimulatedBatch,
  abort: AbortSignal,
  { note, print, quiet }: SessionOptions,
): [] {
  const failed = seeds.at(-1);
  if (abort.aborted || failed === undefined) throw error;
  note(`warning: seed ${failed.seed} could not be recorded: ${(error as Error).message}`);
  if (quiet) return [];
  for (const line of unrecordedLines(failed)) print(line);
  return [];
}

/**
 * Whether to hide progress. A shard shows it even with `--json`, because it runs for a long time and its output goes to
 * a file.
 */
function isSilent({ quiet, verbosity, shard }: SessionOptions): boolean {
  return verbosity === 'quiet' || (quiet && shard === undefined);
}

/** Chooses the live view on a terminal and plain lines elsewhere. */
async function chooseView(options: SessionOptions): Promise<() => View> {
  if (isSilent(options)) return () => ({ close: () => undefined });
  if (options.verbosity === 'verbose') return () => plainView(options.note, trackChanges);
  if (options.quiet || !canShowLiveView()) return () => plainView(options.note);
  const { liveView } = await import('./live-view.tsx');
  return liveView;
}

/** An injectable bug that almost every run exposes. */
const DEMO_BUG = 'read-while-invalid';

/**
 * Suggests a command that demonstrates an invalid verdict, but only after the first valid run in the results directory.
 */
async function suggestFailingRun(
  { request, store }: SessionOptions,
  last: FuzzResult,
): Promise<string | undefined> {
  const isDefaultStore =
    last.plan.protocol === 'hermes' && last.plan.bugs.length === 0 && request.cluster === undefined;
  if (last.verdict.valid !== true || !isDefaultStore || (await countValidRuns(store)) > 1)
    return undefined;
  return `hermes fuzz --bug ${DEMO_BUG}`;
}

/** Counts the valid runs in the results directory, stopping at two. */
async function countValidRuns(store: string): Promise<number> {
  let valid = 0;
  for (const run of await runsIn(store)) {
    const text = await readFile(join(run, 'results.json'), 'utf8').catch(() => '{}');
    if (text.includes('"valid": true')) valid += 1;
    if (valid > 1) return valid;
  }
  return valid;
}
