/** Runs a hunt: prepares the search, reports its progress and writes its result. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { given } from '../../base/given.ts';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { isKnown } from '../../checkers/known-failures.ts';
import type { ClassifiedRun } from './classify-run.ts';
import { listDeclarations } from './declarations.ts';
import { drawRequest } from './draw-request.ts';
import { hasSingleRuns } from './draw-round.ts';
import { listPairs, namePair } from './pairs.ts';
import { limitToGuests } from './guest-space.ts';
import { HUNT_FILES, HUNT_FORMAT, type HuntProgress, type HuntResult } from './hunt-result.ts';
import { countUseful } from './hunt-tally.ts';
import { addRecipes } from './add-recipes.ts';
import { conclude, UNFINISHED } from './hunt-verdict.ts';
import { listSkippedFaults, surveySystem } from './search-space.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import { type PlanRequest, separateExclusions } from '../../runner/plan/plan-request.ts';
import { repeatsExactly } from '../../runner/plan/run-traits.ts';
import type { Shard } from '../../runner/setup/shard.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { BestEffort } from '../../runner/run/best-effort.ts';
import { freshSeed } from '../../runner/fuzz-batch.ts';
import { canRunInParallel, ownsNodes } from '../../base/deployment-facts.ts';
import { checkStoreWritable, createHuntDirectory } from '../../history/store.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { HuntLoop, type LoopOptions } from './hunt-loop.ts';
import { WorkerPool } from './worker-pool.ts';
import { MIN_TEST_RUNS } from './draw-test.ts';

export interface HuntOptions extends Pick<
  LoopOptions,
  'settings' | 'budgetMs' | 'shrink' | 'known'
> {
  /** The user's flags, which stay fixed. */
  readonly request: PlanRequest;
  readonly command: string;
  readonly seed: number | undefined;
  readonly shard: Shard | undefined;
  readonly jobs: number | undefined;
  readonly store: string;
  readonly verbose: boolean;
}

/** The user interface of a hunt. */
export interface HuntHost {
  /** The module of the worker processes. */
  readonly worker: URL;
  readonly drawFailure: LoopOptions['drawFailure'];
  /** Renders `report.html`. */
  page(result: HuntResult): string;
  /** Is called when the search starts. The hunt ends early if the signal is aborted. */
  start(): Promise<{ readonly view: HuntView; readonly stop: AbortSignal }>;
}

export interface HuntView {
  update(progress: HuntProgress): void;
  /** Prints a line that remains after the view is closed. */
  say(line: string): void;
  close(): void;
}

const VIEW_INTERVAL_MS = 250;
/** The result is saved this often, so that a hunt that is killed loses little. */
const SAVE_INTERVAL_MS = 10_000;
const MAX_DEFAULT_JOBS = 16;
const SHARING_NOTE =
  'every run started a new cluster; runs can share one if the target keeps their data apart and declares isolatesRuns';

