/** Runs many simulated seeds and prints their progress and results. */
import { makePlan } from '../../runner/plan/make-plan.ts';
import { warnOfIgnoredWords } from '../../runner/plan/nemesis-words.ts';
import { type SimulatedBatch, runSimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { formatBatchProgress, summarizeBatch } from './batch-text.ts';
import { headline } from './headline.ts';
import { warningLine } from './plain-view.ts';
import type { Signals } from './signals.ts';

export interface SimulatedSessionOptions {
  /** Suppresses the results. */
  readonly quiet: boolean;
  /** Suppresses the progress. */
  readonly silent: boolean;
  readonly allowMissingFaults: boolean;
  readonly logPatterns?: readonly string[] | undefined;
  readonly knownSignatures?: readonly string[] | undefined;
  print(line: string): void;
  note(line: string): void;
}

const PROGRESS_INTERVAL_MS = 2000;

export async function simulateSeeds(
  setup: TestSetup,
  seeds: readonly number[],
  options: SimulatedSessionOptions,
  signals: Signals,
): Promise<SimulatedBatch> {
  const { quiet, silent, allowMissingFaults, logPatterns } = options;
  const log = silent ? (): void => {} : options.note;
  const [first = 0] = seeds;
  const range = `seeds ${first}..${seeds.at(-1)}`;
  const plan = makePlan(setup.request, first, setup.context);
  log(headline(plan, range));
  for (const warning of warnOfIgnoredWords(setup.request)) log(warningLine(warning));
  let lastPrintMs = performance.now();
  const batch = await runSimulatedBatch(seeds, {
    request: setup.request,
    allowMissingFaults,
    logPatterns,
    knownSignatures: options.knownSignatures,
    interrupt: signals.interrupt,
    abort: signals.abort,
    onSeed: (totals) => {
      if (performance.now() - lastPrintMs < PROGRESS_INTERVAL_MS) return;
      lastPrintMs = performance.now();
      log(`  ${formatBatchProgress(totals)}`);
    },
  });
  if (!quiet) for (const line of summarizeBatch(batch)) options.print(line);
  return batch;
}
