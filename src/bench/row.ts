/** Aggregates the measurements of one store under one load over all rounds. */
import { REQUEST_KINDS, type RequestKind } from './load/requests.ts';
import type { Subject } from './subject.ts';
import { type Limit, type Load, mergeHistograms, type Turn } from './turn.ts';

/** The figures of the Hermes paper that `--figures paper` reproduces. */
export type FigureName = '5a' | '5b' | '6a' | '6b' | '6c' | '7' | '8' | '9';

/** The median and range of a set of measurements. */
export interface Spread {
  readonly median: number;
  readonly least: number;
  readonly most: number;
  /** The measurements in their original order. */
  readonly all: readonly number[];
}

/** The latency of one kind of request, in the rounds that had any. */
export interface KindLatency {
  /** The number of requests in all rounds. */
  readonly count: number;
  readonly p50Ms: Spread;
  readonly p99Ms: Spread;
}

export interface Row
  extends
    Pick<Subject, 'durability' | 'reads'>,
    Pick<Load, 'mix' | 'clients' | 'depth' | 'regions'> {
  /**
   * Identifies a set of clusters that ran side by side. Their measurements were interleaved, so they saw the same
   * machine conditions.
   */
  readonly session: number;
  /** With `--figures paper`, the figures that the row belongs to. */
  readonly figures?: readonly FigureName[];
  readonly store: string;
  readonly nodes: number;
  /** Whether the requests in flight on a connection were independent, because it had sent `HERMES ORDER OFF`. */
  readonly unordered?: true;
  /** The open-loop rate in requests per second, `recorded` for a trace's timing, or null for a closed loop. */
  readonly rate: number | 'recorded' | null;
  /** The CPU limit of each node in cores, or null if there is no limit. */
  readonly cores: number | null;
  readonly perSecond: Spread;
  readonly p50Ms: Spread;
  readonly p99Ms: Spread;
  /** The latency percentiles over all rounds. */
  readonly latencyMs: Readonly<Record<string, number>>;
  /** The latency of each kind of request that occurred, if it was measured. */
  readonly byKind?: Readonly<Partial<Record<RequestKind, KindLatency>>>;
  readonly failed: number;
  readonly error: string | null;
  /** The CPU time per response in µs, or null if it is unavailable. */
  readonly cpuUs: { readonly all: number; readonly busiest: number } | null;
  readonly limit: Limit;
}

const PERCENTS = [50, 90, 95, 99, 99.9, 99.99, 100];

export function buildRow(
  session: number,
  subject: Subject,
  nodes: number,
  { mix, clients, depth, rate, cores, regions }: Load,
  turns: readonly Turn[],
): Row {
  const latency = mergeHistograms(turns.map((turn) => turn.latency));
  const cpu = turns.flatMap(({ cpuUs }) => cpuUs ?? []);
  return {
    session,
    store: subject.name,
    durability: subject.durability,
    reads: subject.reads,
    nodes,
    ...(regions !== undefined && { regions }),
    mix,
    clients,
    depth,
    ...(depth > 1 && 'unordered' in subject.wireProtocol(nodes) && { unordered: true }),
    rate: rate ?? null,
    cores: cores ?? null,
    perSecond: computeSpread(turns.map((turn) => turn.perSecond)),
    p50Ms: computeSpread(turns.map((turn) => turn.p50Ms)),
    p99Ms: computeSpread(turns.map((turn) => turn.p99Ms)),
    latencyMs: Object.fromEntries(
      PERCENTS.map((percent) => [percent, rounded(latency.percentile(percent) / 1e6)]),
    ),
    byKind: summarizeKinds(turns),
    failed: turns.reduce((sum, { failed }) => sum + failed, 0),
    error: turns.find(({ error }) => error !== undefined)?.error ?? null,
    cpuUs:
      cpu.length === 0
        ? null
        : {
            all: rounded(median(cpu.map(({ all }) => all))),
            busiest: rounded(median(cpu.map(({ busiest }) => busiest))),
          },
    limit: mostFrequent(turns.map(({ limit }) => limit)),
  };
}

function summarizeKinds(turns: readonly Turn[]): NonNullable<Row['byKind']> {
  const byKind: Partial<Record<RequestKind, KindLatency>> = {};
  for (const [i, kind] of REQUEST_KINDS.entries()) {
    const rounds = turns
      .flatMap((turn) => turn.latencies[i] ?? [])
      .filter(({ count }) => count > 0);
    if (rounds.length === 0) continue;
    const spread = (percent: number): Spread =>
      computeSpread(rounds.map((round) => round.percentile(percent) / 1e6));
    byKind[kind] = { count: mergeHistograms(rounds).count, p50Ms: spread(50), p99Ms: spread(99) };
  }
  return byKind;
}

export function computeSpread(values: readonly number[]): Spread {
  const roundedValues = values.map(rounded);
  return {
    median: rounded(median(roundedValues)),
    least: Math.min(...roundedValues),
    most: Math.max(...roundedValues),
    all: roundedValues,
  };
}

/** Returns the median, averaging the two middle values of an even count. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length / 2;
  const low = Math.ceil(middle) - 1;
  const high = Math.floor(middle);
  return ((sorted[low] as number) + (sorted[high] as number)) / 2;
}

function mostFrequent<T>(values: readonly T[]): T {
  const times = (value: T): number => values.filter((each) => each === value).length;
  return values.toSorted((a, b) => times(b) - times(a))[0] as T;
}

/** Rounds to four significant digits. */
function rounded(x: number): number {
  return Number(x.toPrecision(4));
}
