/** Builds the charts of a benchmark, one for each parameter that varied while the others were constant. */
import { type Crash, throughputOverTime } from '../../bench/crash.ts';
import { formatDistribution } from '../../bench/mix.ts';
import { loadKey } from '../../bench/ratio.ts';
import type { Row, Spread } from '../../bench/row.ts';
import { type Chart, type Point, type Series, seriesColor } from '../charts/line-chart.ts';

/** The parameter on a chart's x axis. */
interface Axis {
  readonly name: string;
  /** Whether rows from different benchmark sessions share a chart, which is necessary to compare cluster sizes. */
  readonly across?: boolean;
  of(row: Row): number;
  /** Returns the row with this parameter cleared. Rows that are then equal share a chart. */
  without(row: Row): Row;
  title(row: Row): string;
}

const keysText = ({ mix }: Row): string =>
  mix.chosen === 'uniform' ? 'uniform keys' : `${formatDistribution(mix.chosen)} keys`;

const AXES: readonly Axis[] = [
  {
    name: 'writes (%)',
    of: ({ mix }) => mix.writes,
    without: (row) => ({ ...row, mix: { ...row.mix, writes: 0 } }),
    title: (row) => `${row.nodes} replicas, ${keysText(row)}`,
  },
  {
    name: 'replicas',
    across: true,
    of: ({ nodes }) => nodes,
    without: (row) => ({ ...row, nodes: 0 }),
    title: (row) => `${row.mix.writes} % writes, ${keysText(row)}`,
  },
  {
    name: 'requests in flight per client',
    of: ({ depth }) => depth,
    without: (row) => ({ ...row, depth: 0 }),
    title: (row) => `${row.nodes} replicas, ${row.mix.writes} % writes, ${keysText(row)}`,
  },
];

type StoreIdentity = Pick<Row, 'store' | 'durability'>;

/** Returns a function that labels a store, adding its durability if it was measured with more than one. */
export function storeLabeler(rows: readonly StoreIdentity[]): (row: StoreIdentity) => string {
  return (row) =>
    rows.some(({ store, durability }) => store === row.store && durability !== row.durability)
      ? `${row.store}, ${row.durability}`
      : row.store;
}

export function benchCharts(rows: readonly Row[]): readonly Chart[] {
  const closedLoopRows = rows.filter(({ rate }) => rate === null);
  return [
    ...AXES.flatMap((axis) => throughput(closedLoopRows, rows, axis)),
    ...latency(rows, 'median', ({ p50Ms }) => p50Ms),
    ...latency(rows, 'p99', ({ p99Ms }) => p99Ms),
  ];
}

function throughput(closedLoopRows: readonly Row[], all: readonly Row[], axis: Axis): Chart[] {
  const stores = new Set(all.map(({ store }) => store)).size;
  const key = (row: Row): string =>
    `${axis.across === true ? '' : row.session} ${loadKey(axis.without(row))}`;
  return groups(closedLoopRows, key).flatMap((group) => {
    const series = buildSeries(group, all, (row) => point(axis.of(row), row.perSecond));
    // If several stores were measured, a chart with only one of them is omitted.
    if (series.length < Math.min(2, stores)) return [];
    const title = axis.title(group[0] as Row);
    return [{ title, x: axis.name, y: 'operations per second', series, end: 'steps' }];
  });
}

function latency(rows: readonly Row[], title: string, of: (row: Row) => Spread): Chart[] {
  const openLoopRows = rows.filter(({ rate }) => rate !== null);
  return groups(openLoopRows, (row) => `${row.session} ${loadKey({ ...row, rate: 0 })}`).flatMap(
    (group) => {
      const series = buildSeries(group, rows, (row) => point(row.perSecond.median, of(row)));
      const { mix, nodes } = group[0] as Row;
      if (series.length === 0) return [];
      return [
        {
          title: `Latency, ${title}: ${nodes} replicas, ${mix.writes} % writes`,
          x: 'operations per second',
          y: 'latency',
          latencies: true,
          series,
        },
      ];
    },
  );
}

export function crashCharts(crashes: readonly Crash[]): readonly Chart[] {
  const label = storeLabeler(crashes);
  return crashes.map((crash, i) => {
    const { victim, killedMs, revivedMs } = crash;
    const store = label(crash);
    const points = throughputOverTime(crash).map(({ ms, perSecond }) => ({
      x: ms / 1000,
      y: perSecond,
    }));
    return {
      title: `${store}: ${victim} crash`,
      x: 'seconds',
      y: 'operations per second',
      series: [{ name: store, color: seriesColor(i), line: 'plain', points }],
      faults: [{ kind: 'kill', name: 'killed', from: killedMs / 1000, to: revivedMs / 1000 }],
    };
  });
}

/** Builds one series per store, omitting those with fewer than two points. */
function buildSeries(
  group: readonly Row[],
  all: readonly Row[],
  of: (row: Row) => Point,
): Series[] {
  const label = storeLabeler(all);
  const order = [...new Set(all.map(label))];
  return groups(group, label)
    .map((row): Series => {
      const name = label(row[0] as Row);
      const shape = order.indexOf(name);
      const points = sorted(onePerX(row.map(of)));
      return { name, color: seriesColor(shape), shape, line: 'plain', points };
    })
    .filter(({ points }) => new Set(points.map(({ x }) => x)).size > 1);
}

/** Keeps only the first point for each x. */
function onePerX(points: readonly Point[]): Point[] {
  return points.filter(({ x }, i) => points.findIndex((each) => each.x === x) === i);
}

export function point(x: number, { median, least, most }: Spread): Point {
  return { x, y: median, least, most };
}

function sorted(points: readonly Point[]): Point[] {
  return points.toSorted((a, b) => a.x - b.x);
}

function groups<T>(items: readonly T[], key: (item: T) => string): T[][] {
  return [...Map.groupBy(items, key).values()];
}
