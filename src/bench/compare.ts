/** Compares two benchmark results and finds the changes that exceed the noise. */
import type { BenchDocument } from './document.ts';
import { loadKey } from './ratio.ts';
import type { Row } from './row.ts';
import { chanceOf } from './welch.ts';

export type Judgement = 'better' | 'worse' | 'same' | 'unknown';

export interface Change {
  readonly before: Row;
  readonly after: Row;
  /** The compared metric: throughput for a closed loop, or a latency for an open loop, whose throughput is fixed. */
  readonly figure: 'perSecond' | 'p50Ms' | 'p99Ms';
  /** The new median divided by the old one. */
  readonly ratio: number;
  /** The outcome, which is `unknown` if there are too few rounds to distinguish a change from noise. */
  readonly judgement: Judgement;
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

/** The acceptable probability that comparing two equal stores reports a change in any metric. */
const FALSE_ALARMS = 0.02;
/** Relative changes below this threshold are ignored, even if they are statistically significant. */
const LEAST_CHANGE = 0.03;

export function compare(before: BenchDocument, after: BenchDocument): Comparison {
  const pairs = before.rows.flatMap((row) => {
    const same = after.rows.find((other) => keyOf(other) === keyOf(row));
    return same === undefined ? [] : [[row, same] as const];
  });
  const figures = pairs.flatMap(([one, other]) =>
    figuresOf(one).map((figure) => ({ before: one, after: other, figure })),
  );
  const rows = before.rows.length + after.rows.length;
  const alarm = FALSE_ALARMS / figures.length;
  const changes = figures.map((each): Change => ({ ...each, ...judged(each, alarm) }));
  const has = (judgement: Judgement): boolean =>
    changes.some((each) => each.judgement === judgement);
  const doubt = changes.length === 0 || has('unknown');
  return {
    valid: has('worse') ? false : doubt ? 'unknown' : true,
    changes,
    unmatched: rows - 2 * pairs.length,
    otherMachine: before.machine !== after.machine,
  };
}

function keyOf(row: Row): string {
  return `${row.session} ${row.store} ${row.durability} ${loadKey(row)}`;
}

function figuresOf({ rate }: Row): readonly Change['figure'][] {
  return rate === null ? ['perSecond'] : ['p50Ms', 'p99Ms'];
}

/** Tests for a change on a logarithmic scale, because the noise is multiplicative. */
function judged(
  { before, after, figure }: Pick<Change, 'before' | 'after' | 'figure'>,
  alarm: number,
): Pick<Change, 'ratio' | 'judgement'> {
  const [old, now] = [before[figure], after[figure]];
  const ratio = now.median / old.median;
  const logs = (values: readonly number[]): number[] =>
    values.map((value) => Math.log(Math.max(value, Number.MIN_VALUE)));
  const chance = chanceOf(logs(old.all), logs(now.all));
  if (chance === undefined) return { ratio, judgement: 'unknown' };
  if (chance >= alarm || Math.abs(Math.log(ratio)) < LEAST_CHANGE)
    return { ratio, judgement: 'same' };
  const more = ratio > 1;
  return { ratio, judgement: more === (figure === 'perSecond') ? 'better' : 'worse' };
}
