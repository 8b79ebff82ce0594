/** Searches real clusters for a recipe, and then for the smallest failing plan, within a time limit. */
import { availableParallelism } from 'node:os';
import { abortAfter } from '../../base/timers.ts';
import { given } from '../../base/given.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { getSymptom } from '../trials/symptom.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import { findEnumeration, repeatsExactly } from '../../runner/plan/run-traits.ts';
import { UserError } from '../../base/user-error.ts';
import { restoreSetup } from '../../extensions/extensions.ts';
import { diagnoseRun } from './diagnose-run.ts';
import { canRunInParallel } from '../../base/deployment-facts.ts';
import { type Failure, shrinkInParallel } from './shrink-parallel.ts';
import type { ExplicitPlan } from '../trials/explicit-plan.ts';
import { RealReproducer } from './shrink-real.ts';
import { type Found, reportProgress, type Search } from './shrink-search.ts';

/** The time at the end of the limit that is reserved for removing the clusters: a fraction of it, up to a maximum. */
const CLEANUP_SHARE = 0.2;
const MAX_CLEANUP_MS = 15_000;
/** The search for the smallest plan gets this fraction of its time. The rest measures the plan's failure rate. */
const SEARCH_SHARE = 0.85;
/** Fixed operations rarely meet a fault at the same moment again, so their reduction gets only this share of the limit. */
const FAULTY_SHARE = 0.2;
const MAX_DEFAULT_JOBS = 8;
/** Without `--jobs`, the search for recipes runs up to this many times as many clusters while processors are idle. */
const JOBS_GROWTH = 2;

export async function searchReal(search: Search, anomalyType: string): Promise<Found> {
  const { request, recorded, store } = search;
  const { interrupt, abort, tries, reducesOperations = true } = request;
  const limitMs = request.timeLimitS * 1000;
  const endMs = performance.now() + limitMs - Math.min(MAX_CLEANUP_MS, limitMs * CLEANUP_SHARE);
  const getRemainingMs = (): number => endMs - performance.now();
  const stopAfter = (ms: number): AbortSignal =>
    AbortSignal.any([interrupt, abort, abortAfter(ms)]);
  const setup = request.setup ?? (await restoreSetup(recorded.plan, request.system, request.yes));
  const { dir, plan } = search.run;
  if (findEnumeration(plan, setup.context) === 'only')
    throw new UserError(
      `${dir} failed in an experiment or at a triggered fault, which cannot be made smaller.`,
      `To run them again on the current code: hermes replay ${dir}`,
    );
  const jobs = chooseJobs(search, setup.context);
  const mayGrow = request.jobs === undefined && canRunInParallel(recorded.plan);
  const width = mayGrow ? JOBS_GROWTH * jobs : jobs;
  const stop = stopAfter(getRemainingMs());
  const { diagnosis, example } = canDiagnose(recorded.plan, setup.context)
    ? await diagnoseRun(search, setup, { initialJobs: jobs, width, stop, getRemainingMs })
    : {};
  const anomaly =
    example?.anomaly ?? (recorded.anomalies.find(({ type }) => type === anomalyType) as Anomaly);
  const isFaulty = example !== undefined && example.plan.faults.length > 0;
  const availableMs = Math.min(getRemainingMs(), isFaulty ? FAULTY_SHARE * limitMs : Infinity);
  const stageMs = reducesOperations ? availableMs : 0;
  const reproducer = new RealReproducer({
    setup,
    sought: { symptom: getSymptom(anomaly), signature: request.signature },
    drawFailure: request.tools.drawFailure,
    store,
    tries,
    jobs,
    stopSearch: stopAfter(stageMs * SEARCH_SHARE),
    stopMeasuring: stopAfter(stageMs),
  });
  // The progress and the result count the same runs.
  reproducer.tries = diagnosis?.trials ?? 0;
  const searchEnd = abortAfter(availableMs * SEARCH_SHARE);
  const start = example ? reproducer.adopt(example) : await reproducer.reproduce(recorded);
  const best =
    start && reducesOperations ? await reducePlan(search, reproducer, start) : start?.plan;
  return {
    anomaly: anomaly.type,
    reproducer,
    best,
    timedOut: searchEnd.aborted,
    ...given({ diagnosis }),
  };
}

/** An exact run repeats anyway, fixed operations would not vary with the seed, and an upgrade cannot be repeated. */
function canDiagnose({ operations, upgrade }: Plan, context: PlanContext): boolean {
  return !repeatsExactly(context) && operations === undefined && upgrade === undefined;
}

/** A run that repeats exactly keeps one core busy, whereas a real cluster mostly waits for timeouts. */
function chooseJobs(
  { request: { jobs, note }, recorded: { plan } }: Search,
  context: PlanContext,
): number {
  const cores = availableParallelism();
  if (canRunInParallel(plan))
    return jobs ?? (repeatsExactly(context) ? cores : Math.min(MAX_DEFAULT_JOBS, 2 * cores));
  if ((jobs ?? 1) > 1)
    note('  --jobs is ignored, because all candidates use the same nodes or hosts');
  return 1;
}

function reducePlan(
  { request, attempts }: Search,
  reproducer: RealReproducer,
  start: Failure,
): Promise<ExplicitPlan> {
  const report = reportProgress(request, reproducer);
  const earlierErrors = attempts.failed.length;
  let smallest = start.plan;
  report(smallest, true);
  return shrinkInParallel(start, async (candidates) => {
    // After an error, the smallest plan so far is kept.
    if (attempts.failed.length > earlierErrors) return undefined;
    const before = reproducer.tries;
    const failure = await attempts.try('shrinking further', () => reproducer.race(candidates));
    smallest = failure?.plan ?? smallest;
    if (reproducer.tries > before) report(smallest, failure !== undefined);
    return failure;
  });
}
