/** Formats the results of a benchmark as tables for a terminal. */
import { availableParallelism } from 'node:os';
import { count, duration, plural } from '../../base/format.ts';
import type { Crash } from '../../bench/crash.ts';
import { formatMix } from '../../bench/mix.ts';
import type { BenchDocument } from '../../bench/document.ts';
import type { Row } from '../../bench/row.ts';
import { describePlacement } from '../../cluster/regions/regions.ts';
import { aligned } from '../text.ts';
import { storeLabeler } from './bench-charts.ts';
import {
  performanceCells,
  cpuCells,
  kindCells,
  kindHeading,
  limitText,
  listKinds,
  UNORDERED_REMARK,
} from './cells.ts';
import { agreementText } from './paper-text.ts';
import { wanText } from './wan-text.ts';
import { isSimulated } from '../../base/deployment-facts.ts';

/** Formats one table per load, with a row for each store. */
export function benchText(document: BenchDocument): string {
  const { rows, crashes, loadBefore, equalCpu, wan, missing = [] } = document;
  return [
    ...[...Map.groupBy(rows, formatHeading)].flatMap(([head, group]) => [
      head,
      '',
      ...table(group),
      '',
    ]),
    ...(wan === undefined ? [] : wanText(wan)),
    ...crashText(crashes),
    ...agreementText(document),
    ...remarks(rows),
    ...missing.map((text) => `Not measured: ${text}`),
    ...(!(wan && isSimulated(wan)) && loadBefore > availableParallelism() / 2
      ? [
          `The machine was already busy (load average ${loadBefore}), so small differences are unreliable.`,
        ]
      : []),
    ...(typeof equalCpu === 'string'
      ? [`The replicas did not have equal CPU shares: ${equalCpu}.`]
      : []),
  ]
    .join('\n')
    .trimEnd();
}

function formatHeading({ nodes, mix, clients, depth, rate, cores, regions }: Row): string {
  const coresText = cores === null ? '' : ` with ${cores} cores each`;
  const keys = `${count(mix.keys)} keys, ${count(mix.valueBytes)}-byte values`;
  const depthText = depth === 1 ? '' : `, ${depth} requests in flight each`;
  const rateText =
    rate === null
      ? ''
      : rate === 'recorded'
        ? ', recorded timing'
        : `, target ${count(rate)} requests/s`;
  const cluster = `${describePlacement(nodes, regions, 'replica')}${coresText}, ${formatMix(mix)}, ${keys}`;
  return `${cluster}\n${plural(clients, 'client')}${depthText}${rateText}`;
}

function table(rows: readonly Row[]): string[] {
  const kinds = listKinds(rows);
  const numeric = ['ops/s', '', 'p50', 'p99', ...kinds.map(kindHeading), 'CPU µs'];
  const head = ['', ...numeric, 'limit', 'durability'];
  const cells = rows.map((row) => [
    row.store,
    ...performanceCells(row),
    ...kindCells(row, kinds),
    cpuCells(row)[0],
    limitText(row),
    row.durability,
  ]);
  const numericColumns = numeric.map((_, i) => i + 1);
  return aligned([head, ...cells], numericColumns).map((line) => `  ${line}`);
}

function remarks(rows: readonly Row[]): string[] {
  const limits = new Set(rows.map(({ limit }) => limit));
  const failed = rows.filter((row) => row.failed > 0);
  return [
    ...(rows.some((row) => row.unordered) ? [UNORDERED_REMARK] : []),
    ...(limits.has('generators')
      ? ['GENERATOR: the load generators were saturated, so the store can go faster.']
      : []),
    ...(limits.has('machine')
      ? ['machine: all cores were busy, including with clients and other programs.']
      : []),
    ...failed.map(
      ({ store, failed: n, error }) =>
        `${store}: ${plural(n, 'request')} failed; first error: ${error}`,
    ),
  ];
}

const BLOCKS = ' ▁▂▃▄▅▆▇█';
const WIDTH = 64;

/** Formats each store's throughput during a node failure as a sparkline. */
function crashText(crashes: readonly Crash[]): string[] {
  const [first] = crashes;
  if (first === undefined) return [];
  const label = storeLabeler(crashes);
  const { victim, nodes } = first;
  const subject = victim === 'leader' ? 'the leader' : 'a follower';
  return [
    `${plural(nodes, 'replica')}; ${subject} is killed at ✘ and restarted at ↑`,
    ...crashes.flatMap((crash) => ['', ...formatCrash(crash, label(crash))]),
    '',
  ];
}

function formatCrash(crash: Crash, store: string): string[] {
  const { outageMs, before, after, steps, stepMs, killedMs, revivedMs } = crash;
  const range = `${duration(outageMs.least)} to ${duration(outageMs.most)}`;
  const spread = outageMs.all.length > 1 ? ` (${range})` : '';
  const total = steps.length * stepMs;
  const at = (ms: number): number => Math.floor((ms / total) * WIDTH);
  const marks = ' '.repeat(at(killedMs)) + '✘'.padEnd(at(revivedMs) - at(killedMs)) + '↑';
  return [
    `  ${store}: outage ${duration(outageMs.median)}${spread}; ${count(before)} ops/s before, ${count(after)} while the replica was down`,
    `  ${sparkline(steps)}`,
    `  ${marks}`,
  ];
}

function sparkline(steps: readonly number[]): string {
  const means = Array.from({ length: WIDTH }, (_, i) => {
    const from = Math.floor((i * steps.length) / WIDTH);
    const part = steps.slice(from, Math.max(from + 1, ((i + 1) * steps.length) / WIDTH));
    return part.reduce((sum, each) => sum + each, 0) / part.length;
  });
  const max = Math.max(1, ...means);
  return means.map((mean) => BLOCKS[Math.ceil((mean / max) * (BLOCKS.length - 1))]).join('');
}
