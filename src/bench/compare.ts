/** Compares two benchmark results and finds the changes that exceed the noise. */
import type { BenchDocument } from './document.ts';
import { loadKey } from './ratio.ts';
import type { Row } from './row.ts';
import { welchPValue } from './welch.ts';

export type ChangeVerdict = 'better' | 'worse' | 'same' | 'unknown';

export interface Change {
  readonly before: Row;
  readonly after: Row;
  /** The compared metric: throughput for a closed loop, or a latency for an open loop, whose throughput is fixed. */
  readonly figure: 'perSecond' | 'p50Ms' | 'p99Ms';
  /** The new median divided by the old one. */
  readonly ratio: number;
  /** The outcome, which is `unknown` if there are too few rounds to distinguish a change from noise. */
  readonly judgement: ChangeVerdict;
}

export interface Comparison {
  /** False if any metric got worse, and `unknown` if there is too little data. */
  readonly valid: boolean | 'unknown';
  readonly changes: readonly Change[];
  /** The number of rows that appear in only one of the two results. */
  readonly unmatched: number;
  /** Whether the results come from different machines, which would also explain differences. */
  readonly otherMachine: boolean;
}

/** The acceptable probability that a comparison of two identical stores reports a change in any metric. */
const FALSE_POSITIVE_RATE = 0.02;
/** Relative changes below this threshold are ignored, even if they are statistically significant. */
const MIN_CHANGE = 0.03;

export function compare(before: BenchDocument, after: BenchDocument): Comparison {
  // Two figures of the paper may measure the same load, so equal keys are paired in order.
  const unpaired = Map.groupBy(after.rows, rowKey);
  const pairs = before.rows.flatMap((row) => {
    const matchingRow = unpaired.get(rowKey(row))?.shift();
    return matchingRow === undefined ? [] : [[row, matchingRow] as const];
  });
  const metrics = pairs.flatMap(([one, other]) =>
    selectMetrics(one).map((metric) => ({ before: one, after: other, figure: metric })),
  );
  const rows = before.rows.length + after.rows.length;
  const significance = FALSE_POSITIVE_RATE / metrics.length;
  const changes = metrics.map((each): Change => ({ ...each, ...testChange(each, significance) }));
  const hasVerdict = (judgement: ChangeVerdict): boolean =>
    changes.some((each) => each.judgement === judgement);
  const isInconclusive = changes.length === 0 || hasVerdict('unknown');
  return {
    valid: hasVerdict('worse') ? false : isInconclusive ? 'unknown' : true,
    changes,
    unmatched: rows - 2 * pairs.length,
    otherMachine: before.machine !== after.machine,
  };
}

function rowKey(row: Row): string {
  return `${row.session} ${row.store} ${row.durability} ${loadKey(row)}`;
}

function selectMetrics({ rate }: Row): readonly Change['figure'][] {
  return rate === null ? ['perSecond'] : ['p50Ms', 'p99Ms'];
}

/** Tests for a change on a logarithmic scale, because the noise is multiplicative. */
function testChange(
  { before, after, figure }: Pick<Change, 'before' | 'after' | 'figure'>,
  significance: number,
): Pick<Change, 'ratio' | 'judgement'> {
  const old = before[figure];
  const now = after[figure];
  const ratio = now.median / old.median;
  const logs = (values: readonly number[]): number[] =>
    values.map((value) => Math.log(Math.max(value, Number.MIN_VALUE)));
  const pValue = welchPValue(logs(old.all), logs(now.all));
  if (pValue === undefined) return { ratio, judgement: 'unknown' };
  if (pValue >= significance || Math.abs(Math.log(ratio)) < MIN_CHANGE)
    return { ratio, judgement: 'same' };
  const hasIncreased = ratio > 1;
  return { ratio, judgement: hasIncreased === (figure === 'perSecond') ? 'better' : 'worse' };
}
