/** Draws the three standard charts of a Maelstrom test: raw latencies, latency quantiles and throughput. */
import type { TestEvent } from '../../maelstrom/history.ts';
import { roundUp } from '../charts/axis.ts';
import { type Chart, type Series, chartFile } from '../charts/line-chart.ts';
import { quantile } from '../../base/quantile.ts';
import { testTimeAxis } from './faults.ts';
import { type Operation, pairOperations } from './operations.ts';

/** The outcomes with Maelstrom's colours: blue, orange and pink. */
const TYPES = [
  ['ok', 'line'],
  ['info', 'pause'],
  ['fail', 'partition'],
] as const;

const QUANTILES = [
  [0.5, 'line'],
  [0.95, 'disconnect'],
  [0.99, 'pause'],
  [1, 'partition'],
] as const;

/** The number of time buckets. */
const STEPS = 30;

/** Returns the charts by file name. */
export function graphs(
  workload: string,
  history: readonly TestEvent[],
): ReadonlyMap<string, string> {
  const common = testTimeAxis(history);
  const step = roundUp(common.end / STEPS);
  const operations = pairOperations(history).filter(({ end }) => end !== undefined);
  const byF = [...Map.groupBy(operations, ({ invoke }) => invoke.f)].toSorted(([a], [b]) =>
    a < b ? -1 : 1,
  );
  const charts: Readonly<Record<string, Chart>> = {
    'latency-raw': {
      ...common,
      title: `${workload}: latency of each request`,
      y: 'latency',
      latencies: true,
      series: byF.flatMap(([f, ofFunction], shape) =>
        seriesByOutcome(ofFunction, (name, color, group) => ({
          name: `${f} ${name}`,
          color,
          shape,
          points: group.map((o) => ({ x: timeSeconds(o.invoke), y: latencyMs(o) })),
        })),
      ),
    },
    'latency-quantiles': {
      ...common,
      title: `${workload}: latency quantiles`,
      y: 'latency',
      latencies: true,
      series: byF.flatMap(([f, ofFunction], shape) => {
        const steps = bucketByTime(ofFunction, ({ invoke }) => invoke, step);
        return QUANTILES.map(([q, color]): Series => {
          const points = steps.map(([x, group]) => {
            const sorted = group.map(latencyMs).toSorted((a, b) => a - b);
            return { x, y: quantile(sorted, q) ?? 0 };
          });
          return { name: `${f} ${q}`, color, shape, line: 'plain', points };
        });
      }),
    },
    rate: {
      ...common,
      title: `${workload}: throughput`,
      y: 'operations per second',
      series: byF.flatMap(([f, ofFunction], shape) =>
        seriesByOutcome(ofFunction, (name, color, group) => {
          const steps = new Map(bucketByTime(group, ({ invoke, end }) => end ?? invoke, step));
          const points = Array.from({ length: Math.ceil(common.end / step) }, (_, i) => {
            const x = (i + 0.5) * step;
            return { x, y: (steps.get(x)?.length ?? 0) / step };
          });
          return { name: `${f} ${name}`, color, shape, line: 'plain', points };
        }),
      ),
    },
  };
  return new Map(Object.entries(charts).map(([name, of]) => [`${name}.svg`, chartFile(of)]));
}

function seriesByOutcome(
  operations: readonly Operation[],
  make: (name: string, color: string, group: readonly Operation[]) => Series,
): Series[] {
  return TYPES.flatMap(([type, color]) => {
    const group = operations.filter(({ end }) => end?.type === type);
    return group.length === 0 ? [] : [make(type, color, group)];
  });
}

/** Groups operations into time buckets, each keyed by its midpoint. */
function bucketByTime(
  operations: readonly Operation[],
  when: (operation: Operation) => TestEvent,
  step: number,
): [middle: number, operations: Operation[]][] {
  const steps = Map.groupBy(operations, (o) => Math.floor(timeSeconds(when(o)) / step));
  return [...steps].toSorted(([a], [b]) => a - b).map(([i, group]) => [(i + 0.5) * step, group]);
}

function timeSeconds({ time }: TestEvent): number {
  return time / 1e9;
}

function latencyMs({ invoke, end }: Operation): number {
  return ((end?.time ?? invoke.time) - invoke.time) / 1e6;
}
