/**
 * Implements `hermes shrink RUN`: finds the smallest plan that fails as the run did, measures how often it fails, and
 * draws a sequence diagram. A simulated plan fails every time, so it is shrunk to a minimum and then step by step. A
 * real plan fails only sometimes, so it is first reduced to a recipe, and each candidate runs several times.
 */
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import { selectBySignature } from '../../checkers/signature.ts';
import { makeDirectory } from '../../history/make-directory.ts';
import { readHistory } from '../../history/read.ts';
import { runDirectory } from '../../history/store.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { BestEffort } from '../runner/best-effort.ts';
import { readRun } from '../runner/read-run.ts';
import { requireReplayable } from '../runner/restore-setup.ts';
import { searchReal } from './search-real.ts';
import { makeExplicit, sizeOf, withRecordedFaults } from './shrink-plan.ts';
import { type Found, mainAnomaly, type Search, type ShrinkRequest } from './shrink-search.ts';
import type { Presentation, ShrinkResult } from './shrink-trial.ts';

/** Shrinks a recorded run. Throws a `UserError` if its verdict is not invalid or the failure does not reproduce. */
export async function shrinkRun(request: ShrinkRequest): Promise<ShrinkResult> {
  const { directory, plan: stored, results } = await readRun(request.run, request.store);
  requireReplayable(stored, request.system);
  const anomalies =
    results?.valid === false ? selectBySignature(results.anomalies, request.signature) : [];
  const anomalyType = mainAnomaly(anomalies);
  if (anomalyType === undefined)
    throw new UserError(
      `${directory.dir} has no invalid verdict, so there is nothing to shrink.`,
      'Check it with hermes check, or record an invalid run with hermes fuzz --bug read-while-invalid.',
    );
  const { history } = await readHistory(directory.history);
  const { events, nemesis } = history;
  const plan = withRecordedFaults(stored, nemesis);
  const first = makeExplicit(plan, events);
  const output = runDirectory(join(directory.dir, 'shrunk'));
  await rm(output.dir, { recursive: true, force: true });
  makeDirectory(output.dir);
  const attempts = new BestEffort();
  const run = { dir: directory.dir, plan: stored, history };
  const search = { request, run, recorded: { plan, events, anomalies }, first, output, attempts };
  try {
    const found = await (plan.sim === undefined
      ? searchReal(search, anomalyType)
      : request.tools.searchSimulated(search, anomalyType, results?.evidence ?? []));
    request.abort.throwIfAborted();
    return { run: directory.dir, ...(await finish(search, found)) };
  } finally {
    await rm(join(output.dir, 'tries'), { recursive: true, force: true });
  }
}

/** Writes the smallest plan and its diagram. */
async function finish(
  { request, first, output, attempts }: Search,
  { anomaly, trial, best, timedOut, diagnosis }: Found,
): Promise<Omit<ShrinkResult, 'run'>> {
  const tries = trial.tries + (diagnosis?.trials ?? 0);
  if (best === undefined) {
    await rm(output.dir, { recursive: true, force: true });
    request.interrupt.throwIfAborted();
    for (const note of attempts.failed) request.note(`warning: ${note}`);
    throw new UserError(
      tries === 0
        ? `no replay of ${dirname(output.dir)} finished within the time limit.`
        : `the plan of ${dirname(output.dir)} did not reproduce "${anomaly}" in ${tries} tries.`,
      timedOut ? 'The time ran out; raise --for.' : 'Allow more runs, for example with --tries 20.',
    );
  }
  const presentation = await attempts.try('drawing the diagram', () =>
    trial.present(best, output, attempts),
  );
  await attempts.try(`writing ${output.plan}`, () =>
    writeAtomically(output.plan, [`${JSON.stringify(best, null, 2)}\n`]),
  );
  return {
    anomaly,
    before: sizeOf(first),
    after: sizeOf(best),
    tries: trial.tries + (diagnosis?.trials ?? 0),
    ...given({ diagnosis }),
    ...(presentation ?? NO_DIAGRAM),
    notes: [
      ...attempts.failed,
      ...(timedOut ? ['the time limit ended the search, so a smaller plan may exist'] : []),
    ],
  };
}

const NO_DIAGRAM: Presentation = {
  reproduction: { failures: 1, tries: 1 },
  steps: null,
  why: '',
  files: {},
  diagram: '',
};
