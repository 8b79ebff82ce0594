/** The two rules of the paper's figures: which measurements are published, and whether they agree with the paper. */
import { median, type Spread } from '../row.ts';
import type { Figure } from './figures.ts';
import type { Comparison, FigurePoint, Ratio } from './ratios.ts';

export type Source = 'simulated' | 'measured';

/** `direction` means that the same side leads as in the paper, but by another factor. */
export type Outcome = 'agrees' | 'direction' | 'disagrees' | 'omitted';

export interface Finding extends Comparison {
  readonly ratio: Ratio;
  readonly outcome: Outcome;
}

export interface Evaluation {
  readonly source: Source;
  readonly findings: readonly Finding[];
  /** The points that may be published. */
  readonly points: readonly FigurePoint[];
  /** The worst outcome of all ratios, or `omitted` if only omitted ratios have that outcome. */
  readonly outcome: Outcome;
}

/** The factor by which a ratio may differ from the paper's. */
export const TOLERANCE = 1.25;
/** The factor below which neither side leads. */
export const TIE = 1.03;
const WORST_FIRST = ['disagrees', 'direction', 'agrees'] as const;

export function evaluate(
  figure: Figure,
  source: Source,
  points: readonly FigurePoint[],
): Evaluation {
  const outcomes = new Set<Outcome>();
  const findings = figure.ratios.flatMap((ratio) => {
    const published = ratio.compare(figure.published);
    return ratio.compare(points).flatMap((comparison): Finding[] => {
      const expected = published.find(({ at }) => at === comparison.at)?.value.median;
      if (expected === undefined) return [];
      const isNoise = source === 'measured' && !isRepeatable(ratio, comparison);
      const outcome = compareWithPaper(ratio, comparison.value.median, expected);
      outcomes.add(outcome);
      return [{ ...comparison, ratio, outcome: isNoise ? 'omitted' : outcome }];
    });
  });
  // Any noise exceeds the effect of a tie, so omitting a ratio must not improve the outcome of its figure.
  const worst = WORST_FIRST.find((each) => outcomes.has(each));
  return {
    source,
    findings,
    points: points.filter((point) =>
      source === 'measured'
        ? isPublishable(point, findings)
        : figure.published.some(({ series }) => series === point.series),
    ),
    outcome: findings.find(({ outcome }) => outcome === worst)?.outcome ?? 'omitted',
  };
}

/** Returns whether the rounds differ by a smaller factor than the effect. One round says nothing about the noise. */
function isRepeatable(ratio: Ratio, { value, points }: Comparison): boolean {
  // A round without any response would count as an enormous effect.
  if (points.some(({ y }) => y.least === 0)) return false;
  return value.all.length > 1 && factor(value.most, value.least) < effect(ratio, value);
}

/** A point in no comparison, such as the middle of a curve, is held to the effects of its series. */
function isPublishable(point: FigurePoint, findings: readonly Finding[]): boolean {
  const own = findings.filter(({ points }) => points.includes(point));
  if (own.length > 0) return own.some(({ outcome }) => outcome !== 'omitted');
  return findings.some(
    ({ outcome, points, ratio, value }) =>
      outcome !== 'omitted' &&
      points.some(({ series }) => series === point.series) &&
      factor(point.y.most, point.y.least) < effect(ratio, value),
  );
}

function compareWithPaper(
  { atLeast, neutral = 1 }: Ratio,
  value: number,
  expected: number,
): Outcome {
  const direction = (x: number): number => (factor(x, neutral) < TIE ? 0 : Math.sign(x - neutral));
  const hasSameDirection = direction(value) === direction(expected);
  // The paper's own plot of ZAB is below its bound at the lowest load.
  const bound = atLeast && Math.min(atLeast, expected);
  const isClose = bound === undefined ? factor(value, expected) <= TOLERANCE : value >= bound;
  if (isClose && (hasSameDirection || expected === neutral)) return 'agrees';
  return hasSameDirection ? 'direction' : 'disagrees';
}

/** Takes the median of the logarithms, because one outlier would dominate the mean of two middle rounds. */
function effect({ neutral = 1 }: Ratio, { all }: Spread): number {
  return factor(Math.exp(median(all.map(Math.log))), neutral);
}

/** Returns the larger number divided by the smaller. */
function factor(a: number, b: number): number {
  return a === b ? 1 : Math.max(a, b) / Math.min(a, b);
}
