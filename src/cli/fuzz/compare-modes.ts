/** Runs the same test in several modes, and prints a line for each. */
import { type Verdict, worst } from '../../checkers/verdict.ts';
import { planMode } from '../../harness/plan/plan-checks.ts';
import { prepareTest } from '../../harness/plan/test-setup.ts';
import { freshSeed } from '../../harness/runner/fuzz-batch.ts';
import type { FuzzResult } from '../../harness/runner/fuzz-run.ts';
import type { Results } from '../../harness/runner/results.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { junitXml } from '../../report/junit.ts';
import { formatRun } from '../../report/run-text.ts';
import { aligned } from '../../report/text.ts';
import { verdictLine } from '../../report/verdict-text.ts';
import { runFuzzSession, type SessionOptions } from './fuzz-session.ts';

export interface ModeComparison {
  readonly valid: Verdict['valid'];
  /** The last run of each mode, in the order of `modes`. An interruption omits the remaining ones. */
  readonly modes: readonly string[];
  readonly results: readonly Results[];
}

/** Also prints the summary of the last run that was not valid. */
export async function compareModes(
  options: SessionOptions,
  modes: readonly string[],
): Promise<ModeComparison> {
  const { seed = freshSeed(), junit, print } = options;
  const { request, context } = await prepareTest(options.request);
  for (const mode of modes) planMode(mode, context);
  const runs: FuzzResult[] = [];
  const verdicts: Pick<Verdict, 'valid'>[] = [];
  for (const mode of modes) {
    const batch = await runFuzzSession({
      ...options,
      seed,
      request: { ...request, mode },
      junit: undefined,
      print: () => {},
    });
    verdicts.push(batch);
    runs.push(...batch.runs.slice(-1));
    if (runs.at(-1)?.results.interrupted === true) break;
  }
  const failed = runs.findLast(({ verdict }) => verdict.valid !== true);
  if (failed !== undefined) print(`${formatRun(failed)}\n`);
  for (const line of aligned(runs.map(({ verdict }, i) => [modes[i] ?? '', verdictLine(verdict)])))
    print(line);
  const results = runs.map((run) => run.results);
  if (junit !== undefined) await writeAtomically(junit, [junitXml(results)]);
  return { valid: worst(verdicts), modes, results };
}
