/** The load that is applied to a store during one measurement. */
import { availableParallelism } from 'node:os';
import { Histogram } from '../base/histogram.ts';
import type { Generators } from './generators.ts';
import type { Address } from '../cluster/driver.ts';
import type { Regions } from '../cluster/regions/regions.ts';
import type { LoadOrder, LoadReport } from './load/order.ts';
import { REQUEST_KINDS } from './load/requests.ts';
import type { Mix } from './mix.ts';
import { readCpuMs, machineCpuMs } from './processes.ts';
import type { Store } from './store.ts';

export interface Load {
  readonly mix: Mix;
  /** The total number of connections, spread evenly over the nodes. */
  readonly clients: number;
  /** The number of requests in flight per connection. */
  readonly depth: number;
  /** The total open-loop rate in requests per second, or undefined for a closed loop. */
  readonly rate: number | 'recorded' | undefined;
  /** The CPU limit of each node in cores, or undefined for no limit. */
  readonly cores: number | undefined;
  /** The round-trip times between the nodes. Each client is in its node's region. */
  readonly regions?: Regions;
  /** The number of nodes that will be killed, which writes must not wait for. */
  readonly losses?: number;
  readonly warmMs: number;
  readonly measureMs: number;
}

export interface Turn {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failed: number;
  readonly error: string | undefined;
  readonly latency: Histogram;
  /** The latencies for each of `REQUEST_KINDS`. */
  readonly latencies: readonly Histogram[];
  /** The number of responses in each interval of `STEP_MS`. */
  readonly steps: readonly number[];
  /** The CPU time per response in µs, for all nodes and for the busiest one, if it is available. */
  readonly cpuUs: { readonly all: number; readonly busiest: number } | undefined;
  readonly limit: Limit;
}

/** The bottleneck of a measurement. `clients` means that nothing was saturated and the clients offered no more load. */
export type Limit = 'replicas' | 'generators' | 'machine' | 'clients';

const SATURATED = 0.92;

export async function measureOnce(
  store: Store,
  load: Load,
  generators: Generators,
  signal: AbortSignal,
  onStart: () => void = () => {},
): Promise<Turn> {
  const work = { warmMs: load.warmMs, measureMs: load.measureMs };
  const orders = buildOrders(store, load, generators.count, work);
  const processes = await store.limit(load.cores);
  const cpu: CpuTime[] = [];
  const sampleCpu = (): void => void cpu.push(readCpuTime(processes));
  const timers: NodeJS.Timeout[] = [];
  const reports = await generators.run(orders, signal, () => {
    timers.push(
      setTimeout(sampleCpu, load.warmMs),
      setTimeout(sampleCpu, load.warmMs + load.measureMs),
    );
    onStart();
  });
  for (const timer of timers) clearTimeout(timer);
  return mergeReports(reports, cpu, load);
}

/** Writes every key once, so that reads during the measurement find a value. */
export async function fillStore(
  store: Store,
  load: Load,
  generators: Generators,
  signal: AbortSignal,
): Promise<void> {
  await store.limit(undefined);
  await generators.run(buildOrders(store, load, generators.count, 'fill'), signal);
}

function buildOrders(
  { subject, nodes }: Store,
  { mix, clients, depth, rate, losses = 0 }: Load,
  shares: number,
  work: LoadOrder['work'],
): LoadOrder[] {
  const first = subject.firstOnly === true ? nodes.slice(0, 1) : nodes;
  const lines = Array.from({ length: clients }, (_, i) => first[i % first.length] as Address);
  return Array.from({ length: shares }, (_, share) => ({
    wireProtocol: subject.wireProtocol(nodes.length - losses),
    mix,
    nodes,
    // Adjacent connections go to different nodes, so each generator covers all of them.
    lines: lines.slice((clients * share) / shares, (clients * (share + 1)) / shares),
    depth,
    rate: typeof rate === 'number' ? rate / shares : rate,
    share,
    shares,
    work,
  }));
}

/** A sample of the cumulative CPU time of each node and of the machine, in ms, where it is available. */
interface CpuTime {
  readonly atMs: number;
  readonly nodes: readonly (number | undefined)[];
  readonly machine: number | undefined;
}

function readCpuTime(nodes: readonly (readonly number[])[]): CpuTime {
  return { atMs: performance.now(), nodes: nodes.map(readCpuMs), machine: machineCpuMs() };
}

/** Returns the average cores used by each node and by the machine between two samples. */
function coresBetween([from, to]: readonly CpuTime[]) {
  if (from?.machine === undefined || to?.machine === undefined) return undefined;
  const ms = to.atMs - from.atMs;
  const nodes = to.nodes.map((cpu, i) => ((cpu ?? 0) - (from.nodes[i] ?? 0)) / ms);
  return { nodes, machine: (to.machine - from.machine) / ms };
}

function mergeReports(reports: readonly LoadReport[], cpu: readonly CpuTime[], load: Load): Turn {
  const latencies = REQUEST_KINDS.map((_, kind) =>
    mergeHistograms(reports.flatMap((report) => report.latencies[kind] ?? [])),
  );
  const latency = mergeHistograms(latencies);
  const responses = reports.reduce((sum, each) => sum + each.responses, 0);
  const perSecond = (responses * 1000) / load.measureMs;
  const cores = coresBetween(cpu);
  const us = (used: number): number => (used * 1e6) / Math.max(1, perSecond);
  const nodes = cores?.nodes ?? [];
  return {
    perSecond,
    p50Ms: latency.percentile(50) / 1e6,
    p99Ms: latency.percentile(99) / 1e6,
    failed: reports.reduce((sum, { failed }) => sum + failed, 0),
    error: reports.find(({ error }) => error !== undefined)?.error,
    latency,
    latencies,
    steps: Array.from(reports[0]?.steps ?? [], (_, step) =>
      reports.reduce((sum, { steps }) => sum + (steps[step] as number), 0),
    ),
    cpuUs: cores && {
      all: us(nodes.reduce((sum, used) => sum + used, 0)),
      busiest: us(Math.max(...nodes)),
    },
    limit: findBottleneck(
      reports,
      nodes.map((used) => used / Math.min(1, load.cores ?? 1)),
      cores?.machine,
    ),
  };
}

export function mergeHistograms(parts: LoadReport['latencies']): Histogram {
  const merged = new Histogram();
  for (const part of parts) merged.merge(part);
  return merged;
}

/** Finds the bottleneck. `nodes` holds the fraction of its CPU limit that each node used. */
function findBottleneck(
  reports: readonly LoadReport[],
  nodes: readonly number[],
  machine = 0,
): Limit {
  if (nodes.some((used) => used >= SATURATED)) return 'replicas';
  if (reports.some(({ busy }) => busy >= SATURATED)) return 'generators';
  return machine >= SATURATED * availableParallelism() ? 'machine' : 'clients';
}
