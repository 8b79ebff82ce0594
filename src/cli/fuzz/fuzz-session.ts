/** Runs the seeds of each variant of `hermes fuzz`, shows their progress and prints the results. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { given } from '../../base/given.ts';
import { formatFault, formatSchedule } from '../../nemesis/fault-text.ts';
import { runsIn } from '../../history/store.ts';
import { describeKnobs, formatRun, formatRunLine } from '../../report/run-text.ts';
import { fuzzBatch } from '../../runner/fuzz-batch.ts';
import type { FuzzRunOptions, FuzzResult } from '../../runner/fuzz-types.ts';
import type { RunOutcome } from '../../runner/run/results.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { type ShardInfo, shardInfo } from '../../runner/setup/shard.ts';
import type { SimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import { requestsSimulator } from '../../runner/setup/deployment.ts';
import { listWarnings } from '../../runner/plan/plan-warnings.ts';
import { warnOfIgnoredWords } from '../../runner/plan/nemesis-words.ts';
import { canShowLiveView } from '../terminal.ts';
import { formatGaps, unrecordedLines } from './batch-text.ts';
import { trackChanges } from './changes.ts';
import { describeUserCluster, headline } from './headline.ts';
import { plainView, type View, warningLine } from './plain-view.ts';
import { listenToSignals, type Signals } from './signals.ts';
import { prepareVariants, type Variant, type VariantOptions } from './variants.ts';
import type { BatchVerdict } from '../../runner/obligations/owed-faults.ts';

export interface SessionOptions
  extends
    VariantOptions,
    Pick<
      FuzzRunOptions,
      | 'store'
      | 'keep'
      | 'allowMissingFaults'
      | 'stopOnViolation'
      | 'check'
      | 'logPatterns'
      | 'knownSignatures'
      | 'draw'
      | 'page'
      | 'trace'
    > {
  /** Suppresses all text output, for `--json`. */
  readonly quiet: boolean;
  readonly verbosity: 'quiet' | 'normal' | 'verbose';
  /** Prints a line of the result on stdout. */
  print(line: string): void;
  /** Prints a line of progress on stderr. */
  note(line: string): void;
}

export interface Batch extends BatchVerdict {
  /** The results in seed order. */
  readonly results: readonly RunOutcome[];
  /** The last recorded run. A simulated batch records only the seed that failed, if any. */
  readonly last: FuzzResult | undefined;
  readonly simulated?: SimulatedBatch;
  readonly shard?: ShardInfo;
}

/** Prints the plan of each variant's first seed without starting anything (`--print-plan`), and returns the first. */
export async function printPlans(options: SessionOptions): Promise<Plan> {
  const request = { ...options.request, dryRun: true };
  const plans = (await prepareVariants({ ...options, request })).map(({ label, setup, seeds }) => {
    if (label !== '') options.print(label);
    const plan = makePlan(setup.request, seeds[0] as number, setup.context);
    for (const line of [headline(plan), ...describeUserCluster(plan)]) options.print(line);
    if (plan.knobs !== undefined) options.print(`settings: ${describeKnobs(plan)}`);
    const ofFlags = warnOfIgnoredWords(setup.request);
    for (const warning of [...listWarnings(plan, setup.context.subject), ...ofFlags])
      options.print(warningLine(warning));
    for (const line of formatSchedule(plan, plan.nodes)) options.print(`  ${line}`);
    for (const fault of plan.final.tour ?? [])
      options.print(`  ${'final tour'.padStart(24)}  ${formatFault(fault, plan.nodes)}`);
    if (plan.faults.length === 0) options.print('  no faults');
    return plan;
  });
  return plans[0] as Plan;
}

