/** Draws the three standard charts of a Maelstrom test: raw latencies, latency quantiles and throughput. */
import type { TestEvent } from '../../maelstrom/history.ts';
import { roundUp } from '../charts/axis.ts';
import { type Chart, type Series, chartFile } from '../charts/line-chart.ts';
import { quantile } from '../../base/quantile.ts';
import { overTest } from './faults.ts';
import { type Operation, operationsOf } from './operations.ts';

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
  const common = overTest(history);
  const step = roundUp(common.end / STEPS);
  const operations = operationsOf(history).filter(({ end }) => end !== undefined);
  const byF = [...Map.groupBy(operations, ({ invoke }) => invoke.f)].toSorted(([a], [b]) =>
    a < b ? -1 : 1,
  );
  const drawn: Readonly<Record<string, Chart>> = {
    'latency-raw': {
      ...common,
      title: `${workload}: latency of each request`,
      y: 'latency',
      latencies: true,
      series: byF.flatMap(([f, own], shape) =>
        ofEachType(own, (name, color, some) => ({
          name: `${f} ${name}`,
          color,
          shape,
          points: some.map((o) => ({ x: secondsOf(o.invoke), y: latencyOf(o) })),
        })),
      ),
    },
    'latency-quantiles': {
      ...common,
      title: `${workload}: latency quantiles`,
      y: 'latency',
      latencies: true,
      series: byF.flatMap(([f, own], shape) => {
        const steps = inSteps(own, ({ invoke }) => invoke, step);
        return QUANTILES.map(([q, color]): Series => {
          const points = steps.map(([x, some]) => {
            const sorted = some.map(latencyOf).toSorted((a, b) => a - b);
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
      series: byF.flatMap(([f, own], shape) =>
        ofEachType(own, (name, color, some) => {
          const steps = new Map(inSteps(some, ({ invoke, end }) => end ?? invoke, step));
          const points = Array.from({ length: Math.ceil(common.end / step) }, (_, i) => {
            const x = (i + 0.5) * step;
            return { x, y: (steps.get(x)?.length ?? 0) / step };
          });
          return { name: `${f} ${name}`, color, shape, line: 'plain', points };
        }),
      ),
    },
  };
  return new Map(Object.entries(drawn).map(([name, of]) => [`${name}.svg`, chartFile(of)]));
}

function ofEachType(
  operations: readonly Operation[],
  make: (name: string, color: string, some: readonly Operation[]) => Series,
): Series[] {
  return TYPES.flatMap(([type, color]) => {
    const some = operations.filter(({ end }) => end?.type === type);
    return some.length === 0 ? [] : [make(type, color, some)];
  });
}

/** Groups operations into time buckets, each keyed by its midpoint. */
function inSteps(
  operations: readonly Operation[],
  when: (operation: Operation) => TestEvent,
  step: number,
): [middle: number, operations: Operation[]][] {
  const steps = Map.groupBy(operations, (o) => Math.floor(secondsOf(when(o)) / step));
  return [...steps].toSorted(([a], [b]) => a - b).map(([i, some]) => [(i + 0.5) * step, some]);
}

function secondsOf({ time }: TestEvent): number {
  return time / 1e9;
}

function latencyOf({ invoke, end }: Operation): number {
  return ((end?.time ?? invoke.time) - invoke.time) / 1e6;
}
