/** Turns the simulated and the measured results of a benchmark into the points of a figure. */
import { MEMBERSHIP_TIMING } from '../../kv/protocols/membership/timing.ts';
import { type Crash, throughputOverTime } from '../crash.ts';
import type { BenchDocument } from '../document.ts';
import { loadKey } from '../ratio.ts';
import { computeSpread, type Row, type Spread } from '../row.ts';
import type { SimulatedRow } from '../simulated/results.ts';
import { type Figure, type Sample, STORES } from './figures.ts';
import type { FigurePoint } from './ratios.ts';

/** Returns whether the paper measured this store. None of its stores syncs to disk. */
export function isPaperStore({ store, durability }: Row): boolean {
  return STORES.some((each) => each === store) && durability !== 'synced to disk';
}

export function measuredPoints(figure: Figure, { rows, crashes }: BenchDocument): FigurePoint[] {
  if (figure.name === '9') return crashes.flatMap(crashPoints);
  return rows
    .filter((row) => isPaperStore(row) && row.figures?.includes(figure.name))
    .flatMap((row) => plot(figure, fromMeasured(row), `${row.session} ${loadKey(row)}`));
}

export function simulatedPoints(figure: Figure, document: BenchDocument): FigurePoint[] {
  return selectSimulated(figure, document).flatMap((row) => plot(figure, fromSimulated(row)));
}

/** Returns the simulated messages per request at the busiest node, over the figure's x axis. */
export function messagePoints(figure: Figure, document: BenchDocument): FigurePoint[] {
  return selectSimulated(figure, document).map((row) => ({
    ...locate(figure, fromSimulated(row)),
    y: computeSpread([row.busiestMessages]),
  }));
}

function selectSimulated({ name }: Figure, { simulated }: BenchDocument): SimulatedRow[] {
  return simulated?.rows.filter(({ figure }) => figure === name) ?? [];
}

function locate(figure: Figure, sample: Sample): Pick<FigurePoint, 'series' | 'x'> {
  return figure.locate?.(sample) ?? { series: sample.store, x: sample.writes };
}

function plot(figure: Figure, sample: Sample, group?: string): FigurePoint[] {
  const { series, x } = locate(figure, sample);
  return (figure.plot?.(sample) ?? [['', sample.perSecond] as const]).flatMap(([suffix, y]) =>
    y === undefined ? [] : [{ series: series + suffix, x, y, group }],
  );
}

function fromMeasured(row: Row): Sample {
  const { store, nodes, mix, rate, perSecond } = row;
  const toUs = ({ all }: Spread): Spread => computeSpread(all.map((ms) => 1000 * ms));
  const latencies = new Map<string, Spread>();
  for (const [kind, { p50Ms, p99Ms }] of Object.entries({ all: row, ...row.byKind }))
    latencies.set(`${kind} p50`, toUs(p50Ms)).set(`${kind} p99`, toUs(p99Ms));
  const load = typeof rate === 'number' ? rate : perSecond.median;
  return {
    store,
    nodes,
    writes: mix.writes,
    valueBytes: mix.valueBytes,
    load,
    perSecond,
    latencies,
  };
}

function fromSimulated({ store, nodes, writes, perSecond, latency }: SimulatedRow): Sample {
  const latencies = new Map<string, Spread>();
  for (const [kind, { p50Us, p99Us }] of Object.entries(latency))
    latencies.set(`${kind} p50`, computeSpread([p50Us])).set(`${kind} p99`, computeSpread([p99Us]));
  return {
    store,
    nodes,
    writes,
    load: perSecond,
    perSecond: computeSpread([perSecond]),
    latencies,
  };
}

/** Like the paper's figure, the points end before the replica is restarted. */
function crashPoints(crash: Crash): FigurePoint[] {
  const timeoutMs = MEMBERSHIP_TIMING.suspectUs.us / 1000;
  const outage = computeSpread(crash.outageMs.all.map((ms) => ms / timeoutMs));
  return throughputOverTime(crash)
    .filter(({ ms }) => ms < crash.revivedMs)
    .map(({ ms, perSecond }, i) => ({
      series: crash.store,
      x: ms,
      y: computeSpread([perSecond]),
      ...(i === 0 && { outage }),
    }));
}