/** Returns the result so far if the hunt is stopped. Throws a `UserError` if the flags allow no run. */
export async function hunt(options: HuntOptions, host: HuntHost): Promise<HuntResult> {
  const { store, shard, known, seed = freshSeed() } = options;
  const request = { ...separateExclusions(options.request), ...given({ caseShard: shard }) };
  checkStoreWritable(store);
  const setup = await prepareTest(request);
  const {
    space: whole,
    skipped: surveyed,
    unsupportedFaults,
  } = await surveySystem(setup, options.budgetMs);
  const space = request.exact ? limitToGuests(whole, random(seed)) : whole;
  // Planning one run reports invalid flags before anything starts.
  const trial = drawRequest(seed, space);
  const plan = makePlan(trial, seed, (await prepareTest(trial)).context);
  const { owedFaults = [] } = plan;
  const isSurveyed = request.nemesis === undefined || space.test !== undefined;
  const skipped = isSurveyed ? surveyed : [...surveyed, ...listSkippedFaults(plan)];
  const isDrawn = request.nemesis === undefined && trial.nemesis !== undefined;
  const namedFaults = owedFaults.flatMap(({ kind, origin }) =>
    origin === 'named' && !isDrawn ? kind : [],
  );
  const declared = listDeclarations(space);
  const pairs = hasSingleRuns(space) ? undefined : listPairs(space).map(namePair);
  const jobs = chooseJobs(options.jobs, setup.context);
  const initialJobs = repeatsExactly(setup.context)
    ? jobs
    : options.jobs === undefined
      ? 1
      : availableParallelism();
  const needsFaults =
    !space.simulated &&
    request.nemesis === undefined &&
    space.workloads.some(({ modes }) => modes.some(({ faults }) => faults.length > 0));
  const { module, target } = setup.context.subject;
  const couldShare =
    module && target.isolatesRuns === undefined && ownsNodes(setup.context) && !space.test;
  const startedAt = new Date();
  const dir = await createHuntDirectory(store, { seed, startedAt });
  const files = { dir, result: join(dir, HUNT_FILES.result), report: join(dir, HUNT_FILES.report) };
  const { view, stop } = await host.start();
  await using pool = new WorkerPool(host.worker);
  let firstWasted: string | undefined;
  const onRun = (run: ClassifiedRun, again: string): void => {
    if (run.class === 'wasted')
      firstWasted ??= `the first wasted run: ${run.why}\nRepeat it with: ${again}`;
    if (options.verbose)
      view.say(`${run.class}${run.class === 'wasted' ? ` (${run.why})` : ''}: ${again}`);
  };
  const stream = `${seed} ${shard?.part ?? 1}`;
  const loop = new HuntLoop({
    ...options,
    space,
    stream,
    jobs,
    initialJobs,
    repeatsExactly: repeatsExactly(setup.context),
    dir,
    pool,
    stop,
    onRun,
    drawFailure: host.drawFailure,
  });
  const snapshot = (finished = false): HuntResult => {
    const conclusion = conclude(
      {
        ...loop.tally,
        coverage: {
          ...loop.tally.coverage,
          skipped,
          needsFaults,
          namedFaults,
          declared,
          ...given({ pairs }),
          ...(unsupportedFaults.length > 0 && { unsupportedFaults }),
          ...(space.test && { minRuns: MIN_TEST_RUNS }),
        },
      },
      finished ? undefined : UNFINISHED,
    );
    const { groups, runs } = conclusion;
    const isMostlyWasted = runs.wasted > countUseful(runs);
    return {
      format: HUNT_FORMAT,
      system: describeSystem(request, setup.context),
      runtime: setup.context.runtime,
      seed,
      command: options.command,
      ...given({ shard }),
      startedAt: startedAt.toISOString(),
      budgetMs: options.budgetMs,
      durationMs: loop.elapsedMs,
      finished,
      interrupted: stop.aborted,
      ...conclusion,
      ...addRecipes(groups, loop.diagnosis?.result, finished),
      knownNotSeen: [...known].filter(
        (signature) => !groups.some((group) => isKnown(group.signature, [signature])),
      ),
      files,
      notes: [
        ...loop.notes,
        ...(loop.diagnosis?.notes ?? []),
        ...(isMostlyWasted && firstWasted !== undefined ? [firstWasted] : []),
        ...(couldShare && conclusion.why?.includes('--for') ? [SHARING_NOTE] : []),
      ],
    };
  };
  let saving = save(snapshot(), host);
  const timers = [
    setInterval(
      () => view.update({ result: snapshot(), jobs: loop.jobs.state, active: loop.active }),
      VIEW_INTERVAL_MS,
    ),
    setInterval(() => (saving = saving.then(() => save(snapshot(), host))), SAVE_INTERVAL_MS),
  ];
  try {
    await loop.run();
  } finally {
    for (const timer of timers) clearInterval(timer);
    view.close();
  }
  await saving;
  return await save(snapshot(true), host);
}

/** Returns the result, with a note for each file that could not be written. */
async function save(result: HuntResult, host: HuntHost): Promise<HuntResult> {
  const attempts = new BestEffort();
  const { result: json = '', report = '' } = result.files;
  await attempts.try(`writing ${json}`, () =>
    writeAtomically(json, [`${JSON.stringify(result, null, 2)}\n`]),
  );
  await attempts.try(`writing ${report}`, () => writeAtomically(report, [host.page(result)]));
  return { ...result, notes: [...result.notes, ...attempts.failed] };
}

function describeSystem({ bugs }: PlanRequest, { system, build }: PlanContext): string {
  return [system, build?.version, bugs && `with ${bugs.join(', ')}`].filter(Boolean).join(' ');
}

/** A run that repeats exactly keeps one core busy, whereas a real cluster mostly waits for timeouts. */
function chooseJobs(requested: number | undefined, context: PlanContext): number {
  if (canRunInParallel(context))
    return (
      requested ??
      (repeatsExactly(context)
        ? availableParallelism()
        : Math.min(MAX_DEFAULT_JOBS, 3 * availableParallelism()))
    );
  if (requested === undefined || requested === 1 || context.services?.hasFixedSubnet) return 1;
  throw new UserError(
    `--jobs ${requested}: all runs would share the same nodes or hosts, and inject faults into each other.`,
    'Remove --jobs. To use several clusters, start one hunt for each with --shard.',
  );
}