/** Handles the signals until it is disposed of. */
export class FuzzSession implements Disposable {
  readonly #options: SessionOptions;
  readonly #signals: Signals;
  #view: View | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#signals = listenToSignals(() =>
      (this.#view?.say ?? options.note)(
        'stopping: checking the history so far (press Ctrl-C again to skip the check)',
      ),
    );
  }

  /** Returns a batch for each variant. Ctrl-C omits the remaining ones. */
  async run(variants: readonly Variant[]): Promise<Batch[]> {
    const { interrupt } = this.#signals;
    const batches: Batch[] = [];
    try {
      for (const variant of variants) {
        batches.push(await this.#runBatch(variant));
        if (interrupt.aborted) break;
      }
    } catch (error) {
      // Ctrl-C during the start of a cluster must not discard the earlier verdicts.
      if (error !== interrupt.reason || batches.length === 0) throw error;
    } finally {
      this.#view?.close();
    }
    return batches;
  }

  [Symbol.dispose](): void {
    this.#signals[Symbol.dispose]();
  }

  async #runBatch(variant: Variant): Promise<Batch> {
    const options = this.#options;
    const { setup, allSeeds } = variant;
    const lines: string[] = [];
    const batch = await (allSeeds.length > 1 && requestsSimulator(setup.request)
      ? this.#simulate(variant, lines)
      : this.#record(variant, lines));
    if (!options.quiet) await printSummary(options, batch);
    if (options.shard === undefined) return batch;
    // `hermes merge` sees only the shard's JSON document, so that includes the text.
    const text = batch.last === undefined ? '' : formatRun(batch.last);
    const shard = { ...shardInfo(options.shard, allSeeds, setup, options), lines, text };
    return { ...batch, shard };
  }

  async #simulate(variant: Variant, lines: string[]): Promise<Batch> {
    const options = { ...this.#options, silent: isSilent(this.#options) };
    const { simulateSeeds } = await import('./simulated-session.ts');
    const simulated = await simulateSeeds(variant.setup, variant.seeds, options, this.#signals);
    const last = await this.#record({ ...variant, seeds: toRecord(simulated) }, lines).then(
      (batch) => batch.last,
      (error: unknown) => reportUnrecorded(error, simulated, this.#signals.abort, options),
    );
    const { valid, toothless, shortfall, seeds: results } = simulated;
    return { valid, toothless, ...given({ shortfall }), results, last, simulated };
  }

  /** Adds a summary line for each run to `lines`. */
  async #record({ setup, seeds, allSeeds }: Variant, lines: string[]): Promise<Batch> {
    const options = this.#options;
    const { interrupt, abort } = this.#signals;
    const makeView = await chooseView(options);
    return fuzzBatch(
      setup,
      seeds,
      { ...options, several: allSeeds.length > 1, interrupt, abort },
      () => {
        this.#view?.close();
        this.#view = makeView();
        return this.#view;
      },
      (result, isLast) => {
        this.#view?.close();
        lines.push(formatRunLine(result));
        if (!options.quiet && !isLast) options.print(formatRunLine(result));
      },
    );
  }
}

async function printSummary(options: SessionOptions, batch: Batch): Promise<void> {
  const { print, verbosity } = options;
  const { last } = batch;
  const brief = verbosity === 'quiet' && last?.verdict.valid === true;
  if (last !== undefined)
    print(
      brief
        ? formatRunLine(last)
        : formatRun(last, {
            verbose: verbosity === 'verbose',
            suggestion: await suggestFailingRun(options, last),
          }),
    );
  if (batch.simulated === undefined) for (const line of formatGaps(batch)) print(line);
}

/** Returns the invalid seed that ended a simulated batch, which is run again to record it. */
function toRecord({ seeds }: SimulatedBatch): number[] {
  const last = seeds.at(-1);
  return last?.valid === false && last.known === undefined ? [last.seed] : [];
}

/** Reports that the run of an invalid seed could not be recorded. The seed's verdict is unaffected. */
function reportUnrecorded(
  error: unknown,
  { seeds }: SimulatedBatch,
  abort: AbortSignal,
  { note, print, quiet }: SessionOptions,
): undefined {
  const failed = seeds.at(-1);
  if (abort.aborted || failed === undefined) throw error;
  note(`warning: seed ${failed.seed} could not be recorded: ${(error as Error).message}`);
  if (!quiet) for (const line of unrecordedLines(failed)) print(line);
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
