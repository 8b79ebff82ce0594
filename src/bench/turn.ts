/** One turn of a store under load: what its clients got, what it cost, and what kept it from more. */
import { availableParallelism } from 'node:os';
import { Histogram } from '../base/histogram.ts';
import type { Generators } from './generators.ts';
import type { Address } from '../harness/cluster/testbed/network.ts';
import type { LoadOrder, LoadReport } from './load/order.ts';
import type { Mix } from './mix.ts';
import { cpuMsOf, machineCpuMs } from './processes.ts';
import type { Store } from './store.ts';

export interface Load {
  readonly mix: Mix;
  /** Connections in all, spread evenly over the nodes. */
  readonly clients: number;
  /** Open requests of each. */
  readonly depth: number;
  /** Open loop: requests a second, over all clients; undefined: a closed loop. */
  readonly rate: number | 'recorded' | undefined;
  /** Cores that each node may use; undefined: as many as there are. */
  readonly cores: number | undefined;
  /** Nodes that will be lost: no write waits for so many. */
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
  /** Answers of each `STEP_MS`. */
  readonly steps: readonly number[];
  /** CPU time by answer, in µs: of all nodes, and of the one that used most; undefined: unknown here. */
  readonly cpuUs: { readonly all: number; readonly busiest: number } | undefined;
  readonly limit: Limit;
}

/** What kept a store from answering more. `clients`: nothing did, they asked for no more. */
export type Limit = 'replicas' | 'generators' | 'machine' | 'clients';

const BUSY = 0.92;

export async function takeTurn(
  store: Store,
  load: Load,
  generators: Generators,
  signal: AbortSignal,
  onStart: () => void = () => {},
): Promise<Turn> {
  const work = { warmMs: load.warmMs, measureMs: load.measureMs };
  const orders = ordersFor(store, load, generators.count, work);
  const processes = await store.limit(load.cores);
  const cpu: CpuTime[] = [];
  const look = (): void => void cpu.push(cpuTimeOf(processes));
  const timers: NodeJS.Timeout[] = [];
  const reports = await generators.run(orders, signal, () => {
    timers.push(setTimeout(look, load.warmMs), setTimeout(look, load.warmMs + load.measureMs));
    onStart();
  });
  for (const timer of timers) clearTimeout(timer);
  return summed(reports, cpu, load);
}

/** Writes every key once. */
export async function fillStore(
  store: Store,
  load: Load,
  generators: Generators,
  signal: AbortSignal,
): Promise<void> {
  await store.limit(undefined);
  await generators.run(ordersFor(store, load, generators.count, 'fill'), signal);
}

function ordersFor(
  { subject, nodes }: Store,
  { mix, clients, depth, rate, losses = 0 }: Load,
  shares: number,
  work: LoadOrder['work'],
): LoadOrder[] {
  const first = subject.firstOnly === true ? nodes.slice(0, 1) : nodes;
  const lines = Array.from({ length: clients }, (_, i) => first[i % first.length] as Address);
  return Array.from({ length: shares }, (_, share) => ({
    speech: subject.speech(nodes.length - losses),
    mix,
    nodes,
    // Neighbours go to different nodes: so each generator has some of all.
    lines: lines.slice((clients * share) / shares, (clients * (share + 1)) / shares),
    depth,
    rate: typeof rate === 'number' ? rate / shares : rate,
    share,
    shares,
    work,
  }));
}

/** CPU time up to a moment, in ms: of each node, and of the whole machine; undefined: unknown here. */
interface CpuTime {
  readonly atMs: number;
  readonly nodes: readonly (number | undefined)[];
  readonly machine: number | undefined;
}

function cpuTimeOf(nodes: readonly (readonly number[])[]): CpuTime {
  return { atMs: performance.now(), nodes: nodes.map(cpuMsOf), machine: machineCpuMs() };
}

/** Cores in use between two moments: by each node, and by the whole machine. */
function coresBetween([from, to]: readonly CpuTime[]) {
  if (from?.machine === undefined || to?.machine === undefined) return undefined;
  const ms = to.atMs - from.atMs;
  const nodes = to.nodes.map((cpu, i) => ((cpu ?? 0) - (from.nodes[i] ?? 0)) / ms);
  return { nodes, machine: (to.machine - from.machine) / ms };
}

function summed(reports: readonly LoadReport[], cpu: readonly CpuTime[], load: Load): Turn {
  const latency = new Histogram();
  for (const report of reports) latency.merge(report.latency);
  const answered = reports.reduce((sum, each) => sum + each.answered, 0);
  const perSecond = (answered * 1000) / load.measureMs;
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
    steps: Array.from(reports[0]?.steps ?? [], (_, step) =>
      reports.reduce((sum, { steps }) => sum + (steps[step] as number), 0),
    ),
    cpuUs: cores && {
      all: us(nodes.reduce((sum, used) => sum + used, 0)),
      busiest: us(Math.max(...nodes)),
    },
    limit: limitOf(
      reports,
      nodes.map((used) => used / Math.min(1, load.cores ?? 1)),
      cores?.machine,
    ),
  };
}

/** `nodes`: the share of its CPU that each used. */
function limitOf(reports: readonly LoadReport[], nodes: readonly number[], machine = 0): Limit {
  if (nodes.some((used) => used >= BUSY)) return 'replicas';
  if (reports.some(({ busy }) => busy >= BUSY)) return 'generators';
  return machine >= BUSY * availableParallelism() ? 'machine' : 'clients';
}
