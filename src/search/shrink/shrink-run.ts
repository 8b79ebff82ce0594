/**
 * Implements `hermes shrink RUN`: finds the smallest plan that fails as the run did, measures how often it fails, and
 * draws a sequence diagram. A simulated plan fails every time, so it is shrunk to a minimum and then step by step. A
 * real plan fails only sometimes, so it is first reduced to a recipe, and each candidate runs several times.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';
import { selectBySignature } from '../../checkers/signature.ts';
import { withoutExperiments } from '../../checkers/steps/step-events.ts';
import { readHistory } from '../../history/read.ts';
import { replaceDirectory } from '../../history/replace-directory.ts';
import { runDirectory } from '../../history/store.ts';
import { writeWithPaths } from '../../history/project-paths.ts';
import { BestEffort } from '../../runner/run/best-effort.ts';
import { readPlan, readRunToRepeat } from '../../runner/run/results/read-run.ts';
import { requireReplayable } from '../../extensions/restore-request.ts';
import { searchReal } from './search-real.ts';
import { type ExplicitPlan, makeExplicit, sizeOf } from '../trials/explicit-plan.ts';
import { withRecordedFaults } from './shrink-plan.ts';
import { type Found, mainAnomaly, type Search, type ShrinkRequest } from './shrink-search.ts';
import type { Presentation, ShrinkResult, Reproducer } from './shrink-result.ts';
import { locateFiles } from '../replay/locate-files.ts';

/** Shrinks a recorded run. Throws a `UserError` if its verdict is not invalid or the failure does not reproduce. */
export async function shrinkRun(request: ShrinkRequest): Promise<ShrinkResult> {
  const { directory, plan: recorded, results } = await readRunToRepeat(request.run, request.store);
  requireReplayable(recorded, request.system);
  const anomalies =
    results?.valid === false ? selectBySignature(results.anomalies, request.signature) : [];
  const anomalyType = mainAnomaly(anomalies);
  if (anomalyType === undefined)
    throw new UserError(
      `${directory.dir} has no invalid verdict, so there is nothing to shrink.`,
      'Check it with hermes check, or record an invalid run with hermes fuzz --bug read-while-invalid.',
    );
  // A hunt has just performed the run with its own setup.
  const { plan: stored, notes } = request.setup
    ? { plan: recorded, notes: [] }
    : await locateFiles(recorded, request.system);
  for (const note of notes) request.note(`  ${note}`);
  const history = withoutExperiments((await readHistory(directory.history)).history);
  const { events, nemesis } = history;
  const plan = withRecordedFaults(stored, nemesis);
  const first = makeExplicit(plan, events);
  const store = join(directory.dir, '.candidates');
  const attempts = new BestEffort();
  const run = { dir: directory.dir, plan: stored, history };
  const search = { request, run, recorded: { plan, events, anomalies }, first, store, attempts };
  try {
    const found = await (plan.sim === undefined
      ? searchReal(search, anomalyType)
      : request.tools.searchSimulated(search, anomalyType, results?.evidence ?? []));
    request.abort.throwIfAborted();
    return { run: directory.dir, ...(await finish(search, found)) };
  } finally {
    await rm(store, { recursive: true, force: true });
  }
}

async function finish(
  search: Search,
  { anomaly, reproducer, best, timedOut, diagnosis }: Found,
): Promise<Omit<ShrinkResult, 'run'>> {
  const { request, run, first, attempts } = search;
  const { tries } = reproducer;
  if (best === undefined) {
    request.interrupt.throwIfAborted();
    for (const note of attempts.failed) request.note(`warning: ${note}`);
    const fix =
      run.plan.sim === undefined
        ? 'Allow more runs, for example with --tries 20.'
        : `To repeat the whole run: hermes replay ${run.dir}`;
    throw new UserError(
      tries === 0
        ? `no replay of ${run.dir} finished within the time limit.`
        : `the plan of ${run.dir} did not reproduce "${anomaly}" in ${tries} tries.`,
      timedOut ? 'The time ran out; raise --for.' : fix,
    );
  }
  const usualDir = join(run.dir, 'shrunk');
  const earlier = await readPlan(runDirectory(usualDir).plan);
  // A search that ends early must not replace the result of a longer one.
  const isLarger = earlier !== undefined && countSteps(best) > countSteps(earlier);
  const presentation = await writeResult(
    isLarger ? `${usualDir}-2` : usualDir,
    best,
    reproducer,
    search,
  );
  return {
    anomaly,
    before: sizeOf(first),
    after: sizeOf(best),
    tries: reproducer.tries,
    ...given({ diagnosis }),
    ...presentation,
    notes: [
      ...attempts.failed,
      ...(isLarger ? [`${usualDir} is kept, because its plan is smaller than this one`] : []),
      ...(timedOut ? ['the time limit ended the search, so a smaller plan may exist'] : []),
    ],
  };
}

function countSteps({ operations, faults }: Partial<ExplicitPlan>): number {
  return (operations?.length ?? Infinity) + (faults?.length ?? 0);
}

/** Writes the smallest plan and its diagram. A plan without a diagram does not replace an earlier result. */
function writeResult(
  dir: string,
  best: ExplicitPlan,
  reproducer: Reproducer,
  { request, attempts }: Search,
): Promise<Presentation> {
  return replaceDirectory(dir, async (staging) => {
    const output = runDirectory(staging);
    const presentation = await attempts.try('drawing the diagram', () =>
      reproducer.present(best, output, attempts),
    );
    if (presentation === undefined && existsSync(dir)) {
      request.abort.throwIfAborted();
      throw new UserError(`${attempts.failed.at(-1)}.`, `The earlier result in ${dir} is kept.`);
    }
    await writeWithPaths(output.plan, best);
    const { files } = presentation ?? NO_DIAGRAM;
    const moved = Object.entries(files).map(([name, file]) => [name, join(dir, basename(file))]);
    return { ...(presentation ?? NO_DIAGRAM), files: Object.fromEntries(moved) };
  });
}

const NO_DIAGRAM: Presentation = {
  reproduction: { failures: 1, tries: 1 },
  steps: null,
  why: '',
  files: {},
  diagram: '',
};
