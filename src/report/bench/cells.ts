/** Formats benchmark rows as table cells. */
import { count, duration } from '../../base/format.ts';
import { REQUEST_KINDS, type RequestKind } from '../../bench/load/requests.ts';
import { formatDistribution } from '../../bench/mix.ts';
import type { Row, Spread } from '../../bench/row.ts';

export const LOAD_COLUMNS = [
  { name: 'replicas', numeric: true },
  { name: 'writes', numeric: true },
  { name: 'keys' },
  { name: 'in flight', numeric: true },
];

export const UNORDERED_REMARK =
  'The built-in store ran with HERMES ORDER OFF, so its requests in flight stand for independent sessions.';

export function loadCells({ nodes, mix, clients, depth }: Row): string[] {
  const writes = mix.rmws > 0 ? `${mix.writes} % + ${mix.rmws} % rmw` : `${mix.writes} %`;
  return [String(nodes), writes, formatDistribution(mix.chosen), `${clients} × ${depth}`];
}

/** Formats the throughput with its spread, and the p50 and p99 latencies. */
export function performanceCells({ perSecond, p50Ms, p99Ms }: Row): string[] {
  const rate = count(Math.round(perSecond.median));
  return [rate, spreadText(perSecond), duration(p50Ms.median), duration(p99Ms.median)];
}

/** Returns the kinds of request that the rows have measured separately. */
export function listKinds(rows: readonly Row[]): RequestKind[] {
  return REQUEST_KINDS.filter((kind) => rows.some(({ byKind }) => byKind?.[kind] !== undefined));
}

/** Formats the p50 and p99 latencies of each kind in ms, such as `0.12/3.4`. */
export function kindCells({ byKind }: Row, kinds: readonly RequestKind[]): string[] {
  const format = ({ median }: Spread): number => Number(median.toPrecision(median < 100 ? 2 : 3));
  return kinds.map((kind) => {
    const latency = byKind?.[kind];
    return latency === undefined ? '' : `${format(latency.p50Ms)}/${format(latency.p99Ms)}`;
  });
}

export function kindHeading(kind: RequestKind): string {
  return `${kind} p50/p99`;
}

/** Formats the CPU time per response, for all replicas and for the busiest. */
export function cpuCells({ cpuUs }: Row): [all: string, busiest: string] {
  return [cpuUs?.all.toPrecision(3) ?? '', cpuUs?.busiest.toPrecision(3) ?? ''];
}

/** Names the bottleneck, in upper case if it was the load generator rather than the store. */
export function limitText({ limit }: Row): string {
  return limit === 'generators' ? 'GENERATOR' : limit;
}

/** Formats half the range as a percentage of the median, such as `±4 %`. */
export function spreadText({ median, least, most, all }: Spread): string {
  if (all.length < 2 || median === 0) return '';
  return `±${Math.max(1, Math.round((50 * (most - least)) / median))} %`;
}
