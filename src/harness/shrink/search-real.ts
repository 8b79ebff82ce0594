/** Searches for the smallest failing plan on real clusters, within a time limit. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { getSignature } from '../../checkers/signature.ts';
import { restoreSetup } from '../runner/restore-setup.ts';
import { canRunInParallel, shrinkInParallel } from './shrink-parallel.ts';
import { RealTrial } from './shrink-real.ts';
import { type Found, reportProgress, type Search } from './shrink-search.ts';

/** The time at the end of the limit that is reserved for removing the clusters: a fraction of it, up to a maximum. */
const CLEANUP_SHARE = 0.2;
const MAX_CLEANUP_MS = 15_000;
/** The search gets this fraction of the remaining time. The rest measures the failure rate of the smallest plan. */
const SEARCH_SHARE = 0.85;

export async function searchReal(
  { request, recorded, output, attempts }: Search,
  anomaly: string,
): Promise<Found> {
  const {
    interrupt,
    abort,
    tries,
    jobs = recorded.plan.exact
      ? availableParallelism()
      : Math.min(4, Math.max(2, availableParallelism())),
  } = request;
  const limitMs = request.timeLimitS * 1000;
  const usableMs = limitMs - Math.min(MAX_CLEANUP_MS, limitMs * CLEANUP_SHARE);
  const [searchEnd, end] = [deadline(usableMs * SEARCH_SHARE), deadline(usableMs)];
  const isParallel = canRunInParallel(recorded.plan);
  if (!isParallel && (request.jobs ?? 1) > 1)
    request.note('  --jobs is ignored, because all candidates use the same nodes or hosts');
  const assertion = ['assertion', 'failed-command'].includes(anomaly)
    ? recorded.anomalies.find(({ type }) => type === anomaly)
    : undefined;
  const trial = new RealTrial(anomaly, {
    setup: request.setup ?? (await restoreSetup(recorded.plan, request.system, request.yes)),
    // Different assertions are different failures, although their anomalies have one type.
    signature: request.signature ?? (assertion && getSignature(assertion)),
    perform: request.perform,
    drawFailure: request.tools.drawFailure,
    store: join(output.dir, 'tries'),
    tries,
    jobs: isParallel ? jobs : 1,
    stopSearch: AbortSignal.any([interrupt, abort, searchEnd]),
    stopMeasuring: AbortSignal.any([interrupt, abort, end]),
  });
  const start = await trial.reproduce(recorded);
  if (start === undefined) return { anomaly, trial, best: undefined, timedOut: searchEnd.aborted };
  const report = reportProgress(request, trial);
  let smallest = start.plan;
  report(smallest, true);
  const best = await shrinkInParallel(start, async (candidates) => {
    // After an error, the smallest plan so far is kept.
    if (attempts.failed.length > 0) return undefined;
    const before = trial.tries;
    const failure = await attempts.try('shrinking further', () => trial.race(candidates));
    smallest = failure?.plan ?? smallest;
    if (trial.tries > before) report(smallest, failure !== undefined);
    return failure;
  });
  return { anomaly, trial, best, timedOut: searchEnd.aborted };
}

/** Returns a signal that is aborted after `ms`. A longer delay would overflow the timer, which then fires at once. */
function deadline(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), Math.min(ms, 2 ** 31 - 1)).unref();
  return controller.signal;
}
