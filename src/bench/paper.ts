/**
 * The results of the Hermes paper (Katsarakis et al., ASPLOS 2020), for comparison with local measurements. The paper
 * used five 20-core servers, RDMA, a million keys and 32-byte values. The numbers come from its Figures 5 to 9; those
 * not stated in the text were read from the plots.
 */
import type { Row } from './row.ts';

/** The percentages of writes in Figures 5, 6b and 6c, and in Figure 7. */
export const WRITE_RATIOS = [1, 5, 20, 50, 75, 100];
export const SCALING_WRITES = [1, 20];
/** The value sizes of Figure 8, in bytes. */
export const VALUE_SIZES = [32, 256, 1024];

/** The throughput of each protocol, in millions of requests per second. */
interface Throughputs {
  readonly hermes: number;
  readonly craq: number;
  readonly 'zab:local': number;
}

/** The throughputs by write percentage. */
type ByWrites = Readonly<Record<number, Throughputs>>;

const throughputs = (hermes: number, craq: number, zab: number): Throughputs => ({
  hermes,
  craq,
  'zab:local': zab,
});

export const UNIFORM: ByWrites = {
  0: throughputs(985, 985, 985),
  1: throughputs(770, 688, 172),
  5: throughputs(525, 420, 130),
  20: throughputs(260, 186, 76),
  50: throughputs(132, 87, 29),
  75: throughputs(93, 60, 20),
  100: throughputs(72, 46, 16),
};

export const SKEWED: ByWrites = {
  0: throughputs(4183, 4183, 4183),
  1: throughputs(1190, 598, 197),
  5: throughputs(723, 343, 156),
  20: throughputs(223, 102, 63),
  50: throughputs(154, 39, 26),
  75: throughputs(129, 29, 17),
  100: throughputs(127, 22, 15),
};

/** The throughputs with uniform keys, by number of replicas and write percentage. */
export const SIZES: Readonly<Record<number, ByWrites>> = {
  3: { 1: throughputs(512, 464, 132), 20: throughputs(224, 185, 63) },
  5: UNIFORM,
  7: { 1: throughputs(1091, 882, 199), 20: throughputs(279, 119, 37) },
};

/** Figure 6a: pairs of a throughput in millions of requests per second and a p99 latency in µs, at 5 % writes. */
export const TAIL_BY_LOAD: Readonly<Record<string, Readonly<Record<number, number>>>> = {
  hermes: { 29: 5, 111: 7, 178: 10, 321: 27, 446: 47, 525: 69 },
  craq: { 70: 42, 112: 72, 268: 108, 420: 172 },
  'zab:local': { 46: 16, 64: 20, 101: 40, 122: 186 },
};

/** The factor by which the abstract says that Hermes's tail latency is lower. Section 6.3.1 gives it as a lower bound. */
export const TAIL_FACTOR = 3.6;

/** Figure 6b: the latencies in µs for each of `WRITE_RATIOS`, at CRAQ's peak throughput. */
export const UNIFORM_LATENCIES = {
  'hermes read p50': [1, 2, 2, 2, 2],
  'hermes read p99': [3, 4, 4, 4, 4],
  'hermes write p50': [19, 25, 33, 42, 44, 43],
  'hermes write p99': [37, 46, 49, 54, 54, 56],
  'craq read p50': [5, 6, 5, 6, 5],
  'craq read p99': [16, 16, 15, 15, 15],
  'craq write p50': [101, 152, 190, 210, 212, 215],
  'craq write p99': [138, 197, 261, 308, 317, 330],
};

/** Figure 6c: the same with skewed keys. */
export const SKEWED_LATENCIES: typeof UNIFORM_LATENCIES = {
  'hermes read p50': [2, 3, 3, 3, 3],
  'hermes read p99': [15, 30, 44, 54, 59],
  'hermes write p50': [29, 32, 34, 40, 44, 45],
  'hermes write p99': [42, 56, 104, 117, 119, 120],
  'craq read p50': [7, 13, 77, 99, 112],
  'craq read p99': [84, 120, 312, 352, 386],
  'craq write p50': [67, 106, 143, 171, 195, 212],
  'craq write p99': [147, 205, 282, 307, 321, 332],
};

/** Figure 8: the millions of writes per second of Hermes on one thread, by value size. */
export const BY_VALUE_SIZE = { 32: 3.64, 256: 2.49, 1024: 1.18 };

/** Figure 9 at 5 % writes: the millions of requests per second by time in ms. Fourteen samples of 10 ms are zero. */
export const FAILURE = {
  byTime: { 0: 520, 100: 520, 110: 105, 120: 0, 250: 0, 260: 388, 270: 456, 310: 456 },
  outageMs: 140,
  timeoutMs: 150,
};

export const PAPER_RIVALS = ['craq', 'zab:local'] as const;
export type PaperRival = (typeof PAPER_RIVALS)[number];

/**
 * Returns the paper's ratio of Hermes's throughput to another protocol's, or undefined if the paper has no such
 * measurement.
 */
export function paperRatio(
  competitor: PaperRival,
  { nodes, mix, regions }: Pick<Row, 'nodes' | 'mix' | 'regions'>,
): number | undefined {
  if (regions !== undefined || mix.rmws > 0 || mix.chosen === 'latest') return undefined;
  const skewed = mix.chosen === 0.99;
  if (!skewed && mix.chosen !== 'uniform') return undefined;
  if (skewed && nodes !== 5) return undefined;
  const paperResult = (skewed ? SKEWED : SIZES[nodes])?.[mix.writes];
  return paperResult && paperResult.hermes / paperResult[competitor];
}
