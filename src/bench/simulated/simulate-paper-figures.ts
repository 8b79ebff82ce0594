/** Repeats the experiments of Figures 5 to 7 of the Hermes paper in the simulator. */
import { setImmediate } from 'node:timers/promises';
import type { BenchContext } from '../lab.ts';
import type { SimulatedResults, SimulatedRow } from './results.ts';
import { type CostModel, type SimulatedLoad, simulateLoad } from './simulate-load.ts';

/** The CPU costs are those of real Hermes replicas. docs/store/simulator.md gives the measurement. */
export const COSTS: CostModel = { requestUs: 2, messageUs: 0.5, linkUs: 25 };

const STORES = ['hermes', 'craq', 'zab:local'] as const;
const WRITES = [0, 1, 5, 20, 50, 75, 100];
/** The load that each figure varies. Its requests in flight saturate every protocol. */
const BASE = { nodes: 5, writes: 5, chosen: 'uniform', inFlight: 64 } as const;
const IN_FLIGHT = [1, 2, 4, 8, 16, 32, 64];
/** The fraction of CRAQ's peak throughput in Figures 6b and 6c. At the peak itself, a latency is mostly queueing. */
const LATENCY_LOAD = 0.8;

/** Returns the same results for the same seed. It takes about a minute, and throws the signal's reason if aborted. */
export async function simulatePaperFigures(
  { signal, progress }: Pick<BenchContext, 'signal' | 'progress'>,
  seed = 1,
): Promise<SimulatedResults> {
  const rows: SimulatedRow[] = [];
  const measure = async (figure: SimulatedRow['figure'], change: Partial<SimulatedLoad>) => {
    for (const store of STORES) {
      // The event loop must run for a signal to be delivered.
      await setImmediate();
      signal.throwIfAborted();
      const load = { ...BASE, ...change, store };
      progress(`${store}: simulating Figure ${figure}, ${load.writes} % writes`);
      rows.push({ figure, ...load, ...simulateLoad(load, COSTS, seed) });
    }
  };
  for (const chosen of ['uniform', 0.99] as const)
    for (const writes of WRITES) {
      await measure(chosen === 'uniform' ? '5a' : '5b', { chosen, writes });
      const peak = rows.findLast(({ store }) => store === 'craq') as SimulatedRow;
      const rate = Math.round(LATENCY_LOAD * peak.perSecond);
      if (writes > 0) await measure(chosen === 'uniform' ? '6b' : '6c', { chosen, writes, rate });
    }
  for (const inFlight of IN_FLIGHT) await measure('6a', { inFlight });
  for (const writes of [1, 20])
    for (const nodes of [3, 5, 7]) await measure('7', { nodes, writes });
  return { costs: describeCosts(COSTS), rows };
}

function describeCosts({ requestUs, messageUs, linkUs }: CostModel): string[] {
  return [
    `${requestUs} µs of CPU time for each client request`,
    `${messageUs} µs to send a message to any number of nodes`,
    `${messageUs} µs to receive a message`,
    'the same costs for each entry of a batch',
    `${linkUs} µs of network latency in each direction`,
  ];
}
