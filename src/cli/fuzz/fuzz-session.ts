/** Runs the seeds of each variant of `hermes fuzz`, shows their progress and prints the results. */
import { given } from '../../base/given.ts';
import { formatFault, formatSchedule } from '../../nemesis/fault-text.ts';
import { describeServerSettings, formatRun, formatRunLine } from '../../report/run-text.ts';
import { fuzzBatch } from '../../runner/fuzz-batch.ts';
import type { FuzzRunOptions, FuzzResult } from '../../runner/fuzz-types.ts';
import type { RunOutcome } from '../../runner/run/results/results.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { type ShardInfo, shardInfo } from '../../runner/setup/shard.ts';
import type { SimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import { requestsSimulator } from '../../runner/setup/deployment.ts';
import { listWarnings } from '../../runner/plan/plan-warnings.ts';
import { warnOfIgnoredWords } from '../../runner/plan/nemesis-words.ts';
import { canShowLiveView } from '../terminal.ts';
import { formatBatchVerdict, unrecordedLines } from './batch-text.ts';
import { trackChanges } from './changes.ts';
import { describeUserCluster, headline } from './headline.ts';
import { plainView, type View, warningLine } from './plain-view.ts';
import { listenToSignals, type Signals } from './signals.ts';
import { prepareVariants, type Variant, type VariantOptions } from './variants.ts';
import type { BatchVerdict } from '../../runner/requirements/required-faults.ts';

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
    if (plan.knobs !== undefined) options.print(`settings: ${describeServerSettings(plan)}`);
    const ofFlags = warnOfIgnoredWords(setup.request);
    for (const warning of [...listWarnings(plan, setup.context.subject), ...ofFlags])
      options.print(warningLine(warning));
    for (const line of formatSchedule(plan, plan.nodes)) options.print(`  ${line}`);
    for (const fault of plan.final.tour ?? [])
      options.print(`  ${'final partition'.padStart(24)}  ${formatFault(fault, plan.nodes)}`);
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
  /** The warnings that the view of the latest run has printed on the terminal. */
  #warnings: readonly string[] = [];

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
    if (!options.quiet) printSummary(options, batch, this.#warnings);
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
        const view = makeView();
        this.#view = view;
        return {
          ...view,
          onPlan: (plan, directory, warnings) => {
            // If the result goes to a file, it must be complete by itself.
            if (!isSilent(options) && process.stdout.isTTY) this.#warnings = warnings;
            view.onPlan?.(plan, directory, warnings);
          },
        };
      },
      (result, isLast) => {
        this.#view?.close();
        lines.push(formatRunLine(result));
        if (!options.quiet && !isLast) options.print(formatRunLine(result));
      },
    );
  }
}

function printSummary(options: SessionOptions, batch: Batch, warnings: readonly string[]): void {
  const { print, verbosity } = options;
  const { last } = batch;
  const brief = verbosity === 'quiet' && last?.verdict.valid === true;
  if (last !== undefined)
    print(
      brief
        ? formatRunLine(last)
        : formatRun(last, {
            verbose: verbosity === 'verbose',
            warnings,
          }),
    );
  if (batch.simulated === undefined) for (const line of formatBatchVerdict(batch)) print(line);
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
