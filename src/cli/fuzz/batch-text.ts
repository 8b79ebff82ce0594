/** Formats the progress and the results of a batch of seeds. */
import { count, duration, plural } from '../../base/format.ts';
import { formatTimeLeft, msLeft } from '../../base/time-left.ts';
import { acceptKnown } from '../../checkers/known-failures.ts';
import { verdictSign } from '../../report/verdict-sign.ts';
import type { RunOutcome } from '../../runner/run/results/results.ts';
import type { SimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import type { SimulatedTotals } from '../../kv/simulate/simulated-sums.ts';
import type { BatchVerdict } from '../../runner/requirements/required-faults.ts';

/** The maximum number of seeds with an unknown verdict that are listed. */
const MAX_UNKNOWN = 5;

/**
 * Formats a line such as `132 of 500 seeds 61 seeds/s 84,000 operations/s 410,000 messages/s 2,310 s simulated`.
 */
export function formatBatchProgress(totals: SimulatedTotals): string {
  const { seeds, of, unknown, wallMs } = totals;
  const timeLeft = formatTimeLeft(msLeft(seeds, of, wallMs));
  return [
    [
      `${count(seeds)} of ${plural(of, 'seed')}`,
      ...(timeLeft === undefined ? [] : [timeLeft]),
    ].join(', '),
    ...rates(totals),
    ...(unknown > 0 ? [`${count(unknown)} unknown`] : []),
  ].join('  ');
}

function rates({ seeds, operations, messages, simulatedNs, wallMs }: SimulatedTotals): string[] {
  const rate = (n: number): string => {
    const perSecond = (n * 1000) / Math.max(1, wallMs);
    return perSecond < 10 ? perSecond.toFixed(1) : count(Math.round(perSecond));
  };
  return [
    `${rate(seeds)} seeds/s`,
    `${rate(operations)} operations/s`,
    `${rate(messages)} messages/s`,
    `${count(Math.round(simulatedNs / 1e9))} s simulated`,
  ];
}

/** Summarizes a simulated batch: the verdict, the faults that took effect and the seeds with an unknown verdict. */
export function summarizeBatch(batch: SimulatedBatch): string[] {
  const { seeds, totals, valid, interrupted, bitten: effective, toothless: ineffective } = batch;
  const gaps = describeGaps(batch);
  const faults = Object.entries(effective).map(([kind, times]) => `${kind} ${count(times)}`);
  const knownSeeds = seeds.filter(({ known }) => known !== undefined).length;
  const validSeeds = totals.seeds - totals.unknown - knownSeeds - (valid === false ? 1 : 0);
  const weakSeeds = seeds.filter(({ weakReason }) => weakReason !== undefined).length;
  const isWeak = valid === true && ineffective.length > 0;
  const weak = isWeak ? ' (weak)' : weakSeeds > 0 ? ` (${count(weakSeeds)} weak)` : '';
  return [
    `${verdictSign(valid).sign} ${count(validSeeds)} of ${plural(totals.seeds, 'seed')} valid${weak}${interrupted ? ' (interrupted)' : ''}, ${plural(totals.operations, 'operation')}, ${plural(totals.messages, 'message')}, ${duration(totals.simulatedNs / 1e6)} simulated in ${duration(totals.wallMs)} on ${plural(totals.workers, 'core')}`,
    `  faults       ${faults.join(', ') || 'none'}`,
    ...seeds
      .filter((seed) => seed.valid === 'unknown')
      .slice(0, MAX_UNKNOWN)
      .map(({ reason, again }) => `  unknown      ${reason}: ${again}`),
    ...(gaps !== '' && valid !== false
      ? [`  ${valid === true ? 'weak   ' : 'missing'}      ${gaps}`]
      : []),
    `  rate         ${rates(totals).slice(0, 3).join(', ')}`,
  ];
}

/** Says what the runs of a batch lack even together, or returns an empty string. */
export function describeGaps({ valid, toothless, shortfall }: BatchVerdict): string {
  const remedy = valid === true ? '' : ' (--allow-missing-faults permits this)';
  const ineffective = `${toothless.join(', ')} never took effect${remedy}`;
  return [shortfall, toothless.length > 0 && ineffective].filter(Boolean).join('; ');
}

/** Counts the valid runs of a batch, and explains why they are unknown or weak together. */
export function formatBatchVerdict(
  batch: BatchVerdict & { readonly results: readonly RunOutcome[] },
): string[] {
  const { valid, results } = batch;
  const gaps = describeGaps(batch);
  const runs = plural(results.length, 'run');
  const passes = results.filter((run) => run.valid === true);
  const hasGaps = gaps !== '' && results.every((run) => acceptKnown(run).valid === true);
  if (hasGaps && valid !== true) return [`? unknown   in ${runs} ${gaps}`];
  const weakRuns = passes.filter(({ weakReason }) => weakReason !== undefined).length;
  const weak = hasGaps ? ' (weak)' : weakRuns > 0 ? ` (${count(weakRuns)} weak)` : '';
  const verdict = `${verdictSign(valid).sign} ${count(passes.length)} of ${runs} valid${weak}`;
  return [
    ...(results.length > 1 ? [verdict] : []),
    ...(hasGaps ? [`  weak         in ${runs} ${gaps}`] : []),
  ];
}

/** Describes an invalid seed whose run was not recorded. */
export function unrecordedLines({ anomalies, again }: RunOutcome): string[] {
  return [
    ...anomalies.map(({ type, why }) => `✘ invalid   ${type}: ${why}`),
    `  repeat       ${again}`,
  ];
}
