/** Runs the variants of one `hermes fuzz` in turn, and combines their verdicts. */
import { worst } from '../../checkers/verdict.ts';
import { checkStoreWritable } from '../../history/store.ts';
import { type TestSuite, toTestCase } from '../../report/junit.ts';
import { formatKnown } from '../../report/known-text.ts';
import { formatRun } from '../../report/run-text.ts';
import { sideBySide } from '../../report/side-by-side.ts';
import { aligned } from '../../report/text.ts';
import { verdictLine } from '../../report/verdict-text.ts';
import { describeGaps, formatBatchVerdict, summarizeBatch } from './batch-text.ts';
import { type Batch, FuzzSession, type SessionOptions } from './fuzz-session.ts';
import { listModes, prepareVariants, type Variant } from './variants.ts';

export interface FuzzOutcome {
  readonly suite: TestSuite;
  /** The output of `--json`. */
  readonly document: object;
  /** The report of the last run that was not valid, or else of the last run. */
  readonly page: string | undefined;
}

/** Throws `EndedBySignal` if a signal arrives before there is a verdict. */
export async function runVariants(options: SessionOptions): Promise<FuzzOutcome> {
  checkStoreWritable(options.store);
  const variants = await prepareVariants(options);
  const hasModes = listModes(options.request).length > 1;
  // Several modes get a line each instead of a summary.
  using session = new FuzzSession(hasModes ? { ...options, print: () => {} } : options);
  const batches = await session.run(variants);
  const shown = (batches.findLast(({ valid }) => valid !== true) ?? batches.at(-1))?.last;
  if (hasModes && shown !== undefined && shown.verdict.valid !== true)
    options.print(`${formatRun(shown, { verbose: options.verbosity === 'verbose' })}\n`);
  else if (hasModes)
    for (const note of new Set(batches.flatMap(({ last }) => last?.results.notes ?? [])))
      options.print(`note: ${note}`);
  const rows = variants.map(({ label }, i) => [label, formatBatchLine(batches[i])]);
  for (const line of aligned(hasModes ? rows : rows.slice(batches.length))) options.print(line);
  if (options.against !== undefined) printComparisons(batches, variants.length / 2, options);
  for (const line of formatKnown(batches.flatMap(({ results }) => results))) options.print(line);
  const suite = toSuite(variants, batches);
  const document = toDocument(suite.valid, batches, options);
  return { suite, document, page: shown?.results.files['report'] };
}

function formatBatchLine(batch: Batch | undefined): string {
  if (batch === undefined) return '? unknown   not run, because of the interrupt';
  const { valid, last, simulated } = batch;
  if (last !== undefined && last.verdict.valid === valid) return verdictLine(last.verdict);
  return (simulated ? summarizeBatch(simulated) : formatBatchVerdict(batch))[0] ?? '';
}

/** The batches of the first build precede those of the second. */
function printComparisons(
  batches: readonly Batch[],
  modeCount: number,
  { print }: SessionOptions,
): void {
  for (const [i, { last: second }] of batches.slice(modeCount).entries()) {
    const first = batches[i]?.last;
    if (first && second) print(`\n${sideBySide([first.results, second.results])}`);
  }
}

/** A variant that an interrupt has prevented from running is unknown. */
function toSuite(variants: readonly Variant[], batches: readonly Batch[]): TestSuite {
  const gaps = [...new Set(batches.map(describeGaps))].filter(Boolean).join('; ');
  return {
    name: 'hermes fuzz',
    valid: worst(variants.map((_, i) => batches[i] ?? { valid: 'unknown' })),
    why: gaps || 'The runs were interrupted.',
    isWeak: gaps !== '',
    cases: batches.flatMap(({ results, last }, i) =>
      results.map((run) =>
        // A simulated seed has its full evidence only in the run that was recorded.
        run.seed === last?.plan.seed
          ? toTestCase(last.results, variants[i]?.label, last.history)
          : toTestCase(run, variants[i]?.label),
      ),
    ),
  };
}

function toDocument(
  valid: TestSuite['valid'],
  batches: readonly Batch[],
  { request, against, runs, seeds }: SessionOptions,
): object {
  const modes = listModes(request);
  if (modes.length > 1 || against !== undefined) {
    const results = batches.flatMap((batch) => batch.last?.results ?? batch.results.slice(-1));
    return { valid, ...(modes.length > 1 && { modes }), results };
  }
  const { shard, toothless, shortfall, results, simulated } = batches[0] as Batch;
  if (runs === 1 && seeds === undefined && shard === undefined) return results[0] ?? {};
  const { seeds: _, ...totals } = simulated ?? { seeds: [] };
  return { shard, ...totals, valid, toothless, shortfall, results };
}
