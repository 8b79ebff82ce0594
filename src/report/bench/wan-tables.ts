/** Arranges the results of the wide-area comparison in tables, which the terminal, the page and its charts share. */
import { plural } from '../../base/format.ts';
import {
  findLatency,
  type Latency,
  type Selector,
  type WanOperation,
} from '../../bench/wan/latencies.ts';
import type { WanResults } from '../../bench/wan/wan-figures.ts';
import { describePlacement } from '../../cluster/regions/regions.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

/** The latencies of one operation, with a row per store and a column per region or percentage. */
export interface WanTable {
  readonly title: string;
  readonly axis: string;
  readonly columns: readonly string[];
  readonly rows: readonly {
    readonly store: string;
    readonly cells: readonly (Latency | undefined)[];
  }[];
}

const TITLES = { read: 'Reads', write: 'Writes', rmw: 'Read-modify-writes' } as const;

export function tableByRegion(wan: WanResults, operation: WanOperation): WanTable {
  const columns = wan.regions.names;
  const selectors = columns.map(
    (region) => ({ varies: 'conflicts', percent: 0, region, operation }) as const,
  );
  const title = `${TITLES[operation]} without conflicts`;
  return { title, axis: 'region', columns, rows: selectRows(wan, selectors) };
}

/** Returns the table for one region, or for all together if `region` is null. */
export function tableByPercent(
  wan: WanResults,
  operation: WanOperation,
  varies: Selector['varies'],
  region: string | null = null,
): WanTable {
  const rows = wan.rows.filter((row) => row.varies === varies);
  const percents = [...new Set(rows.map(({ percent }) => percent))];
  const axis = varies === 'conflicts' ? 'conflict rate' : varies;
  return {
    title: `${TITLES[operation]} by ${axis}`,
    axis,
    columns: percents.map((percent) => `${percent} %`),
    rows: selectRows(
      wan,
      percents.map((percent) => ({ varies, percent, region, operation })),
    ),
  };
}

export function listStoreNames({ rows }: WanResults): string[] {
  return [...new Set(rows.map(({ store }) => store))];
}

function selectRows(
  wan: WanResults,
  columns: readonly Omit<Selector, 'store'>[],
): WanTable['rows'] {
  return listStoreNames(wan)
    .map((store) => ({
      store,
      cells: columns.map((column) => findLatency(wan.rows, { ...column, store })),
    }))
    .filter(({ cells }) => cells.some((cell) => cell !== undefined));
}

/** Formats the mean and the p99 in ms, such as `72/144`. An asterisk means that some requests failed. */
export function formatCell(latency: Latency | undefined): string {
  if (latency === undefined) return '';
  const format = (ms: number): string => ms.toFixed(ms < 9.95 ? 1 : 0);
  return `${latency.failed > 0 ? '*' : ''}${format(latency.meanMs)}/${format(latency.p99Ms)}`;
}

export function describeSetup({
  regions,
  runtime,
  clientsPerRegion,
  writes,
  rmws,
}: WanResults): string {
  const cluster = describePlacement(regions.names.length, regions, 'replica');
  const clients = `${plural(clientsPerRegion, 'client')} per region`;
  const mix = `${writes} % writes, ${rmws} % read-modify-writes`;
  return `${cluster}, ${isSimulated({ runtime }) ? 'simulated' : 'on real sockets'}; ${clients}, ${mix}`;
}

/** Returns the sentences that are needed to interpret the tables. */
export function listRemarks({ rows, regions }: WanResults): string[] {
  const leaders = rows.flatMap(({ store, leader }) =>
    leader === null ? [] : `${store} in ${leader}`,
  );
  const larger = rows
    .filter(({ nodes }) => nodes !== regions.names.length)
    .map(({ store, nodes }) => `${store} has ${nodes} replicas and commits within one region.`);
  const hasFailures = rows.some(({ latencies }) => latencies.some(({ failed }) => failed > 0));
  return [
    ...(leaders.length > 0 ? [`Leaders: ${[...new Set(leaders)].join(', ')}.`] : []),
    ...new Set(larger),
    ...(hasFailures
      ? ['* Some requests failed or timed out, and count with the time until then.']
      : []),
  ];
}
