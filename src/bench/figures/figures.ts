/** The figures of the Hermes paper: what each one plots, the paper's points, and the ratios that are compared. */
import * as paper from '../paper.ts';
import { computeSpread, type FigureName, type Spread } from '../row.ts';
import {
  alongSeries,
  atEqualLoads,
  byWrites,
  type FigurePoint,
  OUTAGE,
  type Ratio,
} from './ratios.ts';

/** One store under one load, whether it was simulated or measured. */
export interface Sample {
  readonly store: string;
  readonly nodes: number;
  readonly writes: number;
  readonly valueBytes?: number;
  /** The offered load in requests per second, which equals the throughput in a closed loop. */
  readonly load: number;
  readonly perSecond: Spread;
  /** The latencies in µs, by names such as `all p99` and `read p50`. */
  readonly latencies: ReadonlyMap<string, Spread>;
}

export interface Figure {
  readonly name: FigureName;
  readonly title: string;
  /** What the paper concludes from the figure. */
  readonly claim: string;
  readonly x: string;
  /** Whether x has a few chosen values, which are spaced evenly. */
  readonly hasSteps: boolean;
  readonly y: 'throughput' | 'latency';
  readonly published: readonly FigurePoint[];
  readonly ratios: readonly Ratio[];
  /** Returns the series and the position of a sample. By default, they are its store and its write ratio. */
  locate?(sample: Sample): { readonly series: string; readonly x: number };
  /** Returns the y values of a sample, each with a suffix for the series. The default is the throughput. */
  plot?(sample: Sample): readonly (readonly [suffix: string, y: Spread | undefined])[];
}

const MILLION = 1e6;
export const STORES = ['hermes', ...paper.PAPER_RIVALS] as const;

function point(series: string, x: number | string, y: number): FigurePoint {
  return { series, x: Number(x), y: computeSpread([y]) };
}

function throughputFigure(name: '5a' | '5b', keys: string, claim: string): Figure {
  return {
    name,
    title: `Throughput by write ratio, ${keys} keys`,
    claim,
    x: 'writes (%)',
    hasSteps: true,
    y: 'throughput',
    published: Object.entries(name === '5a' ? paper.UNIFORM : paper.SKEWED).flatMap(
      ([writes, result]) => STORES.map((store) => point(store, writes, MILLION * result[store])),
    ),
    ratios: paper.PAPER_RIVALS.map((rival) => byWrites('hermes', rival)),
  };
}

function latencyFigure(name: '6b' | '6c', keys: string, claim: string): Figure {
  const published = name === '6b' ? paper.UNIFORM_LATENCIES : paper.SKEWED_LATENCIES;
  return {
    name,
    title: `Read and write latency by write ratio, ${keys} keys`,
    claim,
    x: 'writes (%)',
    hasSteps: true,
    y: 'latency',
    published: Object.entries(published).flatMap(([series, values]) =>
      values.map((us, i) => point(series, paper.WRITE_RATIOS[i] as number, us)),
    ),
    ratios: [
      ...['write p50', 'write p99', 'read p99'].map((y) => byWrites(`craq ${y}`, `hermes ${y}`)),
      ...['hermes', 'craq'].map((store) => byWrites(`${store} write p50`, `${store} read p50`)),
    ],
    plot: ({ latencies }) =>
      ['read p50', 'read p99', 'write p50', 'write p99'].map((y) => [` ${y}`, latencies.get(y)]),
  };
}

const TAIL_LATENCY: Figure = {
  name: '6a',
  title: 'Tail latency (p99) by throughput, 5 % writes',
  claim: `At the same throughput, the tail latency of Hermes is at least ${paper.TAIL_FACTOR} times lower than that of CRAQ and ZAB, because the tail consists of writes.`,
  x: 'requests per second',
  hasSteps: false,
  y: 'latency',
  published: Object.entries(paper.TAIL_BY_LOAD).flatMap(([store, byLoad]) =>
    Object.entries(byLoad).map(([load, us]) => point(store, MILLION * Number(load), us)),
  ),
  ratios: paper.PAPER_RIVALS.map((rival) => atEqualLoads(rival, 'hermes', paper.TAIL_FACTOR)),
  locate: ({ store, load }) => ({ series: store, x: load }),
  plot: ({ latencies }) => [['', latencies.get('all p99')]],
};

const scalingSeries = (store: string, writes: number): string => `${store}, ${writes} % writes`;

const SCALING: Figure = {
  name: '7',
  title: 'Throughput by number of replicas',
  claim:
    'With 1 % writes, Hermes scales almost linearly. With 20 % writes, it still gains from more replicas, whereas CRAQ and ZAB lose.',
  x: 'replicas',
  hasSteps: true,
  y: 'throughput',
  published: paper.SCALING_WRITES.flatMap((writes) =>
    Object.entries(paper.SIZES).flatMap(([nodes, results]) =>
      STORES.map((store) =>
        point(scalingSeries(store, writes), nodes, MILLION * results[writes]![store]),
      ),
    ),
  ),
  ratios: paper.SCALING_WRITES.flatMap((writes) =>
    STORES.map((store) => alongSeries(scalingSeries(store, writes), 7, 3, 'replicas')),
  ),
  locate: ({ store, writes, nodes }) => ({ series: scalingSeries(store, writes), x: nodes }),
};

const VALUE_SIZE: Figure = {
  name: '8',
  title: 'Write throughput by value size',
  claim:
    'On one thread, Hermes writes values of 1 KB at a third of the rate of 32-byte values. The paper also compares it with Derecho, which is not implemented here.',
  x: 'value size (bytes)',
  hasSteps: true,
  y: 'throughput',
  published: Object.entries(paper.BY_VALUE_SIZE).map(([bytes, y]) =>
    point('hermes', bytes, MILLION * y),
  ),
  ratios: [256, 1024].map((bytes) => alongSeries('hermes', 32, bytes, 'bytes')),
  locate: ({ store, valueBytes = 0 }) => ({ series: store, x: valueBytes }),
};

const FAILURE: Figure = {
  name: '9',
  title: 'Throughput during the failure of a replica, 5 % writes',
  claim: `Writes wait for the failed replica, so throughput is zero until the failure timeout (${paper.FAILURE.timeoutMs} ms in the paper) has removed it, and then recovers at once.`,
  x: 'time (ms)',
  hasSteps: false,
  y: 'throughput',
  published: Object.entries(paper.FAILURE.byTime).map(([ms, y], i) => ({
    ...point('hermes', ms, MILLION * y),
    ...(i === 0 && { outage: computeSpread([paper.FAILURE.outageMs / paper.FAILURE.timeoutMs]) }),
  })),
  ratios: [OUTAGE],
};

export const FIGURES: readonly Figure[] = [
  throughputFigure(
    '5a',
    'uniform',
    'Without writes, the three protocols are equal. With writes, Hermes is the fastest, its lead over CRAQ grows with the write ratio, and ZAB is limited by its leader.',
  ),
  throughputFigure(
    '5b',
    'skewed',
    "Skew widens the lead over CRAQ, because reads of a key that is being written go to CRAQ's tail.",
  ),
  TAIL_LATENCY,
  latencyFigure(
    '6b',
    'uniform',
    'Reads are local in both protocols. A write takes one round trip in Hermes, but traverses the whole chain in CRAQ.',
  ),
  latencyFigure(
    '6c',
    'skewed',
    'A read of a popular key may wait for one write in Hermes. In CRAQ, it queues at the tail, which also raises the median.',
  ),
  SCALING,
  VALUE_SIZE,
  FAILURE,
];
