/** The ratios between the points of a figure. Unlike absolute numbers, they can be compared across machines. */
import { computeSpread, type Spread } from '../row.ts';

/** A point of a figure: published, simulated or measured. Only a measured one has several rounds. */
export interface FigurePoint {
  readonly series: string;
  readonly x: number;
  readonly y: Spread;
  /** Equal for points whose rounds were interleaved. */
  readonly group?: string | undefined;
  /** On the first point of a series over time, its outage as a multiple of the failure timeout. */
  readonly outage?: Spread;
}

/** One value of a ratio, with the points that it rests on. */
export interface Comparison {
  /** The place in the figure, such as `5 %`. */
  readonly at: string;
  readonly value: Spread;
  readonly points: readonly FigurePoint[];
}

export interface Ratio {
  readonly name: string;
  /** The paper's claim, if that is a lower bound instead of the value in its figure. */
  readonly atLeast?: number;
  /** The value that means "no effect", which is 1 by default. */
  readonly neutral?: number;
  compare(points: readonly FigurePoint[]): Comparison[];
}

/** Divides one series by another at each write ratio. */
export function byWrites(over: string, under: string): Ratio {
  return {
    name: `${over} ÷ ${under}`,
    compare: (points) =>
      select(points, over).flatMap((point) =>
        divide(`${point.x} %`, point, findPoint(points, under, point.x)),
      ),
  };
}

/** Divides a series at one value of x by the same series at another. */
export function alongSeries(series: string, over: number, under: number, unit: string): Ratio {
  const at = `${over} ÷ ${under} ${unit}`;
  return {
    name: series,
    compare: (points) =>
      divide(at, findPoint(points, series, over), findPoint(points, series, under)),
  };
}

/** Divides one series by another at the lowest and the highest throughput that both reach. */
export function atEqualLoads(over: string, under: string, atLeast: number): Ratio {
  return {
    name: `${over} ÷ ${under}`,
    atLeast,
    compare(points) {
      const divideAll = (at: string): Comparison[] =>
        select(points, over).flatMap((point) =>
          divide(at, point, interpolate(points, under, point.x)),
        );
      return [
        ...divideAll('at the lowest load').slice(0, -1).slice(0, 1),
        ...divideAll('at the highest load').slice(-1),
      ];
    },
  };
}

export const OUTAGE: Ratio = {
  name: 'outage ÷ failure timeout',
  // The ratio is expected to be 1, so the effect is the outage itself. Anything up to a tenth of the timeout is none.
  neutral: 0.1,
  compare: (points) =>
    points.flatMap((point) =>
      point.outage === undefined ? [] : [{ at: '5 %', value: point.outage, points: [point] }],
    ),
};

/** Interleaved rounds are divided in pairs. Otherwise, any round could have been compared with any other. */
function divide(at: string, over?: FigurePoint, under?: FigurePoint): Comparison[] {
  if (over === undefined || under === undefined) return [];
  const isPaired = over.group === under.group && over.y.all.length === under.y.all.length;
  const ratios = over.y.all.flatMap((y, round) =>
    (isPaired ? under.y.all.slice(round, round + 1) : under.y.all).map(
      (divisor) => nonZero(y) / nonZero(divisor),
    ),
  );
  return [{ at, value: computeSpread(ratios), points: [over, under] }];
}

/** A round without any response counts as one request per second, so that its ratio is finite. */
function nonZero(y: number): number {
  return y === 0 ? 1 : y;
}

function select(points: readonly FigurePoint[], name: string): FigurePoint[] {
  return points.filter(({ series }) => series === name).toSorted((a, b) => a.x - b.x);
}

function findPoint(
  points: readonly FigurePoint[],
  series: string,
  x: number,
): FigurePoint | undefined {
  return select(points, series).find((point) => point.x === x);
}

/** Returns the point of a series at `x`, or undefined if the series does not reach it. */
function interpolate(
  points: readonly FigurePoint[],
  series: string,
  x: number,
): FigurePoint | undefined {
  const below = select(points, series).findLast((point) => point.x <= x);
  const above = select(points, series).find((point) => point.x >= x);
  if (below === undefined || above === undefined) return undefined;
  if (above.x === x) return above;
  const fraction = (x - below.x) / (above.x - below.x);
  const y = below.y.median + fraction * (above.y.median - below.y.median);
  return { series, x, y: computeSpread([y]) };
}
